import Synchronization

/// Measures the longest time without an acknowledged write while a majority was connected.
final class ProgressMeter: Sendable {
    typealias Instant = ContinuousClock.Instant

    struct Reading: Sendable, Equatable {
        var longest: Duration = .zero
        /// When the longest gap ended.
        var endedAt: Instant?
    }

    private struct State {
        var lastAcknowledged: Instant
        /// nil while no majority is connected.
        var connectedSince: Instant?
        var reading = Reading()
        var isOver = false

        mutating func measure(until now: Instant) {
            guard let connectedSince else { return }
            let gap = now - max(connectedSince, lastAcknowledged)
            if gap > reading.longest { reading = Reading(longest: gap, endedAt: now) }
        }
    }

    private let state: Mutex<State>

    init(now: Instant = .now) {
        state = Mutex(State(lastAcknowledged: now))
    }

    var reading: Reading { state.withLock { $0.reading } }

    /// A client's write was acknowledged.
    func acknowledged(now: Instant = .now) {
        state.withLock { state in
            state.measure(until: now)
            state.lastAcknowledged = max(state.lastAcknowledged, now)
        }
    }

    /// Ends the measurement: clients stop from now on.
    func end(now: Instant = .now) {
        connected(false, now: now)
        state.withLock { $0.isOver = true }
    }

    /// Whether clients should stop.
    var isOver: Bool { state.withLock { $0.isOver } }

    /// Says whether a majority of nodes is running and connected from now on.
    func connected(_ isConnected: Bool, now: Instant = .now) {
        state.withLock { state in
            guard !state.isOver, isConnected != (state.connectedSince != nil) else { return }
            state.measure(until: now)
            state.connectedSince = isConnected ? now : nil
        }
    }
}
