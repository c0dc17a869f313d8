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
        writer.beginObject()
        writer.field("type", "/errors/\(code)")
        writer.field("title", ErrorCode.find(code)?.title ?? code)
        writer.field("status", UInt64(status))
        writer.field("detail", message)
        writer.field("instance", path)
        writer.field("request_id", requestID)
        writer.key("error")
        write(to: &writer)
        writer.endObject()
        return writer.bytes
    }

    /// Writes the member `error` of a body.
    func write(to writer: inout JSONWriter) {
        writer.beginObject()
        writer.field("code", code)
        writer.field("message", message)
        writer.field("outcome", outcome)
        if let key { writer.field("key", key) }
        if let owner { writer.field("owner", owner) }
        if let fence { writer.field("fence", fence) }
        if let leaseUntil { writer.field("lease_until", RFC3339.text(leaseUntil)) }
        if let reason { writer.field("reason", reason) }
        if let oldest { writer.field("oldest", oldest) }
        if let limit { writer.field("limit", limit) }
        if let retryAfter { writer.field("retry_after_ms", retryAfter * 1000) }
        writer.endObject()
    }

    static func == (left: Problem, right: Problem) -> Bool {
        left.code == right.code && left.message == right.message && left.outcome == right.outcome && left.status == right.status
            && left.key == right.key && left.owner == right.owner && left.fence == right.fence
            && left.leaseUntil == right.leaseUntil && left.reason == right.reason && left.oldest == right.oldest
            && left.limit == right.limit
    }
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
            // Either the node is stopping, or the client has disconnected and won't see the response.
            self = .shuttingDown
        } else {
            let code = error.code.rawValue
            self.init(ErrorCode.find(code) == nil ? "internal" : code, error.message)
        }
        outcome = error.outcome.name
        (owner, fence, leaseUntil) = (error.owner, error.fence, error.leaseUntil)
        (reason, oldest) = (error.reason?.rawValue, error.oldest)
    }

    static func invalid(_ message: String, key: String? = nil) -> Problem {
        Problem("invalid_argument", message, key: key)
    }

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

    static let shuttingDown = Problem("unavailable", "this node is shutting down")
}
