import BoardRules
import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    private static let keepRefusals = Parameter(
        "Jobboard-Keep-Refusals", .number(0...1),
        "1 to use up the idempotency key even without an effect. Refusals are then final if `Idempotency-Replayed` is set.")

    static let exchanges: [Route] = [
        Route(
            method: .POST, path: "/v1/exchange", operation: "exchange", access: .node,
            summary: "Posts, claims, extends and ends many jobs in order. Each operation has its own outcome.",
            headers: stepSupport + [stepsCache, keepRefusals], body: Schemas.exchange(of: Schemas.anyOperation), readsBody: true,
            answers: [.json("The outcomes, even if some operations were malformed or refused.", Schemas.outcomes)],
            refusals: ["session_expired", "unsupported", "unavailable"], handler: exchange),
        Route(
            method: .POST, path: "/v1/exchange/sessions", operation: "openExchangeSession", access: .node,
            summary: "Opens a session in which a client numbers its exchanges, to repeat them safely.",
            answers: [.json("The session.", Answers.exchangeSession, status: 201)], refusals: ["unsupported", "unavailable"],
            noKeyBecause: "an unused session expires automatically"
        ) { _, services in
            let token = try await services.client.leading.openCallerSession()
            var response = RouteResponse.json(token, as: Answers.exchangeSession, status: 201)
            response.headers.append(("Location", "/v1/exchange/sessions/\(token.text)"))
            response.unsent = { try? await services.client.leading.closeCallerSession(token) }
            return response
        },
        Route(
            method: .DELETE, path: "/v1/exchange/sessions/{token}", operation: "closeExchangeSession", access: .node,
            summary: "Closes a session for exchanges. Claims are not affected.",
            answers: [Route.Answer(status: 204, note: "The session was closed, or had already ended.", content: [:])],
            refusals: ["unsupported", "unavailable"]
        ) { request, services in
            try await services.client.leading.closeCallerSession(request.token)
            return RouteResponse(status: 204, body: .bytes([]))
        },
    ]

    private static func exchange(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let exchange = try ExchangeRequest(request.body.text, key: request.idempotencyKey, request.reader(services))
        let client = services.client
        let isKept = request.idempotencyKey != nil && request.head[.keepRefusals].flatMap { Spelling.wholeNumber($0) } == 1
        var outcomes: [Outcome] = []
        if !exchange.commands.isEmpty {
            outcomes = try await client.leading.exchange(exchange.commands, as: exchange.number, isRepeated: isKept)
            // Only a replay proves that the key is used up: a full disk keeps the exchange out of the log.
            if isKept, outcomes.allSatisfy({ $0.refusal != nil || $0 == .claimed([]) }) {
                outcomes = try await client.leading.exchange(exchange.commands, isRepeated: true)
            }
        }
        var response = RouteResponse(body: .bytes(exchange.answer(outcomes, cache: request.stepsCache(services))))
        // With a number, a client that has disconnected can ask again.
        if exchange.number == nil { response.abandonIfUnsent(outcomes.flatMap(\.claimedJobs), client) }
        return response
    }
}
