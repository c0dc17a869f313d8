import HTTPTypes
import HummingbirdCore
import NIOCore
import WireFormat

/// Turns a request into what its route works with, or refuses it.
struct RequestParser: Sendable {
    let limits: GatewayLimits
    let meters: GatewayMeters

    func parse(
        _ request: HummingbirdCore.Request, _ address: Address, _ route: Route, _ path: [String: String],
        _ connection: Connection
    ) async throws(Problem) -> RouteRequest {
        var path = path
        for parameter in route.pathParameters {
            path[parameter.name] = try parameter.schema.check(path[parameter.name] ?? "", at: parameter.name)
        }
        let query = try Self.query(address, route)
        for header in route.headers {
            if let name = HTTPField.Name(header.name), let value = request.headers[name] {
                try header.schema.check(value, at: header.name)
            }
        }
        let mediaType = try Self.mediaType(request.headers, route)
        return RouteRequest(
            method: request.method, headers: request.headers, mediaType: mediaType, connection: connection, path: path,
            query: query, body: try await body(of: request, route))
    }

    /// What clients may fill with JSON of their own.
    private static let opaque: Set<String> = ["details", "result", "progress"]

    private static func query(_ address: Address, _ route: Route) throws(Problem) -> [String: [String]] {
        var found: [String: [String]] = [:]
        for (name, value) in address.query {
            guard let parameter = route.query.first(where: { $0.name == name }) else {
                throw .invalid("unknown parameter \(Schema.quoted(name))", key: name)
            }
            guard parameter.isList || found[name] == nil else {
                throw .invalid("duplicate parameter \(Schema.quoted(name))", key: name)
            }
            let values =
                parameter.isList ? value.split(separator: ",", omittingEmptySubsequences: false).map(String.init) : [value]
            for value in values { found[name, default: []].append(try parameter.schema.check(value, at: name)) }
            guard found[name, default: []].count <= Parameter.mostValues else {
                throw .invalid("the parameter \(Schema.quoted(name)) has more than \(Parameter.mostValues) values", key: name)
            }
        }
        return found
    }

    /// The type that the client prefers, of those that the route has; the route's first one for a client that takes any.
    private static func mediaType(_ headers: HTTPFields, _ route: Route) throws(Problem) -> String {
        // An answer without a body can still be a problem with one.
        let own = route.mediaTypes.isEmpty ? ["application/json"] : route.mediaTypes
        let first = own.first ?? "application/json"
        guard let accept = headers[.accept], !accept.isEmpty, accept != "*/*", accept != first else { return first }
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

    private func body(of request: HummingbirdCore.Request, _ route: Route) async throws(Problem) -> RequestJSON {
        // A body where the route takes none would be ignored, and its sender meant something by it.
        guard let schema = route.body ?? (Self.hasBody(request) ? .object([]) : nil) else {
            return RequestJSON(text: [], value: nil)
        }
        let type = request.headers[.contentType] ?? ""
        guard type == "application/json" || type.prefix(while: { $0 != ";" }).trimmed.lowercased() == "application/json" else {
            throw Problem(
                "invalid_argument", "Content-Type must be application/json",
                key: "Content-Type", status: 415)
        }
        let most = route.waits ? min(GatewayLimits.waitingBodyBytes, limits.bodyBytes) : limits.bodyBytes
        if let length = request.headers[.contentLength].flatMap({ Int($0) }), length > most { throw Self.tooLarge(most) }
        if let coding = request.headers[.contentEncoding], coding.lowercased() != "identity" {
            throw Problem("invalid_argument", "compressed bodies are not supported", key: "Content-Encoding", status: 415)
        }
        var text = try await read(request.body, most: most)
        let value: JSONValue
        do throws(WireError) {
            text = try TextDecoder.utf8(text, otherwise: Self.encoding(of: text, request.headers))
            value = try JSONReader.read(text, deepest: limits.jsonDepth, most: limits.jsonValues, opaque: Self.opaque)
        } catch {
            throw .invalid("the body is not valid JSON: \(error.message)")
        }
        try schema.check(value, at: "")
        return RequestJSON(text: text, value: value)
    }

    /// A declared charset counts only if the body is not UTF-8, since clients often declare one that they don't use.
    private static func encoding(of text: [UInt8], _ headers: HTTPFields) -> TextDecoder.Encoding {
        guard let type = headers[.contentType], type != "application/json",
            let name = type.split(separator: "=").dropFirst().first,
            let declared = TextDecoder.Encoding(name: String(name)), declared != .utf8,
            String(validating: text, as: UTF8.self) == nil
        else { return .utf8 }
        return declared
    }

    private static func hasBody(_ request: HummingbirdCore.Request) -> Bool {
        guard request.method != .get, request.method != .head else { return false }
        return request.headers[.transferEncoding] != nil || request.headers[.contentLength].map { $0 != "0" } ?? false
    }

    private func read(_ body: RequestBody, most: Int) async throws(Problem) -> [UInt8] {
        var text: [UInt8] = []
        defer { meters.giveBackBody(text.count) }
        do {
            for try await part in body {
                guard text.count + part.readableBytes <= most else { throw Self.tooLarge(most) }
                guard meters.takeBody(part.readableBytes, limit: limits.bodyBytesInAll) else {
                    throw Problem.overloaded("too many large requests are being received; retry later")
                }
                text.append(contentsOf: part.readableBytesView)
            }
        } catch let problem as Problem {
            throw problem
        } catch {
            throw .invalid("the request body is incomplete")
        }
        return text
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
