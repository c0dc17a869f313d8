import BoardRules
import Jobboard
import WireFormat

/// Sessions that own claims, and the workers that announce themselves under them. A client of HTTP keeps the token of its session
/// and sends it with each request, so any node can serve it.
extension BoardClient {
    /// All that the cluster needs of a session is its token.
    static func session(_ token: SessionToken) -> JobSession { JobSession(number: 0, worker: "", ttl: .zero, token: token) }

    func openSession(who: String, ttl: Duration) async throws(Problem) -> (number: UInt64, token: SessionToken) {
        try await Self.ask {
            let session = try await leading.openSession(worker: who, ttl: ttl)
            return (session.number, session.token)
        }
    }

    func sendHeartbeat(
        of token: SessionToken
    ) async throws(Problem) -> (session: UInt64, ttl: Duration, fences: [UInt64]) {
        try await Self.ask { try await leading.sendHeartbeat(of: token) }
    }

    func closeSession(_ token: SessionToken) async throws(Problem) {
        try await Self.ask { try await leading.closeSession(Self.session(token)) }
    }

    /// - Parameter number: the page begins after the session with this number; 0 for the first page.
    func sessions(after number: UInt64, limit: UInt32, fresh: Bool) async throws(Problem) -> SessionsPage {
        try await Self.ask {
            try await reader(fresh).sessions(after: number, limit: limit, consistency: Self.consistency(fresh))
        }
    }

    /// Returns the entity as everybody sees it.
    func register(_ entity: NewEntity, _ token: SessionToken) async throws(Problem) -> Entity {
        try await Self.ask {
            let number = try await leading.register(entity, of: Self.session(token))
            let page = try await leading.entities(board: nil, after: number - 1, limit: 1, consistency: .linearizable)
            let entities = page.entities.filter { $0.session == number }
            guard let known = entities.first(where: { $0.content.kind == entity.kind && $0.content.name == entity.name }) else {
                throw JobboardError(.sessionExpired, "the session ended meanwhile; open a new one")
            }
            return known
        }
    }

    /// - Parameter board: only those that work on this board, or on any; nil for all.
    func entities(on board: String?, after number: UInt64, limit: UInt32, fresh: Bool) async throws(Problem) -> EntitiesPage {
        try await Self.ask {
            try await reader(fresh).entities(
                board: board, after: number, limit: limit, consistency: Self.consistency(fresh))
        }
    }
}
