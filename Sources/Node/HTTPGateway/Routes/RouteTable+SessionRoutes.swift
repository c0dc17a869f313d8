import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    private static func paging(_ note: String) -> [Parameter] {
        [
            Parameter("limit", .number(1...largestNumber), note),
            Parameter("cursor", Schemas.anyNumber, "The cursor of the previous page."),
            freshness,
        ]
    }

    /// Sessions that own claims, and the workers that announce themselves under them.
    static let sessions: [Route] = [
        Route(
            method: .POST, path: "/v1/sessions", operation: "openSession", access: .node,
            summary: "Opens a session that can own claims. One heartbeat keeps them all alive.", body: Schemas.newSession,
            answers: [.json("The session and its secret token.", Answers.openedSession, status: 201)],
            refusals: ["unavailable"],
            noKeyBecause: "an unused session expires automatically", handler: open),
        Route(
            method: .GET, path: "/v1/sessions", operation: "listSessions", access: .node,
            summary: "Lists the sessions that can own claims.",
            query: paging("The page size; capped at 1,000. Default: 100."),
            answers: [.json("A page, ordered by number.", Answers.sessionsPage)], refusals: ["unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let page = try await services.client.reader(read).sessions(
                after: request.number("cursor") ?? 0, limit: request.pageLimit, consistency: read.consistency)
            return .json(page, as: Answers.sessionsPage, read: read)
        },
        Route(
            method: .PUT, path: "/v1/sessions/{token}", operation: "keepSession", access: .node,
            summary: "Sends a heartbeat for a session. Send at least three per time to live.",
            answers: [.json("The time until the session expires, and the claims that it owns.", Answers.keptSession)],
            refusals: ["session_expired", "unavailable"]
        ) { request, services in
            let asked = ContinuousClock.now
            let session = try await services.client.leading.sendHeartbeat(of: request.token)
            let rest = rest(of: session.ttl, since: asked)
            return .json((session.session, rest, session.fences, session.jobs), as: Answers.keptSession)
        },
        Route(
            method: .DELETE, path: "/v1/sessions/{token}", operation: "closeSession", access: .node,
            summary: "Closes a session, abandons its claims without counting a failure, and ends its waiting claims.",
            answers: [Route.Answer(status: 204, note: "The session was closed, or had already ended.", content: [:])],
            refusals: ["unavailable"]
        ) { request, services in
            try await services.client.leading.closeSession(JobSession(request.token))
            return RouteResponse(status: 204, body: .bytes([]))
        },
        Route(
            method: .PUT, path: "/v1/entities/{kind}/{name}", operation: "registerEntity", access: .node,
            summary: "Registers a worker, which is listed until its session ends.",
            body: Schemas.newEntity, answers: [.json("The worker.", Entity.jsonSchema)],
            refusals: ["too_large", "session_expired", "unavailable"], handler: register),
        Route(
            method: .GET, path: "/v1/entities", operation: "listEntities", access: .node,
            summary: "Lists registered workers, including idle ones.",
            query: [Parameter("board", Schemas.board, "Only workers registered for this board or for any board.")]
                + paging("The number of sessions to examine; capped at 1,000. Default: 100."),
            answers: [.json("A page, ordered by session. It can be empty even if more follow.", Answers.entitiesPage)],
            refusals: ["unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let page = try await services.client.reader(read).entities(
                board: request.text("board"), after: request.number("cursor") ?? 0, limit: request.pageLimit,
                consistency: read.consistency)
            return .json(page, as: Answers.entitiesPage, read: read)
        },
    ]

    private static func open(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let who = request.who
        let ttl = request.body.milliseconds("ttl_ms") ?? .seconds(30)
        let asked = ContinuousClock.now
        let session = try await services.client.leading.openSession(worker: who, ttl: ttl)
        var response = RouteResponse.json(
            (session, who, ttl, rest(of: ttl, since: asked)), as: Answers.openedSession, status: 201)
        response.headers.append(("Location", "/v1/sessions/\(session.token.text)"))
        response.unsent = { try? await services.client.leading.closeSession(session) }
        return response
    }

    /// Responds with the entity as it is listed.
    private static func register(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let entity = NewEntity(
            kind: request.path("kind"), name: request.path("name"), board: request.body.string("board"),
            details: request.body.has("details") ? request.body.json("details") ?? [] : [])
        let client = services.client.leading
        let token = request.body.session ?? SessionToken(high: 0, low: 0)
        let number: UInt64
        do throws(JobboardError) {
            number = try await client.register(entity, of: JobSession(token))
        } catch {
            guard error.code == .overloaded else { throw error }
            // The log has one code for this limit and for the cluster's, which may pass.
            let own = try await client.sendHeartbeat(of: token).session
            let most = Schemas.limits.sessionEntities
            let page = try await services.client.own.entities(board: nil, after: own - 1, limit: 1, consistency: .linearizable)
            guard page.entities.count >= most else { throw error }
            throw Problem.tooLarge("a session can register at most \(most) entities", limit: most)
        }
        let page = try await JobboardError.reading {
            try await services.client.own.entities(board: nil, after: number - 1, limit: 1, consistency: .linearizable)
        }
        let listed = page.entities.first {
            $0.session == number && $0.content.kind == entity.kind && $0.content.name == entity.name
        }
        guard let listed else { throw JobboardError(.sessionExpired, "the session has ended; open a new one") }
        return .json(listed)
    }

    /// What is left of a session's time to live: the leader counts it from when it heard of the session.
    private static func rest(of ttl: Duration, since asked: ContinuousClock.Instant) -> UInt64 {
        UInt64(max(.zero, ttl - (.now - asked)) / .milliseconds(1))
    }
}
