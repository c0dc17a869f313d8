import ServiceLifecycle
import Synchronization

/// A service that ends when there was no job for a while and the leader confirms that there is none. A worker also gets no job
/// while it can't reach the leader.
final class IdleMonitor: Service {
    private struct State {
        var inHand = 0
        var since = ContinuousClock.now
    }

    private let state = Mutex(State())
    private let limit: Duration
    /// Whether a job can be claimed. Throws when the leader does not answer.
    private let probe: @Sendable () async throws -> Bool

    init(limit: Duration, probe: @escaping @Sendable () async throws -> Bool) {
        self.limit = limit
        self.probe = probe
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

    func run() async throws {
        try await cancelWhenGracefulShutdown { [self] in
            repeat {
                while deadline > .now {
                    do { try await Task.sleep(until: deadline) } catch { return }
                }
                if try await probe() { state.withLock { $0.since = .now } }
                // A job may have come meanwhile.
            } while deadline > .now
        }
    }
}
