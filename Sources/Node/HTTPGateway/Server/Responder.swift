import BoardRules
import HTTPTypes
import HummingbirdCore
import Jobboard
import Logging
import NIOConcurrencyHelpers
import NIOCore
import Primitives
import WireFormat

/// Answers requests: finds the route, checks the request against it, runs it, and writes the answer or the problem.
final class Responder: Sendable {
    let router: Router
    let services: Services
    let callers: CallerRules
    let parser: RequestParser
    let logger: Logger
    /// Makes request ids, which need not be secret. The system's generator would take a system call for each.
    private let random = NIOLockedValueBox(SplitMix64(seed: .random(in: 0 ... .max)))

    init(_ routes: [Route], services: Services, logger: Logger) {
        router = Router(routes)
        self.services = services
        callers = CallerRules(services.settings)
        parser = RequestParser(limits: services.settings.limits, meters: services.meters)
        self.logger = logger
    }

    @concurrent
    func respond(to request: HummingbirdCore.Request, _ writer: consuming ResponseWriter, _ connection: Connection) async throws {
        let began = ContinuousClock.now
        let requestID = requestID(of: request)
        var operation: String?
        var isKnown = services.callers == nil
        var response: RouteResponse
        do throws(Problem) {
            guard !connection.isSurplus else { throw .overloaded("too many connections; retry later") }
            response = try await answer(request, connection, &isKnown) { operation = $0 }
        } catch {
            response = Self.response(to: error, request, requestID)
        }
        if response.hasTag { addTag(to: &response, request) }
        // So that a shell's prompt starts on its own line.
        if response.mediaType.hasSuffix("json"), case .bytes(var bytes) = response.body, !bytes.isEmpty {
            response.body = .bytes([])
            bytes.append(UInt8(ascii: "\n"))
            response.body = .bytes(bytes)
        }
        let time = ContinuousClock.now - began
        services.meters.answered(response.status, operation: operation, in: time)
        let head = head(of: response, request, requestID, time, showsNode: isKnown)
        do {
            try await write(response, head, request.method, writer, connection)
        } catch {
            await response.unsent?()
            throw error
        }
        if connection.isGone { await response.unsent?() }
        // What a surplus connection may still send is not waited for.
        if connection.isSurplus { throw CancellationError() }
    }

    /// `timed`: told under which operation the request's time counts; nil for one that lasts as long as its client wants.
    private func answer(
        _ request: HummingbirdCore.Request, _ connection: Connection, _ isKnown: inout Bool, timed: (String?) -> Void
    ) async throws(Problem) -> RouteResponse {
        try callers.check(request.head)
        let text = request.head.path ?? "/"
        let longest = services.settings.limits.addressBytes
        guard text.utf8.count <= longest else {
            throw Problem("invalid_argument", "the URL exceeds the limit of \(longest) bytes", status: 414)
        }
        let address = try Address(text)
        switch router.find(request.method, address.parts) {
        case .none: throw .notFound("no such route: \(Schema.quoted(address.path))")
        case .otherMethods(let methods):
            if request.method == .options, let origin = request.headers[.origin], callers.allows(origin) {
                return Self.preflight(methods)
            }
            var problem = Problem(
                "invalid_argument", "method \(request.method.rawValue) is not allowed; use \(methods.joined(separator: ", "))",
                status: 405)
            problem.headers = [("Allow", methods.joined(separator: ", "))]
            throw problem
        case .found(let route, let path):
            timed(route.operation)
            // Before the body is read, so that strangers can't make the gateway hold or parse one.
            let (caller, services) = try await admit(request.head, to: route, connection)
            if caller != nil { isKnown = true }
            if isKnown, let history = request.headers[.cluster] { try await services.client.checkHistory(history) }
            let parsed = try await parser.parse(request, address, route, path, connection)
            if route.isWait(parsed) { timed(nil) }
            // A body counts until its request is answered. Those of waits are small, and waits are limited in number.
            let held = route.waits ? 0 : parsed.body.text.count
            guard services.meters.takeBody(held, limit: services.settings.limits.bodyBytesInAll) else {
                throw .overloaded("too many large requests are pending; retry later")
            }
            defer { services.meters.giveBackBody(held) }
            guard let caller, route.access == .read else { return try await runUnderKey(route, parsed, services) }
            return try await runReading(route, parsed, for: caller, services)
        }
    }

    /// Returns the caller, if the route and the cluster want to know it, and the services as it may use them.
    private func admit(_ request: HTTPRequest, to route: Route, _ connection: Connection) async throws(Problem) -> (
        Caller?, Services
    ) {
        var services = services
        if services.settings.security.identity != nil, route.access != .health, !connection.isEncrypted {
            services.meters.plainRequest()
            if services.settings.security.requiresTLS { throw Problem("unauthorized", "this port requires TLS; use https://") }
        }
        guard let known = services.callers, route.access.needsCaller else { return (nil, services) }
        let caller = try Credentials.caller(of: request, callers)
        if caller.token != nil { try Credentials.refuseInPlainText(on: connection, services.settings.security) }
        services.grant = try await known.admit(caller, from: connection.address)
        if route.access == .node { services.client = services.client.acting(for: caller) }
        return (caller, services)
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

    /// With an idempotency key, the request's writes are made under that key.
    private func runUnderKey(_ route: Route, _ request: RouteRequest, _ services: Services) async throws(Problem) -> RouteResponse
    {
        guard let key = request.idempotencyKey else { return try await run(route, request, services) }
        guard route.takesIdempotencyKey else {
            throw .invalid("this route does not accept an idempotency key: \(route.noKeyBecause ?? "")", key: "Idempotency-Key")
        }
        let isReplayed = NIOLockedValueBox(false)
        var services = services
        services.client = services.client.withIdempotencyKey(key) { isReplayed.withLockedValue { $0 = true } }
        var response = try await run(route, request, services)
        if isReplayed.withLockedValue({ $0 }) { response.headers.append(("Idempotency-Replayed", "true")) }
        return response
    }

    private func run(_ route: Route, _ request: RouteRequest, _ services: Services) async throws(Problem) -> RouteResponse {
        guard route.isWait(request) else { return try await Self.handle(route, request, services).get() }
        return try await services.activity.run(for: request.connection) { await Self.handle(route, request, services) }.get()
    }

    private static func handle(_ route: Route, _ request: RouteRequest, _ services: Services) async -> Result<
        RouteResponse, Problem
    > {
        do {
            return .success(try await route.handler(request, services))
        } catch {
            return .failure(Problem(error))
        }
    }

    // MARK: Writing

    @concurrent
    private func write(
        _ response: RouteResponse, _ head: HTTPResponse, _ method: HTTPRequest.Method, _ writer: consuming ResponseWriter,
        _ connection: Connection
    ) async throws {
        switch response.body {
        case .bytes(let bytes):
            guard method != .head, !bytes.isEmpty else { return try await writer.writeResponse(head) }
            // The write waits while the client has not read earlier answers.
            connection.addUnsent(bytes.count)
            defer { connection.addUnsent(-bytes.count) }
            try await writer.write(response: head, body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
        case .stream(let stream):
            guard method != .head else { return try await writer.writeResponse(head) }
            let writer = try await writer.writeHead(head)
            let shared = StreamWriter(writer, connection)
            let last = try await services.activity.run(for: connection) { () async -> Result<[UInt8], any Error> in
                do {
                    return .success(try await stream(shared))
                } catch {
                    return .failure(error)
                }
            }.get()
            if !connection.isGone { try await shared.write(last) }
            try await writer.finish(nil)
        }
    }

    private func head(
        of response: RouteResponse, _ request: HummingbirdCore.Request, _ requestID: String, _ time: Duration, showsNode: Bool
    ) -> HTTPResponse {
        var fields = HTTPFields()
        fields.reserveCapacity(16)
        // Setting a field by its name would search the others first.
        func add(_ name: HTTPField.Name, _ value: String) { fields.append(HTTPField(name: name, value: value)) }
        add(.date, Clock.header)
        add(.contentType, response.mediaType)
        add(.cacheControl, "no-store")
        add(.contentTypeOptions, "nosniff")
        add(.requestID, requestID)
        add(.serverTiming, "total;dur=" + String(Double(time / .microseconds(1)).rounded() / 1000))
        if case .bytes(let bytes) = response.body, response.status != 204, response.status != 304 {
            add(.contentLength, String(bytes.count))
        }
        if showsNode, let status = services.facts.headline {
            add(.node, String(status.node))
            add(.term, String(status.term))
            if let leader = status.leader { add(.leader, String(leader)) }
        }
        if showsNode, let history = services.client.own.knownHistory { add(.cluster, history.text) }
        // The answer to a write has the position of its own event, which the node may not have heard of yet.
        if showsNode, request.method == .get, let position = services.tail.last { add(.position, String(position)) }
        if let read = response.read { add(.read, read.rawValue) }
        if response.read == .stale, let lastReady = services.facts.lastReady {
            add(.readAge, String(Int(lastReady.duration(to: .now) / .milliseconds(1))))
        }
        if let origin = request.headers[.origin], callers.allows(origin) {
            fields[.accessControlAllowOrigin] = origin
            fields[.accessControlExposeHeaders] = "*"
            fields[.vary] = "Origin"
        }
        if connection(closesAfter: request) { fields[.connection] = "close" }
        for (name, value) in response.headers {
            if let name = HTTPField.Name(name) { fields[name] = value }
        }
        return HTTPResponse(status: .init(code: response.status), headerFields: fields)
    }

    private func connection(closesAfter request: HummingbirdCore.Request) -> Bool { request.headers[.connection] == "close" }

    private static func response(to problem: Problem, _ request: HummingbirdCore.Request, _ requestID: String) -> RouteResponse {
        // EventSource gives up for good after any other status, and connects again after an empty stream.
        if [429, 503, 504].contains(problem.status), request.method == .get, request.headers[.accept] == "text/event-stream" {
            return .text(": \(problem.code)\nretry: \(Int.random(in: 1000...2500))\n\n", type: "text/event-stream; charset=utf-8")
        }
        var response = RouteResponse(
            status: problem.status, mediaType: "application/problem+json", headers: problem.headers,
            body: .bytes(problem.body(path: request.head.path ?? "", requestID: requestID)))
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
                        + "Jobboard-Cluster, traceparent, tracestate"
                ),
                ("Access-Control-Max-Age", "600"),
            ], body: .bytes([]))
    }

    /// The client's own when it is short and plain, else a new one.
    private func requestID(of request: HummingbirdCore.Request) -> String {
        if let own = request.headers[.requestID], (1...128).contains(own.utf8.count),
            own.utf8.allSatisfy({ (0x21...0x7e).contains($0) })
        {
            return own
        }
        return String(random.withLockedValue { $0.next() }, radix: 16)
    }

    /// The tag is a digest of the text, since a job does not say when it last changed as a position.
    private func addTag(to response: inout RouteResponse, _ request: HummingbirdCore.Request) {
        guard case .bytes(let bytes) = response.body, response.status == 200 else { return }
        let tag = "\"\(TextDigest.of(bytes))\""
        response.headers.append(("ETag", tag))
        // A list, in which a proxy that compresses has made the tags weak (RFC 9110, section 13.1.2).
        if let known = request.headers[.ifNoneMatch], known == "*" || known.contains(tag) {
            response.status = 304
            response.body = .bytes([])
        }
    }
}
