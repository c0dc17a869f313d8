import Synchronization

/// A clock that stands still until a test advances it, so that a test of leases and delays of minutes takes no real time.
///
/// ```swift
/// let board = InMemoryJobBoard()
/// let worker = JobboardWorker(board: board, name: "w", clock: board.clock)
/// board.clock.advance(by: .seconds(30))
/// ```
public final class VirtualClock: Clock, Sendable {
    /// A point in time on a virtual clock.
    public struct Instant: InstantProtocol, Sendable {
        /// The time since the clock was created.
        public let elapsed: Duration

        /// The point in time that is later by `duration`.
        public func advanced(by duration: Duration) -> Instant { Instant(elapsed: elapsed + duration) }
        /// The time from this point to `other`.
        public func duration(to other: Instant) -> Duration { other.elapsed - elapsed }
        /// Whether `left` is earlier than `right`.
        public static func < (left: Instant, right: Instant) -> Bool { left.elapsed < right.elapsed }
    }

    private struct Sleeper {
        var number: UInt64
        var deadline: Instant
        var continuation: CheckedContinuation<Void, any Error>
    }

    private struct State {
        var now = Instant(elapsed: .zero)
        var lastNumber: UInt64 = 0
        var sleepers: [Sleeper] = []
        /// Sleepers whose task was cancelled before they were registered.
        var cancelled: Set<UInt64> = []
        var observers: [@Sendable (Instant) -> Void] = []
    }

    private let state = Mutex(State())

    /// A clock at time zero.
    public init() {}

    /// The current virtual time.
    public var now: Instant { state.withLock { $0.now } }

    /// One nanosecond: sleeps are exact.
    public var minimumResolution: Duration { .nanoseconds(1) }

    /// Sleeps until the clock has been advanced to `deadline`. `tolerance` is ignored.
    /// - Throws: `CancellationError` if the task is cancelled.
    public func sleep(until deadline: Instant, tolerance: Duration? = nil) async throws {
        let number = state.withLock { state in
            state.lastNumber += 1
            return state.lastNumber
        }
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                let ending: Result<Void, any Error>? = state.withLock { state in
                    if state.cancelled.remove(number) != nil { return .failure(CancellationError()) }
                    if deadline <= state.now { return .success(()) }
                    state.sleepers.append(Sleeper(number: number, deadline: deadline, continuation: continuation))
                    return nil
                }
                if let ending { continuation.resume(with: ending) }
            }
        } onCancel: {
            let sleeper: Sleeper? = state.withLock { state in
                guard let index = state.sleepers.firstIndex(where: { $0.number == number }) else {
                    state.cancelled.insert(number)
                    return nil
                }
                return state.sleepers.remove(at: index)
            }
            sleeper?.continuation.resume(throwing: CancellationError())
        }
        // The cancellation handler may have run after the sleep was over.
        state.withLock { _ = $0.cancelled.remove(number) }
    }

    /// Advances the clock. On the way, each sleep ends at its own deadline; the woken tasks continue when they are scheduled.
    public func advance(by duration: Duration) {
        let end = now.advanced(by: max(.zero, duration))
        while true {
            let (due, observers, isAtEnd) = state.withLock { state in
                let next = min(end, state.sleepers.map(\.deadline).min() ?? end)
                state.now = max(state.now, next)
                let due = state.sleepers.filter { $0.deadline <= next }
                state.sleepers.removeAll { $0.deadline <= next }
                return (due, state.observers, due.isEmpty && next == end)
            }
            for observer in observers { observer(now) }
            for sleeper in due { sleeper.continuation.resume() }
            if isAtEnd { return }
        }
    }

    /// Advances the clock in small steps, without real pauses, while `body` runs.
    /// - Parameter step: must be small compared with the times that matter in the test, since the clock advances further before a
    ///   woken task runs.
    public func passing<Result: Sendable>(
        inStepsOf step: Duration = .milliseconds(10), _ body: () async throws -> Result
    ) async rethrows -> Result {
        let time = Task.detached { [self] in
            while !Task.isCancelled {
                advance(by: step)
                await Task.yield()
            }
        }
        defer { time.cancel() }
        return try await body()
    }

    /// - Parameter observer: called after each step of the clock, while no lock is held.
    func whenMoved(_ observer: @escaping @Sendable (Instant) -> Void) {
        state.withLock { $0.observers.append(observer) }
    }
}
