import BoardRules
import HTTPTypes
import WireFormat

/// A request whose parameters and body have been checked against its route.
struct RouteRequest: Sendable {
    let method: HTTPRequest.Method
    let headers: HTTPFields
    /// The media type that the client wants, of those that the route has.
    let mediaType: String
    let connection: Connection
    let path: [String: String]
    let query: [String: [String]]
    let body: RequestJSON

    /// A parameter in the path; the router has seen to it that it is there.
    func path(_ name: String) -> String { path[name] ?? "" }

    var board: String { path("board") }

    /// The job's identity in the path. Its schema admits nothing else.
    var job: JobID { JobID(path("id")) ?? JobID(high: 0, low: 0) }

    func text(_ name: String) -> String? { query[name]?.first }
    func number(_ name: String) -> UInt64? { text(name).flatMap { UInt64($0) } }
    /// A position that was given as a number or as a cursor.
    func position(_ name: String) -> UInt64? { text(name).flatMap(Self.position) }
    static func position(_ text: String) -> UInt64? { try? JobEvent.Cursor(text: text).position }
    func flag(_ name: String) -> Bool? { text(name).map { $0 == "true" } }

    /// The caller's name for a request that changes something.
    var idempotencyKey: String? { method == .post ? headers[.idempotencyKey].map(Self.unquoted) : nil }

    /// Quotes around a header field's value, as in a structured field, don't belong to it.
    static func unquoted(_ text: String) -> String {
        text.utf8.count >= 2 && text.hasPrefix("\"") && text.hasSuffix("\"") ? String(text.dropFirst().dropLast()) : text
    }

    /// How long a claim is to last.
    func claimLength() throws(Problem) -> BoardClient.ClaimLength {
        guard let session = body.session else { return .lease(body.milliseconds("lease_ms")) }
        guard body.number("lease_ms") == nil else {
            throw .invalid("a claim that a session owns has no lease: leave out lease_ms or session", key: "lease_ms")
        }
        return .session(session)
    }

    /// A wait as the client asked for it, shortened at random by up to a sixteenth, so that clients that began together don't
    /// come back together.
    func wait(_ milliseconds: UInt64?) -> Duration {
        guard let milliseconds, milliseconds > 0 else { return .zero }
        let longest = min(milliseconds, Schemas.longestWait)
        return .milliseconds(Int64(longest - .random(in: 0...longest / 16)))
    }
}

/// The JSON body of a request, or an object in it. Its fields have been checked; an absent one and null are both nil.
struct RequestJSON: Sendable {
    let text: [UInt8]
    let value: JSONValue?

    private func member(_ name: String) -> JSONValue? {
        value?.members?.first { $0.name == name }.flatMap { $0.value.isNull ? nil : $0.value }
    }

    func string(_ name: String) -> String? { member(name)?.string }
    func number(_ name: String) -> UInt64? { member(name)?.unsigned }
    func flag(_ name: String) -> Bool? { if case .bool(let flag) = member(name)?.content { flag } else { nil } }
    func has(_ name: String) -> Bool { member(name) != nil }
    func items(_ name: String) -> [JSONValue]? { member(name)?.items }
    func strings(_ name: String) -> [String] { (items(name) ?? []).compactMap(\.string) }
    /// The token of a session.
    var session: SessionToken? { string("session").flatMap { SessionToken($0) } }
    func object(_ name: String) -> RequestJSON? { member(name).map { RequestJSON(text: text, value: $0) } }

    /// The JSON text of a field, byte for byte; null counts as a value here.
    func json(_ name: String) -> [UInt8]? {
        value?.members?.first { $0.name == name }.map { Array(text[$0.value.range]) }
    }

    func milliseconds(_ name: String) -> Duration? {
        number(name).map { .milliseconds(Int64(clamping: $0)) }
    }
}
