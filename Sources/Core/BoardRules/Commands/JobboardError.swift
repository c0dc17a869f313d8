/// Why an operation failed, with a code that programs can act on.
///
/// Every function of the library throws only this type, also when its task was cancelled (`cancelled`).
public struct JobboardError: Error, Sendable {
    /// A machine-readable error code. New codes may be added, so a switch needs a default case.
    public struct Code: RawRepresentable, Hashable, Sendable {
        /// The code's name in the CLI, in JSON and in messages, such as `not_found`.
        public let rawValue: String

        /// Creates a code from its name.
        public init(rawValue: String) {
            self.rawValue = rawValue
        }

        /// There is no such job or board.
        public static let notFound = Code(rawValue: "not_found")
        /// The job can't be claimed now; the message says why.
        public static let unclaimable = Code(rawValue: "unclaimable")
        /// The same uuid was posted before with other content.
        public static let duplicate = Code(rawValue: "duplicate")
        /// The request is invalid; the message says why.
        public static let invalidArgument = Code(rawValue: "invalid_argument")
        /// The request is larger than the limits allow.
        public static let tooLarge = Code(rawValue: "too_large")
        /// The node or cluster has reached a limit, or has too many requests; try again later.
        public static let overloaded = Code(rawValue: "overloaded")
        /// The idempotency key was used for another request.
        public static let idempotencyKeyReused = Code(rawValue: "idempotency_key_reused")
        /// The job is not claimed.
        public static let notClaimed = Code(rawValue: "not_claimed")
        /// Another worker has claimed the job.
        public static let notOwner = Code(rawValue: "not_owner")
        /// The job was claimed again after the claim with this fence.
        public static let staleFence = Code(rawValue: "stale_fence")
        /// The job is not in the trash, and must be for this.
        public static let notTrashed = Code(rawValue: "not_trashed")
        /// The board takes no posts until it is resumed.
        public static let paused = Code(rawValue: "paused")
        /// The board or the job's group has as many jobs as its `maxJobs` or `maxBytes` allows.
        public static let quotaExceeded = Code(rawValue: "quota_exceeded")
        /// The session has expired or was closed, and its claims were given back.
        public static let sessionExpired = Code(rawValue: "session_expired")
        /// The cluster had no leader or no quorum in time.
        public static let unavailable = Code(rawValue: "unavailable")
        /// The cluster accepts no posts, because disks or memory are nearly full.
        public static let readOnly = Code(rawValue: "read_only")
        /// The requested position was compacted: its events are no longer available.
        public static let compacted = Code(rawValue: "compacted")
        /// The caller did not authenticate.
        public static let unauthorized = Code(rawValue: "unauthorized")
        /// The caller lacks permission.
        public static let forbidden = Code(rawValue: "forbidden")
        /// The client or node was shut down.
        public static let closed = Code(rawValue: "closed")
        /// The client or node does not know this operation.
        public static let unsupported = Code(rawValue: "unsupported")
        /// The task that made the call was cancelled.
        public static let cancelled = Code(rawValue: "cancelled")
        /// Another part of the cluster has the board, and it could not be reached in time.
        public static let moved = Code(rawValue: "moved")
        /// Internal error; please report it.
        public static let `internal` = Code(rawValue: "internal")
    }

    /// Why a job can't be claimed although no worker has claimed it, or which session is gone. New reasons may be added.
    public struct Reason: RawRepresentable, Hashable, Sendable {
        /// The reason's name in the CLI, in JSON and in messages, such as `delayed`.
        public let rawValue: String

        /// Creates a reason from its name.
        public init(rawValue: String) {
            self.rawValue = rawValue
        }

        /// The job waits for its `notBefore`.
        public static let delayed = Reason(rawValue: "delayed")
        /// The job is in the trash.
        public static let trashed = Reason(rawValue: "trashed")
        /// The job was consumed.
        public static let complete = Reason(rawValue: "complete")
        /// The board, or the jobs of this name, are paused.
        public static let paused = Reason(rawValue: "paused")
        /// The policy of the job's group holds it back.
        public static let limited = Reason(rawValue: "limited")
        /// The job waits for other jobs.
        public static let after = Reason(rawValue: "after")
        /// The job waits for a time, a signal or its children.
        public static let suspended = Reason(rawValue: "suspended")
        /// The job has steps that the worker could not see.
        public static let needsNewerWorker = Reason(rawValue: "needs_newer_worker")
        /// A job can't call children, continue or drop steps until the `on_trash` job of an earlier child has ended.
        public static let compensating = Reason(rawValue: "compensating")
        /// No reachable node has the job's details.
        public static let detailsLost = Reason(rawValue: "details_lost")
        /// For `session_expired`: the session that owns claims, or was to own one, is gone.
        public static let owningSession = Reason(rawValue: "owning_session")
        /// For `not_found`: the job is known to have existed, and the message names the setting that has removed it.
        public static let forgotten = Reason(rawValue: "forgotten")
        /// For `unavailable`: no node that can be reached has the part of the archive that the request needs.
        public static let archive = Reason(rawValue: "archive")
        /// For `overloaded`: the operations before this one have filled the answer to an exchange.
        package static let exchangeFull = Reason(rawValue: "exchange_full")
        /// For `not_found`: the node lacks some of the finished jobs that other nodes may have on disk. The client asks those.
        package static let askOthers = Reason(rawValue: "ask_others")
        /// Like `askOthers`, but for a parent that is known to have existed.
        package static let askOthersForParent = Reason(rawValue: "ask_others_for_parent")
    }

    /// Whether the request was applied.
    @nonexhaustive public enum Outcome: UInt8, Sendable {
        /// The request was not applied and never will be.
        case notApplied = 0
        /// The request was applied.
        case applied = 1
        /// Unknown: it may have been applied. A retry that the cluster recognises returns the actual result.
        case unknown = 2

        /// The outcome's name in the CLI, in JSON and in messages.
        public var name: String {
            switch self {
            case .notApplied: "not_applied"
            case .applied: "applied"
            case .unknown: "unknown"
            }
        }
    }

    /// The machine-readable code.
    public var code: Code
    /// A one-line description.
    public var message: String
    /// Whether the request was applied.
    public var outcome: Outcome
    /// The job's current owner, if that is the reason.
    public var owner: String?
    /// The fence of the job's current claim, if that is the reason.
    public var fence: UInt64?
    /// When the lease of the job's current claim ends, if that is the reason.
    public var leaseUntil: JobTimestamp?
    /// Why the job can't be claimed, if no worker has claimed it; or which session is gone.
    public var reason: Reason?
    /// For `compacted`: the position of the oldest event that is still available.
    public var oldest: UInt64?
    /// The local cause, such as an `EncodingError`; nil for errors that the cluster returned.
    public var underlying: (any Error)?
    /// For a call that timed out: why its last attempt failed. It is neither sent nor stored.
    package var cause: Cause?
    /// What a session stores in place of the texts; nil for the refusals of formats 1 and 2.
    package var stored: StoredRefusal?

    /// Creates an error with a code and a one-line description.
    public init(
        _ code: Code, _ message: String, outcome: Outcome = .notApplied, owner: String? = nil, fence: UInt64? = nil,
        leaseUntil: JobTimestamp? = nil, reason: Reason? = nil, oldest: UInt64? = nil, underlying: (any Error)? = nil
    ) {
        self.code = code
        self.message = message
        self.outcome = outcome
        self.owner = owner
        self.fence = fence
        self.leaseUntil = leaseUntil
        self.reason = reason
        self.oldest = oldest
        self.underlying = underlying
    }

    /// Whether the same call may succeed later without any other change: the cluster was unreachable, overloaded or out of disk
    /// space. If `outcome` is `unknown`, the call may have been applied. It is then safe to repeat a post with the same job id,
    /// and a consume, extend or abandon with the fence of the claim.
    public var isRetriable: Bool {
        switch code {
        case .unavailable, .overloaded, .sessionExpired, .readOnly, .moved: true
        default: false
        }
    }
}

extension JobboardError {
    /// Whether the session that numbers a client's requests is gone. The client then opens another and asks again. Such an error
    /// is not for its callers, while they are told if a session that owns claims is gone.
    package var isOfRequestSession: Bool { code == .sessionExpired && reason != .owningSession }

    /// The length of its texts.
    package var textBytes: Int {
        if let stored { return stored.values.reduce(16) { $0 + $1.utf8.count } }
        return code.rawValue.utf8.count + message.utf8.count + (owner?.utf8.count ?? 0) + (reason?.rawValue.utf8.count ?? 0)
    }
}

extension JobboardError: Equatable {
    /// Compares all public properties but `underlying`, which is not comparable.
    public static func == (left: JobboardError, right: JobboardError) -> Bool {
        left.code == right.code && left.message == right.message && left.outcome == right.outcome && left.owner == right.owner
            && left.fence == right.fence && left.leaseUntil == right.leaseUntil && left.reason == right.reason
            && left.oldest == right.oldest
    }
}

extension JobboardError: CustomStringConvertible {
    /// The code and the message.
    public var description: String { "\(code.rawValue): \(message)" }
}
