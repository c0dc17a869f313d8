import BoardRules
import Logging
import NIOConcurrencyHelpers

/// Each job of a batch is handled like any other, by a handler that only waits for its part of the batch's outcome. So timeouts,
/// lost claims, shutdowns and reports follow the same rules.
extension JobLoop {
    /// Whether all its jobs have the same name and board.
    var hasOneKindOfJob: Bool { jobNames.count == 1 && configuration.otherBoards.isEmpty }

    /// Divides the claims that the worker's session can own among its loops. Those that need less than an equal share leave the
    /// rest to the others. The shares are fixed, since a parked claim can be answered at any moment.
    static func shareClaims(among loops: inout [JobLoop]) {
        guard loops.contains(where: { $0.batching != nil }) else { return }
        var left = BoardLimits().sessionClaims
        let needs: [Int] = loops.map { [left] loop in
            let slots = max(1, min(loop.configuration.concurrency, left))
            guard let batching = loop.batching else { return slots }
            // One batch more, since jobs that are being given back must not make a batch due.
            return loop.hasOneKindOfJob ? batching.size * (slots + 1) : left
        }
        for (served, index) in needs.indices.sorted(by: { needs[$0] < needs[$1] }).enumerated() {
            loops[index].maxClaims = max(1, min(needs[index], left / (needs.count - served)))
            left -= loops[index].maxClaims
        }
    }

    /// Runs a batch and reports its outcomes. Returns why its handler could not begin, if so.
    func run(_ batch: [BatchQueue.Member], with batching: Batching) async -> JobboardWorker.CannotRun? {
        await withTaskGroup(of: JobboardWorker.CannotRun?.self, returning: JobboardWorker.CannotRun?.self) { group in
            var members: [BatchQueue.Member] = []
            for member in batch { member.watch.cancel() }
            for member in batch {
                if let end = await member.stopWatching() {
                    group.addTask {
                        await drop(member.job, end)
                        return nil
                    }
                } else {
                    members.append(member)
                }
            }
            guard !members.isEmpty else { return nil }
            let running = Task { [members] in await outcomes(of: members, batching) }
            let interested = NIOLockedValueBox(members.count)
            for (index, member) in members.enumerated() {
                var loop = self
                // Its cancellation doesn't end the wait: the run of a cancelled job lasts as long as its batch.
                loop.handler = { _ in
                    try await withTaskCancellationHandler {
                        .consume(resultJSON: try await running.value[index].get())
                    } onCancel: {
                        let left = interested.withLockedValue { (count: inout Int) -> Int in
                            count -= 1
                            return count
                        }
                        if left == 0 { running.cancel() }
                    }
                }
                group.addTask { [loop] in await loop.handleToEnd(member.job, member.session) }
            }
            var trouble: JobboardWorker.CannotRun?
            for await case let found? in group { trouble = found }
            return trouble
        }
    }

    /// As `handle`, but also waits for an outcome that is blocked.
    func handleToEnd(_ job: Job, _ session: WorkerSession) async -> JobboardWorker.CannotRun? {
        let step = await handle(job, session)
        if case .blocked(let outcome, _, _) = step { await keepSending(.awaitQuota(outcome), of: job, session) }
        if case .handled(let trouble) = step { return trouble }
        return nil
    }

    /// Calls the handler through the middleware.
    private func outcomes(of members: [BatchQueue.Member], _ batching: Batching) async -> [JobboardWorker.BatchOutcome] {
        var context = JobboardWorker.BatchContext(jobs: members.map(\.shown), worker: worker, logger: logger)
        context.logger[metadataKey: "jobboard.name"] = "\(members[0].job.name)"
        context.logger[metadataKey: "jobboard.jobs"] = "\(members.count)"
        let inputs: [any Sendable] = members.map(\.input)
        let innermost = Self.counting { try await batching.handler(inputs, $0) }
        let outermost = middleware.reversed().reduce(innermost) { next, middleware in
            Self.counting { try await middleware.handleBatch($0, next: next) }
        }
        do {
            return try await outermost(context)
        } catch {
            let shared: any Error = members.count > 1 ? Self.softened(error) : error
            return members.map { _ in .failure(shared) }
        }
    }

    /// Makes a handler fail unless it has one outcome for each job.
    private static func counting(_ handler: @escaping JobboardWorker.BatchHandler) -> JobboardWorker.BatchHandler {
        { context in
            let outcomes = try await handler(context)
            guard outcomes.count == context.jobs.count else {
                throw JobboardWorker.BatchFailure(
                    "the handler must return one outcome for each job, but returned \(outcomes.count) for \(context.jobs.count)")
            }
            return outcomes
        }
    }

    /// An error that any one of several jobs may have caused must not trash or hold them all.
    private static func softened(_ error: any Error) -> any Error {
        switch report(of: error) {
        case .trash(let reason), .held(let reason): JobboardWorker.BatchFailure(reason)
        default: error
        }
    }
}
