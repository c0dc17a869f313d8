import NIOHTTP1
import WireFormat

/// One operation of the HTTP interface. The router, the checks of requests and the OpenAPI document are all made from these.
///
/// A new operation is a new `Route` in one of the lists that `RouteTable.all` joins.
final class Route: Sendable {
    /// Throws a `Problem` or a `JobboardError`.
    typealias Handler = @Sendable (RouteRequest, Services) async throws -> RouteResponse

    /// What a route answers when all goes well.
    struct Answer: Sendable {
        var status = 200
        var note: String
        /// The schema for each media type; nil where it is no JSON.
        var content: KeyValuePairs<String, Schema?>

        static func json(_ note: String, _ schema: Schema, status: Int = 200) -> Answer {
            Answer(status: status, note: note, content: ["application/json": schema])
        }

        static func json<Root>(_ note: String, _ table: JSONTable<Root>, status: Int = 200) -> Answer {
            json(note, table.schema, status: status)
        }
    }

    let method: HTTPMethod
    /// Such as `/v1/boards/{board}/jobs`.
    let path: String
    /// Its name in generated clients.
    let operation: String
    let access: RouteAccess
    let summary: String
    let query: [Parameter]
    let headers: [Parameter]
    private let input: (schema: Schema?, isReadByHandler: Bool)
    let answers: [Answer]
    /// The codes of errors that this route gives, beside those that any can.
    let refusals: [String]
    /// It can last on purpose: then it counts as a wait, and ends when the client goes away or the node shuts down.
    let waits: Bool
    /// Why a POST takes no idempotency key.
    let noKeyBecause: String?
    let handler: Handler
    /// The parameters in the path, with their schemas.
    let pathParameters: [(name: String, schema: Schema)]
    /// The media types that it can answer with.
    let mediaTypes: [String]

    init(
        method: HTTPMethod, path: String, operation: String, access: RouteAccess, summary: String,
        query: [Parameter] = [], headers: [Parameter] = [], body: Schema? = nil, readsBody: Bool = false, answers: [Answer],
        refusals: [String] = [], waits: Bool = false, noKeyBecause: String? = nil, handler: @escaping Handler
    ) {
        self.method = method
        self.path = path
        self.operation = operation
        self.access = access
        self.summary = summary
        self.query = query
        input = (body, readsBody)
        self.answers = answers
        self.refusals = refusals
        self.headers = method == .POST && noKeyBecause == nil ? headers + [RouteTable.idempotencyKey] : headers
        self.waits = waits
        self.noKeyBecause = noKeyBecause
        self.handler = handler
        pathParameters = PathPattern(path).parameterNames.map { ($0, Schemas.pathParameter($0)) }
        mediaTypes = answers.flatMap { $0.content.map(\.key) }
        precondition(self.headers.allSatisfy { $0.field != nil }, "RequestHead must know the header fields of \(operation)")
    }

    /// Nil: the request has no body.
    var body: Schema? { input.schema }

    /// The handler gets only the body's text, and reads and checks it itself, which saves building a tree.
    var readsBody: Bool { input.isReadByHandler }

    /// Whether this request counts as a wait. A plain read does only if it asks to wait. Claims and reads of events always do,
    /// since they must end with their client.
    func isWait(_ request: RouteRequest) -> Bool {
        guard waits, method == .GET, !mediaTypes.contains("text/event-stream") else { return waits }
        return (request.number("wait_ms") ?? 0) > 0
    }

    /// Whether a client can repeat it under an idempotency key.
    var takesIdempotencyKey: Bool { method == .POST && noKeyBecause == nil }

    /// All codes by their status, for the document.
    var refusalsByStatus: [(status: Int, codes: [String])] {
        var found: [Int: [String]] = [
            400: ["invalid_argument"], 403: ["forbidden"], 406: ["invalid_argument"], 421: ["forbidden"], 429: ["overloaded"],
            500: ["internal"],
        ]
        // Where none is wanted, a body is checked for being empty.
        if method != .GET {
            found[408] = ["unavailable"]
            found[413] = ["too_large"]
            found[415] = ["invalid_argument"]
        }
        if access.needsCaller { found[401] = ["unauthorized"] }
        if takesIdempotencyKey { found[422] = ["idempotency_key_reused"] }
        for code in refusals {
            found[Problem(code, "").status, default: []].append(code)
            if code == "unavailable" { found[504] = [code] }
        }
        return found.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }
}

/// A parameter of a query, or a header field.
struct Parameter: Sendable {
    let name: String
    let schema: Schema
    let note: String?
    /// Several values, by commas or by repeating the parameter.
    let isList: Bool
    /// For a header field.
    let field: RequestHead.Field?
    /// The most values in a list. It must have room for all kinds of events.
    static let maxValues = 32

    init(_ name: String, _ schema: Schema, _ note: String? = nil, isList: Bool = false) {
        self.name = name
        self.schema = schema
        self.note = note
        self.isList = isList
        field = RequestHead.Field(name: name)
    }
}
