import ServiceLifecycle
import Synchronization

/// A service that ends when there was no job for a while and the leader confirms that there is none. A worker also gets no job
/// while it can't reach the leader.
final class IdleMonitor: Service {
    /// Whether there is work. Throws when the leader does not answer.
    typealias Probe = @Sendable () async throws -> Bool

    private struct State {
        var probes: [Probe]
        var inHand = 0
        var since = ContinuousClock.now
    }

    private let state: Mutex<State>
    private let limit: Duration

    init(limit: Duration, probe: @escaping Probe) {
        self.limit = limit
        state = Mutex(State(probes: [probe]))
    }

    /// Adds a probe, which is asked after the earlier ones have found nothing.
    func add(_ probe: @escaping Probe) {
        state.withLock { $0.probes.append(probe) }
    }

    func began() {
        state.withLock { $0.inHand += 1 }
    }

    func ended() {
        state.withLock { state in
            state.inHand -= 1
            state.since = .now
        }
    }

    /// The moment at which the worker has been idle for long enough, unless it gets a job before.
    private var deadline: ContinuousClock.Instant {
        state.withLock { ($0.inHand > 0 ? .now : $0.since) + limit }
    }

    private func findsWork() async throws -> Bool {
        for probe in state.withLock({ $0.probes }) where try await probe() { return true }
        return false
    }

    func run() async throws {
        try await cancelWhenGracefulShutdown { [self] in
            repeat {
                while deadline > .now {
                    do { try await Task.sleep(until: deadline) } catch { return }
                }
                if try await findsWork() { state.withLock { $0.since = .now } }
                // A job may have come meanwhile.
            } while deadline > .now
        }
    }
}
