import BoardRules
import NIOHTTP1
import WireFormat

/// A request whose parameters and body have been checked against its route.
final class RouteRequest: Sendable {
    let head: RequestHead
    /// The media type that the client wants, of those that the route has.
    let mediaType: String
    let connection: Connection
    let path: Arguments
    let query: Arguments
    let body: RequestJSON

    init(_ head: RequestHead, mediaType: String, connection: Connection, path: Arguments, query: Arguments, body: RequestJSON) {
        self.head = head
        self.mediaType = mediaType
        self.connection = connection
        self.path = path
        self.query = query
        self.body = body
    }

    /// A parameter in the path; the router has seen to it that it is there.
    func path(_ name: String) -> String { path[name] ?? "" }

    var board: String { path("board") }

    /// The job's identity in the path. Its schema admits nothing else.
    var job: JobID { JobID(parsing: path("id")) ?? JobID(high: 0, low: 0) }

    func text(_ name: String) -> String? { query[name] }
    func number(_ name: String) -> UInt64? { text(name).flatMap { UInt64($0) } }
    /// A position that was given as a number or as a cursor.
    func position(_ name: String) -> UInt64? { text(name).flatMap(Self.position) }
    static func position(_ text: String) -> UInt64? { try? JobEvent.Cursor(text: text).position }
    func flag(_ name: String) -> Bool? { text(name).map { $0 == "true" } }

    /// The caller's name for a request that changes something.
    var idempotencyKey: String? { head.method == .POST ? head[.idempotencyKey].map(Self.unquoted) : nil }

    /// Whether the worker that claims knows steps.
    var stepSupport: StepSupport {
        guard head[.steps].flatMap({ Spelling.wholeNumber($0) }) == 1 else { return .checkpoint }
        let version = head[.stepsVersion].flatMap { Spelling.wholeNumber($0) } ?? 1
        return version >= 3 ? .attempts : version == 2 ? .races : .steps
    }

    func stepsCache(_ services: Services, wantsAll: Bool = false) -> SentSteps.Cache? {
        head[.stepsCache].map { services.sentSteps.cache($0, wantsAll: wantsAll) }
    }

    /// Quotes around a header field's value, as in a structured field, don't belong to it.
    static func unquoted(_ text: String) -> String {
        text.utf8.count >= 2 && text.hasPrefix("\"") && text.hasSuffix("\"") ? String(text.dropFirst().dropLast()) : text
    }

    /// A wait as the client asked for it, shortened at random by up to a sixteenth, so that clients that began together don't
    /// come back together.
    func wait(_ milliseconds: UInt64?) -> Duration {
        guard let milliseconds, milliseconds > 0 else { return .zero }
        let longest = min(milliseconds, Schemas.longestWait)
        return .milliseconds(Int64(longest - .random(in: 0...longest / 16)))
    }
}

/// The values of a path's or a query's parameters. They are too few for a dictionary to pay.
struct Arguments: Sendable {
    var pairs: [(name: String, value: String)] = []

    subscript(name: String) -> String? { pairs.first { $0.name == name }?.value }

    func all(_ name: String) -> [String] { pairs.filter { $0.name == name }.map(\.value) }
}
