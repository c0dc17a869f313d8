import Synchronization

/// Measures the longest time without an acknowledgement.
final class FailoverClock: Sendable {
    private struct State {
        var last: ContinuousClock.Instant
        var longest: Duration = .zero
        var acknowledged = 0
        var failure: (any Error)?
    }

    private let state: Mutex<State>

    init(now: ContinuousClock.Instant = .now) {
        state = Mutex(State(last: now))
    }

    /// Notes an acknowledgement.
    func tick(now: ContinuousClock.Instant = .now) {
        state.withLock { state in
            state.longest = max(state.longest, now - state.last)
            state.last = max(state.last, now)
            state.acknowledged += 1
        }
    }

    var acknowledged: Int { state.withLock { $0.acknowledged } }

    func failed(_ error: any Error) { state.withLock { $0.failure = error } }

    /// The error of the last call that failed.
    var failure: (any Error)? { state.withLock { $0.failure } }

    /// Starts a new measurement. It includes the time since the last acknowledgement.
    func begin() {
        state.withLock { $0.longest = .zero }
    }

    /// The longest time since `begin`, including the one that has not ended.
    func longest(now: ContinuousClock.Instant = .now) -> Duration {
        state.withLock { max($0.longest, now - $0.last) }
    }
}
