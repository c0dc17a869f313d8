/// What a code of an error means in HTTP, and what to do about it. `GET /errors/{code}` shows it to people.
struct ErrorCode: Sendable {
    let code: String
    /// The status that goes with it, unless the outcome or the situation says otherwise; see `Problem.status`.
    let status: Int
    let title: String
    let meaning: String
    let advice: String

    private init(_ code: String, _ status: Int, _ title: String, _ meaning: String, _ advice: String) {
        self.code = code
        self.status = status
        self.title = title
        self.meaning = meaning
        self.advice = advice
    }

    static let all: [ErrorCode] = [
        .init(
            "invalid_argument", 400, "Invalid argument", "The request makes no sense as it stands; `key` names what is wrong.",
            "Correct the request. Sending it again unchanged gives the same answer."),
        .init(
            "unauthorized", 401, "Unauthorized", "The caller did not say who it is.", "Send credentials."),
        .init(
            "forbidden", 403, "Forbidden", "The caller may not do this, or the request came from a foreign web page.",
            "Use an allowed name of the node (http_hosts) or a page of an allowed origin (http_origins)."),
        .init("not_found", 404, "Not found", "There is no such job, board or route.", "Check the address."),
        .init(
            "unclaimable", 409, "Unclaimable",
            "The job can't be claimed now: `owner` has claimed it until `lease_until`, or `reason` says why.",
            "Claim the next job of the board instead."),
        .init(
            "not_owner", 409, "Not the owner", "Another owner holds the job.",
            "Stop working on it: the claim has expired or was taken away."),
        .init("not_claimed", 409, "Not claimed", "The job is not claimed.", "Claim it again before you go on."),
        .init(
            "stale_fence", 409, "Stale fence", "The job was claimed again since this fence was given.",
            "Stop working on it: another claim has replaced this one."),
        .init(
            "duplicate", 409, "Duplicate", "A job with this uuid was posted before, with other content.",
            "Use a new uuid for new work."),
        .init(
            "not_trashed", 409, "Not in the trash", "The job is on the board or complete.",
            "Move it to the trash first, if that is what you want."),
        .init(
            "paused", 409, "Paused", "The board, or jobs of this name, take no posts for now; `message` says why.",
            "Try again when they are resumed. Follow-up jobs of a consume are let through."),
        .init(
            "idempotency_key_reused", 422, "Idempotency key reused",
            "The key was used for a request that asked for something else.",
            "Take a new key for a new request, and the same key only to repeat one."),
        .init(
            "compacted", 410, "Compacted", "The events asked for are no longer kept; `oldest` is the first that is, when known.",
            "List the jobs again and continue with the events after the list's position."),
        .init(
            "session_expired", 410, "Session expired", "The session is gone, and with it the memory of its requests.",
            "Check what was done, then begin again."),
        .init(
            "moved", 503, "Moved", "Another part of the cluster has the board, and it could not be reached in time.",
            "Try again."),
        .init("too_large", 413, "Too large", "The request is larger than `limit` allows.", "Send less at once."),
        .init(
            "overloaded", 429, "Overloaded", "The node has too much to do, or too many connections, waits or streams are open.",
            "Try again after the time in Retry-After."),
        .init("internal", 500, "Internal error", "A fault of the server.", "Report it with the request_id."),
        .init("unsupported", 501, "Unsupported", "The cluster does not know this operation yet.", "Upgrade all nodes."),
        .init(
            "unavailable", 503, "Unavailable",
            "There was no leader or no majority in time. Status 503: nothing was done. Status 504: it may have been done.",
            "After 503 try again. After 504 look at the job first; a post with a uuid of your own can simply be repeated."),
        .init(
            "read_only", 507, "Read-only", "The cluster takes no posts because disks are nearly full or memory.",
            "Wait until there is space again; trying another node does not help. Claims and consumes still work."),
    ]

    static func find(_ code: String) -> ErrorCode? {
        all.first { $0.code == code }
    }
}
