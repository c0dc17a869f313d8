import BoardRules
import NIOConcurrencyHelpers

/// While other tasks work, the job can't be suspended. Its waits are then recorded at once, and polled.
extension StepStore {
    struct Watcher: Sendable {
        let task: Task<Void, Never>
        let nudges: AsyncStream<Void>.Continuation
    }

    // In real time, like the work that they overlap.
    private static let shortestPause = Duration.milliseconds(20)
    private static let longestPause = Duration.seconds(1)

    /// Looks at the pending waits soon, if a step is working.
    func watch() {
        guard gate.hasHalts else { return }
        let watcher = state.withLockedValue { (state: inout State) -> Watcher? in
            guard state.working > 0 else { return nil }
            if state.watcher == nil {
                let (stream, nudges) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
                state.watcher = Watcher(task: Task { await self.poll(at: stream, nudges) }, nudges: nudges)
            }
            return state.watcher
        }
        watcher?.nudges.yield()
    }

    /// Returns when no record of a wait is in flight.
    func stopWatching() async {
        guard let watcher = state.withLockedValue({ $0.watcher }) else { return }
        watcher.nudges.finish()
        watcher.task.cancel()
        await watcher.task.value
    }

    private func poll(at stream: AsyncStream<Void>, _ nudges: AsyncStream<Void>.Continuation) async {
        var (pause, timer) = (Self.shortestPause, Task<Void, Never>?.none)
        for await _ in stream {
            timer?.cancel()
            let waits = gate.waits
            guard !waits.isEmpty, state.withLockedValue({ $0.working > 0 }) else { continue }
            let hasRecorded = await record(waits)
            await readNews()
            let hasReleased = gate.release(where: isSettled)
            pause = hasRecorded || hasReleased ? Self.shortestPause : min(pause * 2, Self.longestPause)
            timer = Task { [length = min(pause, timeToDeadline(of: waits) ?? pause)] in
                if (try? await Task.sleep(for: length)) != nil { nudges.yield() }
            }
        }
        timer?.cancel()
    }

    /// The cluster's clock, as far as the claim tells it.
    private var now: JobTimestamp {
        job.lastModified.adding(milliseconds: Int64((ContinuousClock.now - claimedAt).clampedMilliseconds))
    }

    private func timeToDeadline(of waits: [SuspensionPlan.Wait]) -> Duration? {
        let now = now
        let deadlines = waits.flatMap(\.names).compactMap { step(named: $0)?.until }
        // An entry of the log has to settle it first.
        let lengths = deadlines.map { Duration.milliseconds($0.milliseconds - now.milliseconds) + Self.shortestPause }
        return lengths.filter { $0 > .zero }.min()
    }

    /// The wait without the steps that this run has recorded.
    func unrecorded(_ wait: SuspensionPlan.Wait) -> SuspensionPlan.Wait {
        var rest = wait
        state.withLockedValue { (state: inout State) in rest.new.removeAll { state.news.steps[Array($0.name.utf8)] != nil } }
        return rest
    }

    /// Tries once, and returns whether it has recorded any. The suspension deals with what is refused.
    @discardableResult
    func record(_ waits: [SuspensionPlan.Wait]) async -> Bool {
        let requests = SuspensionPlan(waits.map(unrecorded)).requests.filter { !$0.steps.isEmpty }
        guard !requests.isEmpty, (try? gate.enter()) != nil else { return false }
        defer { gate.leave() }
        var hasRecorded = false
        for request in requests {
            do throws(JobboardError) {
                try await loop.record(request, of: job, suspendingFor: nil)
            } catch {
                loop.warnIfFull(error, job)
                continue
            }
            hasRecorded = true
            let (now, (count, bytes)) = (now, space(for: request.steps, on: request.childBoard))
            state.withLockedValue { (state: inout State) in
                (state.count, state.bytes) = (state.count + count, state.bytes + bytes)
                state.hasProgressed = true
                for new in request.steps { state.news.learn(JobStep(pending: new, at: now)) }
            }
        }
        return hasRecorded
    }

    /// Finds out which steps are settled by now. If that fails, they seem pending, and the job wakes at once.
    func readNews() async {
        if job.ownerSeesRaces, let board = loop.board as? any RacingJobBoard {
            while true {
                let order = UInt64(state.withLockedValue { $0.news.lastOrder })
                let page = try? await board.stepsPage(
                    of: job.id, settledAfter: order, limit: 1000, board: job.board, timeout: nil)
                guard let page, let last = page.steps.last, await mayBelieve(page.steps) else { return }
                learn(page.steps, from: nil)
                state.withLockedValue { $0.news.lastOrder = max($0.news.lastOrder, last.order) }
                if page.next == nil { return }
            }
        }
        var start = 0
        while true {
            let range = state.withLockedValue { $0.news.range(from: start, claimed: claimed) }
            let page = try? await loop.board.stepsPage(
                of: job.id, from: range.lowerBound, limit: min(range.count, 1000), board: job.board, timeout: nil)
            guard let page, !page.steps.isEmpty, await mayBelieve(page.steps) else { return }
            learn(page.steps, from: range.lowerBound)
            guard let next = page.next else { return }
            start = next
        }
    }

    /// Trashing a job cancels its children, which its run must not take for their failure.
    private func mayBelieve(_ steps: [JobStep]) async -> Bool {
        let hasNewFailure = steps.contains { $0.kind == .child && $0.state == .failed && step(named: $0.name)?.state != .failed }
        guard hasNewFailure else { return true }
        // This only checks the claim, since a session owns it.
        let own = try? await loop.board.extend(
            job.id, worker: loop.worker, fence: job.fence, lease: nil, board: job.board, timeout: nil)
        return own != nil
    }

    private func learn(_ steps: [JobStep], from start: Int?) {
        state.withLockedValue { (state: inout State) in
            for (index, step) in steps.enumerated() {
                guard let taken = state.news.learn(step, at: start.map { $0 + index }) else { continue }
                (state.count, state.bytes) = (state.count - 1, state.bytes - taken.byteCount + taken.value.count)
            }
        }
    }
}

extension JobStep {
    fileprivate init(pending new: NewStep, at now: JobTimestamp) {
        self.init(new.name, new.stepKind, startedOn: now)
        if case .after(let length) = new.deadline { until = now.adding(milliseconds: Int64(clamping: length)) }
        if case .at(let time) = new.deadline { until = time }
    }
}
