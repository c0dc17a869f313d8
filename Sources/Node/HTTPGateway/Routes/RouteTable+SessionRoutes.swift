import BoardRules
import HTTPTypes
import WireFormat

extension RouteTable {
    private static func paging(_ note: String) -> [Parameter] {
        [
            Parameter("limit", .number(1...largestNumber), note),
            Parameter("cursor", Schemas.anyNumber, "From the page before."),
            freshness,
        ]
    }

    /// Sessions that own claims, and the workers that announce themselves under them.
    static let sessions: [Route] = [
        Route(
            method: .post, path: "/v1/sessions", operation: "openSession",
            summary: "Opens a session, which can own claims: one heartbeat keeps them all.", body: Schemas.newSession,
            answers: [.json("The session, with the token that proves that it is yours.", Schemas.openedSession, status: 201)],
            refusals: ["unavailable"],
            noKeyBecause: "a session of which no client knows ends by itself", handler: open),
        Route(
            method: .get, path: "/v1/sessions", operation: "listSessions", summary: "Lists the sessions that can own claims.",
            query: paging("More than 1,000 counts as 1,000. Default: 100."),
            answers: [.json("A page, by number.", Schemas.sessionsPage)], refusals: ["unavailable"]
        ) { request, services throws(Problem) in
            let read = try await services.read(request)
            let page = try await services.client.sessions(
                after: request.number("cursor") ?? 0, limit: request.pageLimit, fresh: read.isFresh)
            return .json(read: read) { $0.page("sessions", page.sessions, next: page.next) { $0.write($1) } }
        },
        Route(
            method: .put, path: "/v1/sessions/{token}", operation: "keepSession",
            summary: "Says that the session lives: a heartbeat. Send one at least every third of its time to live.",
            answers: [.json("How long it lives without another one, and which claims it owns.", Schemas.keptSession)],
            refusals: ["session_expired", "unavailable"]
        ) { request, services throws(Problem) in
            let asked = ContinuousClock.now
            let session = try await services.client.sendHeartbeat(of: request.token)
            return .json { json in
                json.beginObject()
                json.field("session", session.session)
                json.field("expires_in_ms", rest(of: session.ttl, since: asked))
                json.key("fences")
                json.beginArray()
                for fence in session.fences { json.number(fence) }
                json.endArray()
                json.endObject()
            }
        },
        Route(
            method: .delete, path: "/v1/sessions/{token}", operation: "closeSession",
            summary: "Ends a session and gives its claims back at once, which does not count as a failure.",
            answers: [Route.Answer(status: 204, note: "It is gone, or was before.", content: [:])], refusals: ["unavailable"]
        ) { request, services throws(Problem) in
            try await services.client.closeSession(request.token)
            return RouteResponse(status: 204, body: .bytes([]))
        },
        Route(
            method: .put, path: "/v1/entities/{kind}/{name}", operation: "registerEntity",
            summary: "Announces a worker, so that people see who is there. It is gone with its session.",
            body: Schemas.newEntity, answers: [.json("The worker.", Schemas.entity)],
            refusals: ["too_large", "session_expired", "unavailable"]
        ) { request, services throws(Problem) in
            let entity = NewEntity(
                kind: request.path("kind"), name: request.path("name"), board: request.body.string("board"),
                details: request.body.has("details") ? request.body.json("details") ?? [] : [])
            let known = try await services.client.register(entity, request.body.session ?? SessionToken(high: 0, low: 0))
            return .json { $0.write(known) }
        },
        Route(
            method: .get, path: "/v1/entities", operation: "listEntities",
            summary: "Lists the workers that have announced themselves, idle ones too.",
            query: [Parameter("board", Schemas.board, "Only those that work on this board, or on any.")]
                + paging("Of the sessions that are looked at; more than 1,000 counts as 1,000. Default: 100."),
            answers: [.json("A page, by session. It may be empty when there are more.", Schemas.entitiesPage)],
            refusals: ["unavailable"]
        ) { request, services throws(Problem) in
            let read = try await services.read(request)
            let page = try await services.client.entities(
                on: request.text("board"), after: request.number("cursor") ?? 0, limit: request.pageLimit, fresh: read.isFresh)
            return .json(read: read) { $0.page("entities", page.entities, next: page.next) { $0.write($1) } }
        },
    ]

    private static func open(_ request: RouteRequest, _ services: Services) async throws(Problem) -> RouteResponse {
        let (who, ttl) = (request.body.string("who") ?? "", request.body.milliseconds("ttl_ms") ?? .seconds(30))
        let asked = ContinuousClock.now
        let session = try await services.client.openSession(who: who, ttl: ttl)
        var response = RouteResponse.json(201) { json in
            json.beginObject()
            json.field("token", session.token.text)
            json.field("session", session.number)
            json.field("who", who)
            json.field("ttl_ms", UInt64(ttl / .milliseconds(1)))
            json.field("expires_in_ms", rest(of: ttl, since: asked))
            json.endObject()
        }
        response.headers.append(("Location", "/v1/sessions/\(session.token.text)"))
        response.unsent = { try? await services.client.closeSession(session.token) }
        return response
    }

    /// What is left of a session's time to live: the leader counts it from when it heard of the session.
    private static func rest(of ttl: Duration, since asked: ContinuousClock.Instant) -> UInt64 {
        UInt64(max(.zero, ttl - (.now - asked)) / .milliseconds(1))
    }
}

extension RouteRequest {
    /// The token in the path. Its schema admits nothing else.
    fileprivate var token: SessionToken { SessionToken(path("token")) ?? SessionToken(high: 0, low: 0) }

    fileprivate var pageLimit: UInt32 { UInt32(min(number("limit") ?? 100, 1000)) }
}

extension JSONWriter {
    /// A page of a list, with the number after which the next one begins.
    fileprivate mutating func page<Item>(
        _ name: String, _ items: [Item], next: UInt64?, _ write: (inout JSONWriter, Item) -> Void
    ) {
        beginObject()
        key(name)
        beginArray()
        for item in items { write(&self, item) }
        endArray()
        field("cursor", next.map { "\($0)" })
        endObject()
    }
}
