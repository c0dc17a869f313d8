import NIOCore
import WireFormat

/// Turns a request into what its route works with, or refuses it.
final class RequestParser: Sendable {
    private let limits: GatewayLimits
    private let meters: GatewayMeters
    private let costly: CostlyRequests

    init(limits: GatewayLimits, meters: GatewayMeters, costly: CostlyRequests) {
        self.limits = limits
        self.meters = meters
        self.costly = costly
    }

    /// `turn` is set if the request has waited for one, which the caller must end.
    func parse(
        _ head: RequestHead, _ address: Address, _ route: Route, _ path: consuming Arguments, _ handler: ConnectionHandler,
        turn: inout NIODeadline?
    ) async throws(Problem) -> RouteRequest {
        for (index, parameter) in route.pathParameters.enumerated() {
            path.pairs[index].value = try parameter.schema.check(path.pairs[index].value, at: parameter.name)
        }
        let query = try Self.query(address, route)
        for parameter in route.headers {
            if let field = parameter.field, let value = head[field] { try parameter.schema.check(value, at: parameter.name) }
        }
        let mediaType = try Self.mediaType(head, route)
        var body = RequestJSON(text: [], value: nil)
        // A body where the route takes none would be ignored, and its sender meant something by it.
        if route.body == nil, Self.hasBody(head) {
            // Only reading tells whether a chunked one is empty.
            let isChunked = head[.transferEncoding] != nil
            let text = try await read(handler, most: isChunked ? maxBytes(route) : try maxBytes(head, route))
            if !text.isEmpty {
                _ = try maxBytes(head, route)
                body = try RequestJSON(try Self.utf8(text, head), limits: limits).checked(by: .object([]))
            }
        } else if let schema = route.body {
            let bytes = try await read(handler, most: try maxBytes(head, route))
            if costly.mustWait(route.operation, on: path["board"], bodyBytes: bytes.count, now: .now()) {
                turn = try await awaitTurn(holding: bytes.count)
            }
            let text = try Self.utf8(bytes, head)
            body =
                route.readsBody ? RequestJSON(text: text, value: nil) : try RequestJSON(text, limits: limits).checked(by: schema)
        }
        return RouteRequest(head, mediaType: mediaType, connection: handler.connection, path: path, query: query, body: body)
    }

    private func awaitTurn(holding bytes: Int) async throws(Problem) -> NIODeadline? {
        guard meters.takeBody(bytes, limit: limits.bodyBytesInAll) else {
            throw .overloaded("too many large requests are pending; retry later")
        }
        defer { meters.giveBackBody(bytes) }
        return await costly.awaitTurn()
    }

    private static func query(_ address: Address, _ route: Route) throws(Problem) -> Arguments {
        var found = Arguments()
        for (name, value) in address.query {
            guard let parameter = route.query.first(where: { $0.name == name }) else {
                throw .invalid("unknown parameter \(Schema.quoted(name))", key: name)
            }
            guard parameter.isList || found[name] == nil else {
                throw .invalid("duplicate parameter \(Schema.quoted(name))", key: name)
            }
            guard parameter.isList else {
                found.pairs.append((name, try parameter.schema.check(value, at: name)))
                continue
            }
            for item in value.split(separator: ",", omittingEmptySubsequences: false) {
                found.pairs.append((name, try parameter.schema.check(String(item), at: name)))
            }
            guard found.all(name).count <= Parameter.maxValues else {
                throw .invalid("the parameter \(Schema.quoted(name)) has more than \(Parameter.maxValues) values", key: name)
            }
        }
        return found
    }

    /// The type that the client prefers, of those that the route has; the route's first one for a client that takes any.
    private static func mediaType(_ head: RequestHead, _ route: Route) throws(Problem) -> String {
        // An answer without a body can still be a problem with one.
        let own = route.mediaTypes.isEmpty ? ["application/json"] : route.mediaTypes
        let first = own.first ?? "application/json"
        guard let accept = head[.accept], !accept.isEmpty, accept != "*/*", accept != first else { return first }
        let ranges = accept.split(separator: ",").map { part in
            let weight = part.firstRange(of: "q=").flatMap { Double(part[$0.upperBound...].prefix { $0 != ";" }.trimmed) }
            return (type: part.prefix { $0 != ";" }.trimmed.lowercased(), weight: weight ?? 1)
        }
        for (wanted, weight) in ranges.sorted(by: { $0.weight > $1.weight }) where weight > 0 {
            if wanted == "*/*" || wanted == "application/problem+json" { return first }
            if let type = own.first(where: { $0 == wanted || wanted == $0.prefix { $0 != "/" } + "/*" }) { return type }
        }
        throw Problem(
            "invalid_argument", "unsupported Accept header; available types: \(own.joined(separator: ", "))",
            key: "Accept", status: 406)
    }

    private func maxBytes(_ route: Route) -> Int {
        route.waits ? min(GatewayLimits.waitingBodyBytes, limits.bodyBytes) : limits.bodyBytes
    }

    /// Checks what the head says about the body, and returns its limit.
    private func maxBytes(_ head: RequestHead, _ route: Route) throws(Problem) -> Int {
        let type = head[.contentType] ?? ""
        guard type == "application/json" || type.prefix(while: { $0 != ";" }).trimmed.lowercased() == "application/json" else {
            throw Problem(
                "invalid_argument", "Content-Type must be application/json",
                key: "Content-Type", status: 415)
        }
        let most = maxBytes(route)
        if let length = head.contentLength, length > most { throw Self.tooLarge(most) }
        if let coding = head[.contentEncoding], coding.lowercased() != "identity" {
            throw Problem("invalid_argument", "compressed bodies are not supported", key: "Content-Encoding", status: 415)
        }
        return most
    }

    private static func utf8(_ bytes: [UInt8], _ head: RequestHead) throws(Problem) -> [UInt8] {
        do throws(WireError) {
            return try TextDecoder.utf8(bytes, otherwise: encoding(of: bytes, head))
        } catch {
            throw .notJSON(error.message)
        }
    }

    /// A declared charset counts only if the body is not UTF-8, since clients often declare one that they don't use.
    private static func encoding(of text: [UInt8], _ head: RequestHead) -> TextDecoder.Encoding {
        guard let type = head[.contentType], type != "application/json",
            let name = type.split(separator: "=").dropFirst().first,
            let declared = TextDecoder.Encoding(name: String(name)), declared != .utf8,
            String(validating: text, as: UTF8.self) == nil
        else { return .utf8 }
        return declared
    }

    private static func hasBody(_ head: RequestHead) -> Bool {
        !head.isRead && (head[.transferEncoding] != nil || head[.contentLength].map { $0 != "0" } ?? false)
    }

    private func read(_ handler: ConnectionHandler, most: Int) async throws(Problem) -> [UInt8] {
        var text: [UInt8] = []
        defer { meters.giveBackBody(text.count) }
        while true {
            switch try handler.takeBodyPart() {
            case .body(let part):
                guard text.count + part.readableBytes <= most else { throw Self.tooLarge(most) }
                guard meters.takeBody(part.readableBytes, limit: limits.bodyBytesInAll) else {
                    throw .overloaded("too many large requests are being received; retry later")
                }
                part.withUnsafeReadableBytes { text.append(contentsOf: $0) }
            case .end: return text
            case .head, .failure: throw .invalid("the request body is incomplete")
            case nil: await handler.waitForPart()
            }
        }
    }

    private static func tooLarge(_ most: Int) -> Problem {
        .tooLarge("the request body exceeds the limit of \(most) bytes", limit: most)
    }
}

extension Substring {
    /// Without spaces at its ends.
    fileprivate var trimmed: Substring {
        var text = drop { $0 == " " || $0 == "\t" }
        while text.last == " " || text.last == "\t" { text.removeLast() }
        return text
    }
}
