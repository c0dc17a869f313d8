import BoardState
public import Jobboard
import Synchronization

extension InMemoryJobBoard {
    /// Opens a session that can own claims. It ends when the clock has advanced by `ttl` without a heartbeat; see `JobBoard`.
    public func openSession(worker: String, ttl: Duration, timeout: Duration?) async throws(JobboardError) -> JobSession {
        let token = SessionToken(high: .random(in: 0...(.max)), low: .random(in: 0...(.max)))
        let key = SessionKey(high: token.high, low: token.low)
        let number = try change { $0.openSession(key, worker: worker, ttl: ttl) }.get()
        return JobSession(number: number, worker: worker, ttl: ttl, token: token)
    }

    /// Says that a session lives; see `JobBoard`.
    @discardableResult
    public func sendHeartbeat(of session: JobSession, timeout: Duration?) async throws(JobboardError) -> [UInt64] {
        try change { $0.heard(session.secret) }.get()
    }

    /// Ends a session and gives its claims back; see `JobBoard`.
    public func closeSession(_ session: JobSession, timeout: Duration?) async throws(JobboardError) {
        try change { $0.closeSession(session.secret) }.get()
    }

    /// Announces a worker; see `JobBoard`.
    public func register(_ entity: NewEntity, session: JobSession, timeout: Duration?) async throws(JobboardError) {
        _ = try run(.register(entity, session.secret))
    }

    /// The workers that have announced themselves, by session.
    /// - Parameter board: only those that work on this board, or on any; nil for all.
    public func entities(board: String? = nil) async throws(JobboardError) -> [Entity] {
        try state.withLock { state throws(JobboardError) in
            try state.read { machine throws(JobboardError) in machine.entities(on: board, after: 0, limit: .max).entities }
        }
    }
}
