import BoardRules
import NIOConcurrencyHelpers

/// Records and polls the waits beside working steps; see `Replay.watchedWaits`.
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
        let watcher = state.withLockedValue { (state: inout State) -> Watcher? in
            guard state.replay.gate.working > 0, !state.replay.gate.halts.isEmpty else { return nil }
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
        var pause = Self.shortestPause
        var timer: Task<Void, Never>?
        for await _ in stream {
            timer?.cancel()
            let waits = withReplay { $0.watchedWaits }
            guard !waits.isEmpty else { continue }
            let hasRecorded = await record(waits)
            await readNews()
            let hasReleased = releaseSettledWaits()
            pause = hasRecorded || hasReleased ? Self.shortestPause : min(pause * 2, Self.longestPause)
            timer = Task { [length = min(pause, timeToDeadline(of: waits) ?? pause)] in
                if (try? await Task.sleep(for: length)) != nil { nudges.yield() }
            }
        }
        timer?.cancel()
    }

    /// The cluster's clock, as far as the claim tells it.
    var now: JobTimestamp {
        job.lastModified.adding(milliseconds: Int64((ContinuousClock.now - claimedAt).clampedMilliseconds))
    }

    private func timeToDeadline(of waits: [SuspensionPlan.Wait]) -> Duration? {
        let now = now
        let deadlines = withReplay { replay in waits.flatMap(\.names).compactMap { replay.step(named: $0)?.until } }
        // An entry of the log has to settle it first.
        let lengths = deadlines.map { Duration.milliseconds($0.milliseconds - now.milliseconds) + Self.shortestPause }
        return lengths.filter { $0 > .zero }.min()
    }

    /// Tries once, and returns whether it has recorded any. The suspension deals with what is refused.
    @discardableResult
    func record(_ waits: [SuspensionPlan.Wait]) async -> Bool {
        let requests = withReplay { $0.plan(for: waits) }.requests.filter { !$0.steps.isEmpty }
        guard !requests.isEmpty, (try? enter()) != nil else { return false }
        defer { leave() }
        var hasRecorded = false
        for request in requests {
            do throws(JobboardError) {
                if let error = await flushOutput() { throw error }
                try await loop.record(request, of: job, suspendingFor: nil)
            } catch {
                loop.warnIfFull(error, job)
                continue
            }
            hasRecorded = true
            withReplay { [now] in $0.recorded(request, at: now) }
        }
        return hasRecorded
    }

    /// Finds out which steps are settled by now. If that fails, they seem pending, and the job wakes at once.
    func readNews() async {
        while true {
            let order = UInt64(withReplay { $0.news.lastOrder })
            let page = try? await loop.board.stepsPage(
                of: job.id, settledAfter: order, limit: 1000, board: job.board, timeout: nil)
            guard let page, !page.steps.isEmpty, await mayBelieve(page.steps) else { return }
            withReplay { $0.learn(page.steps) }
            if page.next == nil { return }
        }
    }

    /// Trashing a job cancels its children, which its run must not take for their failure.
    private func mayBelieve(_ steps: [JobStep]) async -> Bool {
        guard withReplay({ $0.hasNewFailure(among: steps) }) else { return true }
        // This only checks the claim, since a session owns it.
        let own = try? await loop.board.extend(
            job.id, worker: loop.worker, fence: job.fence, lease: nil, board: job.board, timeout: nil)
        return own != nil
    }
}
