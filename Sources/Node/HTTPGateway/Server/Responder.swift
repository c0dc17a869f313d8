import BoardRules
import Jobboard
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Primitives
import WireFormat

/// Answers requests: finds the route, checks the request against it, runs it, and writes the answer or the problem.
final class Responder: Sendable {
    private let router: Router
    let services: Services
    let callers: CallerRules
    private let parser: RequestParser
    /// Makes request ids, which need not be secret. The system's generator would take a system call for each.
    private let random = NIOLockedValueBox(SplitMix64(seed: .random(in: 0 ... .max)))

    /// What becomes known about a request on the way to its answer.
    struct Notes {
        let requestID: String
        /// Under which its time counts; nil for one that lasts as long as its client wants.
        var operation: String?
        /// Its caller may learn about the node.
        var isKnown: Bool
        var microseconds: UInt64 = 0
        /// The connection ends after the answer, although the client has not asked for that.
        var isLast = false
        /// Why clients should use another node.
        var sickness: Sickness?
    }

    init(_ routes: [Route], services: Services) {
        router = Router(routes)
        self.services = services
        callers = CallerRules(services.settings)
        parser = RequestParser(limits: services.settings.limits, meters: services.meters, costly: services.costly)
    }

    /// Must run on the connection's loop. Returns false if the answer was cut off.
    func respond(to request: RequestHead, _ handler: ConnectionHandler) async -> Bool {
        let began = NIODeadline.now()
        var notes = Notes(requestID: requestID(of: request), isKnown: services.callers == nil)
        var response: RouteResponse
        do throws(Problem) {
            guard !handler.connection.isSurplus else { throw .overloaded("too many connections; retry later") }
            response = try await answer(request, handler, &notes)
        } catch {
            response = Self.response(to: error, request, notes.requestID)
        }
        if response.hasTag { addTag(to: &response, request) }
        notes.microseconds = UInt64(max(0, (NIODeadline.now() - began).nanoseconds)) / 1000
        services.meters.answered(response.status, operation: notes.operation, microseconds: notes.microseconds)
        if response.unsent != nil { await handler.checkClient() }
        // A gateway on its own follows the leader, whichever node it watches.
        if services.settings.own != nil { notes.sickness = services.facts.sickness }
        // Behind a load balancer, the next connection may lead to a healthy node.
        if notes.sickness != nil { handler.endAfterAnswer() }
        notes.isLast = handler.isEnding
        handler.sendAnswer(encode(response, to: request, notes))
        var isWhole = true
        if case .stream(let stream) = response.body, request.method != .HEAD {
            isWhole = await write(stream, to: StreamWriter(handler: handler, hasChunks: !request.isOld))
        }
        if let unsent = response.unsent, handler.isGone { await unsent() }
        return isWhole
    }

    private func answer(
        _ request: RequestHead, _ handler: ConnectionHandler, _ notes: inout Notes
    ) async throws(Problem) -> RouteResponse {
        try callers.check(request)
        let longest = services.settings.limits.addressBytes
        guard request.target.utf8.count <= longest else {
            throw Problem("invalid_argument", "the URL exceeds the limit of \(longest) bytes", status: 414)
        }
        let address = try Address(request.target)
        switch router.find(request.method, address.parts) {
        case .none: throw .notFound("no such route: \(Schema.quoted(String(request.target.prefix { $0 != "?" })))")
        case .otherMethods(let methods):
            if request.method == .OPTIONS, let origin = request[.origin], callers.allows(origin) {
                return Self.preflight(methods)
            }
            var problem = Problem(
                "invalid_argument", "method \(request.method.rawValue) is not allowed; use \(methods.joined(separator: ", "))",
                status: 405)
            problem.headers = [("Allow", methods.joined(separator: ", "))]
            throw problem
        case .found(let route, let path):
            notes.operation = route.operation
            // Before the body is read, so that strangers can't make the gateway hold or parse one.
            var services = services
            let caller = try identify(request, to: route, handler.connection)
            if let caller, let known = services.callers {
                let grant = try await known.admit(caller, from: handler.connection.address)
                let client = route.access == .node ? services.client.acting(for: caller) : services.client
                services = Services(client: client, grant: grant, shared: services.shared)
                notes.isKnown = true
            }
            if notes.isKnown, let history = request[.cluster] { try await services.client.checkHistory(history) }
            var turn: NIODeadline?
            defer { if let turn { self.services.costly.endTurn(begunAt: turn) } }
            let parsed = try await parser.parse(request, address, route, path, handler, turn: &turn)
            if route.isWait(parsed) {
                notes.operation = nil
                handler.beginWait()
            }
            if parsed.stepSupport > .checkpoint {
                services = Services(
                    client: services.client.withStepSupport(parsed.stepSupport), grant: services.grant, shared: services.shared)
            }
            // A body counts until its request is answered. Those of waits are small, and waits are limited in number.
            let bodyBytes = route.waits ? 0 : parsed.body.text.count
            guard services.meters.takeBody(bodyBytes, limit: services.settings.limits.bodyBytesInAll) else {
                throw .overloaded("too many large requests are pending; retry later")
            }
            defer { services.meters.giveBackBody(bodyBytes) }
            if let caller, route.access == .read { return try await runReading(route, parsed, for: caller, services) }
            if let key = parsed.idempotencyKey { return try await run(route, parsed, under: key, services) }
            return try await run(route, parsed, services)
        }
    }

    /// Returns the caller, if the route and the cluster want to know it.
    private func identify(_ request: RequestHead, to route: Route, _ connection: Connection) throws(Problem) -> Caller? {
        if services.settings.security.identity != nil, route.access != .health, !connection.isEncrypted {
            services.meters.plainRequest()
            if services.settings.security.requiresTLS { throw Problem("unauthorized", "this port requires TLS; use https://") }
        }
        guard services.callers != nil, route.access.needsCaller else { return nil }
        let caller = try Credentials.caller(of: request, callers)
        if caller.token != nil { try Credentials.refuseInPlainText(on: connection, services.settings.security) }
        return caller
    }

    /// Runs a route that the gateway answers with its own credentials, for as long as the caller may read.
    private func runReading(
        _ route: Route, _ request: RouteRequest, for caller: Caller, _ services: Services
    ) async throws(Problem) -> RouteResponse {
        let rule = AccessRule("read events, status or metrics", .read, .init(request.path["board"]))
        if let refusal = services.grant.refusal(of: rule) { throw Problem(refusal) }
        var response = try await run(route, request, services)
        guard let known = services.callers else { return response }
        if case .stream(let stream) = response.body {
            response.body = .stream { writer in
                try await known.whileUnchanged(caller, services.grant) { try await stream(writer) }
            }
        } else if route.waits, let refusal = try await known.admit(caller, from: request.connection.address).refusal(of: rule) {
            throw Problem(refusal)
        }
        return response
    }

    /// Makes the request's writes under its idempotency key.
    private func run(
        _ route: Route, _ request: RouteRequest, under key: String, _ services: Services
    ) async throws(Problem) -> RouteResponse {
        guard route.takesIdempotencyKey else {
            throw .invalid("this route does not accept an idempotency key: \(route.noKeyBecause ?? "")", key: "Idempotency-Key")
        }
        let isReplayed = NIOLockedValueBox(false)
        let client = services.client.withIdempotencyKey(key) { isReplayed.withLockedValue { $0 = true } }
        var response = try await run(route, request, Services(client: client, grant: services.grant, shared: services.shared))
        if isReplayed.withLockedValue({ $0 }) { response.headers.append(("Idempotency-Replayed", "true")) }
        return response
    }

    private func run(_ route: Route, _ request: RouteRequest, _ services: Services) async throws(Problem) -> RouteResponse {
        do {
            guard route.isWait(request) else { return try await route.handler(request, services) }
            return try await services.activity.run(for: request.connection) { try await route.handler(request, services) }
        } catch let error as JobboardError where error.code == .cancelled && !services.activity.isClosing {
            var problem = Problem(error)
            problem.message = "the wait ended because the client closed its side of the connection"
            throw problem
        } catch {
            throw Problem(error)
        }
    }

    private func write(_ stream: @escaping @Sendable (StreamWriter) async throws -> [UInt8], to writer: StreamWriter) async
        -> Bool
    {
        let connection = writer.handler.connection
        writer.handler.beginWait(isStream: true)
        do {
            let last = try await services.activity.run(for: connection) { try await stream(writer) }
            try await writer.write(last)
            writer.finish()
            return true
        } catch {
            return false
        }
    }

    private static func response(to problem: Problem, _ request: RequestHead, _ requestID: String) -> RouteResponse {
        // EventSource gives up for good after any other status, and connects again after an empty stream.
        if [429, 503, 504].contains(problem.status), request.method == .GET, request[.accept] == "text/event-stream" {
            return .text(": \(problem.code)\nretry: \(Int.random(in: 1000...2500))\n\n", type: "text/event-stream; charset=utf-8")
        }
        var response = RouteResponse(
            status: problem.status, mediaType: "application/problem+json", headers: problem.headers,
            body: .bytes(problem.body(path: request.target, requestID: requestID)))
        if problem.status == 401 { response.headers.append(("WWW-Authenticate", "Bearer")) }
        if let seconds = problem.retryAfter { response.headers.append(("Retry-After", "\(seconds)")) }
        return response
    }

    private static func preflight(_ methods: [String]) -> RouteResponse {
        RouteResponse(
            status: 204,
            headers: [
                ("Access-Control-Allow-Methods", methods.joined(separator: ", ")),
                (
                    "Access-Control-Allow-Headers",
                    "Authorization, Content-Type, Idempotency-Key, Last-Event-ID, If-None-Match, X-Request-Id, "
                        + "Jobboard-Cluster, Jobboard-Steps, Jobboard-Steps-Version, traceparent, tracestate, Prefer, "
                        + "Jobboard-Keep-Refusals, Jobboard-Steps-Cache"
                ),
                ("Access-Control-Max-Age", "600"),
            ], body: .bytes([]))
    }

    /// The client's own when it is short and plain, else a new one.
    private func requestID(of request: RequestHead) -> String {
        if let own = request[.requestID], (1...128).contains(own.utf8.count),
            own.utf8.allSatisfy({ (0x21...0x7e).contains($0) })
        {
            return own
        }
        return String(random.withLockedValue { $0.next() }, radix: 16)
    }

    /// The tag is a digest of the text, since a job does not say when it last changed as a position.
    private func addTag(to response: inout RouteResponse, _ request: RequestHead) {
        guard case .bytes(let bytes) = response.body, response.status == 200 else { return }
        let tag = "\"\(TextDigest.of(bytes))\""
        response.headers.append(("ETag", tag))
        // A list, in which a proxy that compresses has made the tags weak (RFC 9110, section 13.1.2).
        if let known = request[.ifNoneMatch], known == "*" || known.contains(tag) {
            response.status = 304
            response.body = .bytes([])
        }
    }
}
