public import Jobboard
import Synchronization

extension InMemoryJobBoard {
    /// The board's date.
    public var now: JobTimestamp { state.withLock { $0.date } }

    /// Moves the board's date ahead, and runs the workers until they are idle: at first, at each timer on the way, and at the
    /// end.
    ///
    /// ```swift
    /// try await board.advance(by: .seconds(30 * 86_400), running: worker)
    /// ```
    ///
    /// Sleeps, timeouts of waits, backoffs, delays, schedules and expiry fire in their order, and claims survive. `clock` doesn't
    /// move, so a handler that sleeps on it keeps this from returning. Batches don't wait to fill.
    /// - Parameter workers: workers of this board with different names, which are not running.
    /// - Throws: what a worker's `run` throws; `CancellationError`.
    public func advance(by duration: Duration, running workers: JobboardWorker...) async throws {
        let target = now.adding(milliseconds: Int64(min(duration.clampedMilliseconds, BoardLimits().delayMilliseconds)))
        let claims: [(worker: String, count: Int)] = workers.map(\.claimsWhenIdle)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for worker in workers { group.addTask { try await worker.run(waitsForBatches: false) } }
            group.addTask {
                while !self.change({ $0.jumpIfIdle(claims, toward: target) }) { try await Task.sleep(for: .milliseconds(1)) }
            }
            try await group.next()
            group.cancelAll()
        }
        try Task.checkCancellation()
    }
}
