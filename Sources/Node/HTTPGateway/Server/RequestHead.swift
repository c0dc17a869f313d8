import NIOHTTP1

/// The head of a request in one form, whatever its client sent: the path alone as the address, and the host in `Host`.
struct RequestHead: Sendable {
    /// The header fields that the gateway reads.
    enum Field: UInt32, Sendable {
        case host, accept, authorization, cookie, expect, origin, traceparent, upgrade, cluster, contentEncoding, contentLength
        case contentType, fetchSite, idempotencyKey, ifNoneMatch, lastEventID, requestID, transferEncoding, prefer, steps
        case stepsVersion, stepsCache, keepRefusals, userAgent

        private static let names: [String: Field] = [
            "host": .host, "accept": .accept, "authorization": .authorization, "cookie": .cookie, "expect": .expect,
            "origin": .origin, "traceparent": .traceparent, "upgrade": .upgrade, "jobboard-cluster": .cluster,
            "content-encoding": .contentEncoding, "content-length": .contentLength, "content-type": .contentType,
            "sec-fetch-site": .fetchSite, "idempotency-key": .idempotencyKey, "if-none-match": .ifNoneMatch,
            "last-event-id": .lastEventID, "x-request-id": .requestID, "transfer-encoding": .transferEncoding, "prefer": .prefer,
            "jobboard-steps": .steps, "jobboard-steps-version": .stepsVersion, "jobboard-keep-refusals": .keepRefusals,
            "jobboard-steps-cache": .stepsCache, "user-agent": .userAgent,
        ]
        private static let byLength: [[(name: [UInt8], field: Field)]] = (0..<32).map { length in
            names.filter { $0.key.utf8.count == length }.map { (Array($0.key.utf8), $0.value) }
        }

        /// In any letter case. Setting bit 5 changes no other character of a name into a letter or a dash.
        init?(name: String) {
            var name = name
            let found: Field? = name.withUTF8 { bytes in
                guard bytes.count < Self.byLength.count else { return nil }
                return Self.byLength[bytes.count].first { bytes.elementsEqual($0.name) { $0 | 0x20 == $1 } }?.field
            }
            guard let found else { return nil }
            self = found
        }

        var bit: UInt32 { 1 << rawValue }
    }

    let method: HTTPMethod
    private(set) var target: String
    /// HTTP/1.0, which has neither chunks nor informational responses.
    let isOld: Bool
    /// The connection ends after the answer.
    private(set) var isLast = false
    private(set) var hasTwoHosts = false
    private var fields: [(field: Field, value: String)] = []
    private var present: UInt32 = 0

    init(_ head: HTTPRequestHead) {
        method = head.method
        target = head.uri
        isOld = head.version == .http1_0
        fields.reserveCapacity(head.headers.count)
        for (name, value) in head.headers {
            if let field = Field(name: name) { add(field, Self.trimmed(value)) }
        }
        if target.utf8.first != UInt8(ascii: "/"), let absolute = Self.absolute(target) {
            target = absolute.path
            // It replaces the field (RFC 9112, section 3.2.2). If that is missing or there twice, the request is refused for it.
            if let index = index(of: .host) { fields[index].value = absolute.host }
        }
        // Browsers speak HTTP/1.1; the health checks of some load balancers don't, and name no host.
        if isOld, self[.host] == nil { add(.host, "localhost") }
        // After an offer to upgrade, which Java and `curl --http2` make, NIO parses nothing more on the connection.
        isLast = isOld || !head.isKeepAlive || self[.upgrade] != nil || method == .CONNECT
    }

    /// The values of a repeated field are joined.
    subscript(field: Field) -> String? { index(of: field).map { fields[$0].value } }

    var contentLength: Int? { self[.contentLength].flatMap { Int($0) } }

    /// GET or HEAD.
    var isRead: Bool { method == .GET || method == .HEAD }

    private func index(of field: Field) -> Int? {
        present & field.bit == 0 ? nil : fields.indices.first { fields[$0].field == field }
    }

    private mutating func add(_ field: Field, _ value: String) {
        guard let index = index(of: field) else {
            present |= field.bit
            return fields.append((field, value))
        }
        guard field != .host else {
            hasTwoHosts = true
            return
        }
        fields[index].value += (field == .cookie ? "; " : ", ") + value
    }

    /// The parser has dropped the white space in front.
    private static func trimmed(_ value: String) -> String {
        var text = value
        while text.utf8.last == UInt8(ascii: " ") || text.utf8.last == UInt8(ascii: "\t") { text.unicodeScalars.removeLast() }
        return text
    }

    /// The parts of an address such as `http://localhost:7301/v1/boards`.
    private static func absolute(_ uri: String) -> (host: String, path: String)? {
        guard let scheme = uri.firstRange(of: "://") else { return nil }
        let rest = uri[scheme.upperBound...]
        let end = rest.firstIndex { $0 == "/" || $0 == "?" } ?? rest.endIndex
        return (String(rest[..<end]), rest[end...].hasPrefix("/") ? String(rest[end...]) : "/" + rest[end...])
    }
}
