import Jobboard
import BoardRules
import NIOCore
import WireFormat

/// What a route answers.
struct RouteResponse: Sendable {
    enum Body: Sendable {
        case bytes([UInt8])
        /// Written piece by piece, until the task is cancelled or it ends by itself; gives what is to be written last.
        case stream(@Sendable (StreamWriter) async throws -> [UInt8])
    }

    /// What a read reflects.
    enum Read: String, Sendable {
        /// Every write acknowledged before the question was asked.
        case linearizable
        /// At least the position that was asked for.
        case minPosition = "min-position"
        /// What the asked node had.
        case stale

        var consistency: ReadConsistency { self == .linearizable ? .linearizable : .stale }
    }

    var status = 200
    var mediaType = "application/json"
    var headers: [(name: String, value: String)] = []
    var body: Body
    var read: Read?
    /// Has an ETag, and is answered with 304 when the client has the same.
    var hasTag = false
    /// Clients may keep it, if they ask whether it is still current.
    var isCacheable = false
    /// Called when the client went away before it had the answer.
    var unsent: (@Sendable () async -> Void)?

    /// Otherwise the jobs would stay claimed until their leases expire. With an idempotency key, the client can ask again.
    mutating func abandonIfUnsent(_ jobs: [Job], _ client: BoardClient) {
        if !jobs.isEmpty, !client.hasKey { unsent = { await client.abandonAll(jobs) } }
    }

    static func json(_ status: Int = 200, read: Read? = nil, _ write: (inout JSONWriter) -> Void) -> RouteResponse {
        // What was posted comes back as it was, line breaks included.
        var writer = JSONWriter(keepsLineBreaks: true, capacity: 992)
        write(&writer)
        return RouteResponse(status: status, body: .bytes(writer.bytes), read: read)
    }

    static func json(_ value: some JSONWritable, status: Int = 200, read: Read? = nil) -> RouteResponse {
        json(status, read: read) { $0.write(value) }
    }

    static func json<Root>(_ root: Root, as table: JSONTable<Root>, status: Int = 200, read: Read? = nil) -> RouteResponse {
        json(status, read: read) { table.write(root, to: &$0) }
    }

    static func job(_ job: Job) -> RouteResponse { .json(job) }

    /// For `Prefer: return=minimal`.
    static func minimal(status: Int = 200, _ write: (inout OutcomeWriter) -> Void) -> RouteResponse {
        var writer = OutcomeWriter()
        write(&writer)
        return RouteResponse(status: status, headers: [("Preference-Applied", "return=minimal")], body: .bytes(writer.bytes))
    }

    static func text(_ text: String, type: String = "text/plain; charset=utf-8", status: Int = 200) -> RouteResponse {
        RouteResponse(status: status, mediaType: type, body: .bytes(Array(text.utf8)))
    }
}
