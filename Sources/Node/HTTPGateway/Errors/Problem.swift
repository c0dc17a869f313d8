import BoardRules
import WireFormat

/// Why a request was refused: becomes a body of the type `application/problem+json` (RFC 9457).
struct Problem: Error, Sendable, Equatable {
    /// One of `ErrorCode.all`.
    var code: String
    /// One line for people. All that it says is also in a member of the body.
    var message: String
    var outcome = "not_applied"
    /// Where the status is not that of the code.
    var specialStatus: Int?
    /// The key, parameter or header that is wrong.
    var key: String?
    var owner: String?
    var fence: UInt64?
    var leaseUntil: JobTimestamp?
    /// Why a job can't be claimed that no worker has claimed.
    var reason: String?
    /// The first position that is still kept.
    var oldest: UInt64?
    /// What was exceeded.
    var limit: UInt64?
    /// Further header fields, such as `Allow`.
    var headers: [(name: String, value: String)] = []

    init(_ code: String, _ message: String, key: String? = nil, status: Int? = nil) {
        self.code = code
        self.message = message
        self.key = key
        specialStatus = status
    }

    var status: Int {
        if let specialStatus { return specialStatus }
        if code == "unavailable" { return outcome == "not_applied" ? 503 : 504 }
        return ErrorCode.find(code)?.status ?? 500
    }

    /// Seconds after which it is worth trying again; nil where waiting does not help.
    var retryAfter: UInt64? { status == 429 || status == 503 ? 1 : nil }

    func body(path: String, requestID: String) -> [UInt8] {
        var writer = JSONWriter()
        Self.bodyTable.write((self, path, requestID), to: &writer)
        return writer.bytes
    }

    static func == (left: Problem, right: Problem) -> Bool {
        left.code == right.code && left.message == right.message && left.outcome == right.outcome && left.status == right.status
            && left.key == right.key && left.owner == right.owner && left.fence == right.fence
            && left.leaseUntil == right.leaseUntil && left.reason == right.reason && left.oldest == right.oldest
            && left.limit == right.limit
    }
}

extension Problem: JSONObject {
    static let bodyTable = JSONTable<(problem: Problem, path: String, requestID: String)>([
        .key("type") { "/errors/\($0.problem.code)" },
        .key("title") { ErrorCode.find($0.problem.code)?.title ?? $0.problem.code },
        .key("status") { $0.problem.status },
        .key("detail") { $0.problem.message },
        .key("instance") { $0.path },
        .key("request_id") { $0.requestID },
        .key("error") { $0.problem },
    ]).named("Problem")

    /// The member `error` of a body.
    static let jsonTable = JSONTable<Self>([
        .key("code", as: .word(ErrorCode.all.map(\.code))) { $0.code },
        .key("message") { $0.message },
        .key("outcome", as: .word(["not_applied", "applied", "unknown"])) { $0.outcome },
        .ifSet("key") { $0.key },
        .ifSet("owner") { $0.owner },
        .ifSet("fence") { $0.fence },
        .ifSet("lease_until") { $0.leaseUntil },
        .ifSet("reason", "Says more than the code; with not_found, forgotten means that a job is known to be gone.") {
            $0.reason
        },
        .ifSet("oldest") { $0.oldest },
        .ifSet("limit") { $0.limit },
        .ifSet("retry_after_ms") { $0.retryAfter.map { $0 * 1000 } },
    ])
}

extension Problem {
    /// Maps any error that a route throws, usually one of the client library.
    init(_ error: any Error) {
        if let problem = error as? Problem {
            self = problem
            return
        }
        let error = error as? JobboardError ?? JobboardError(.internal, "\(error)")
        if error.code == .cancelled || error.code == .closed {
            self = .shuttingDown
        } else {
            let code = error.code.rawValue
            self.init(ErrorCode.find(code) == nil ? "internal" : code, error.message)
        }
        outcome = error.outcome.name
        owner = error.owner
        fence = error.fence
        leaseUntil = error.leaseUntil
        reason = error.reason?.rawValue
        oldest = error.oldest
    }

    static func invalid(_ message: String, key: String? = nil) -> Problem {
        Problem("invalid_argument", message, key: key)
    }

    /// For an outcome that is not the expected one.
    init(refusing outcome: Outcome) {
        self.init(outcome.refusal ?? JobboardError(.internal, "unexpected response from the node", outcome: .unknown))
    }

    static func missing(_ key: String) -> Problem { .invalid("\(Schema.quoted(key)) is missing", key: key) }

    static func notJSON(_ fault: String) -> Problem { .invalid("the body is not valid JSON: \(fault)") }

    static let leaseWithSession = Problem.invalid("lease_ms and session are mutually exclusive", key: "lease_ms")

    static func notFound(_ message: String) -> Problem {
        Problem("not_found", message)
    }

    static func tooLarge(_ message: String, limit: Int) -> Problem {
        var problem = Problem("too_large", message)
        problem.limit = UInt64(limit)
        return problem
    }

    static func overloaded(_ message: String) -> Problem {
        Problem("overloaded", message)
    }

    /// With this code, the libraries send it again.
    static let tooSlow = Problem("unavailable", "the request stalled or arrived too slowly", status: 408)

    static let shuttingDown = Problem("unavailable", "this node is shutting down")
}
