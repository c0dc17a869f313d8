/// Why a job is not running, or what became of it.
public struct JobExplanation: Sendable, Equatable {
    /// All reasons that hold, those that must end first at the beginning.
    public var reasons: [WaitReason]
    /// How many claimable jobs of the board are claimed before this one; nil if the job is claimed or has left the board.
    public var ahead: Int?
    /// Whether `ahead` is exact. If not, there are at least as many.
    public var isAheadExact: Bool
    /// The number of claims that wait at the leader and would get the job if it could be claimed and were the only one.
    public var waitingClaims: Int
    /// When a job of the board was last claimed; nil if none was.
    public var lastClaim: JobTimestamp?
    /// What to know before restoring the job with its steps.
    public var restoreWarnings: [String] = []
    /// What to know before purging it.
    public var purgeWarnings: [String] = []

    package init(
        reasons: [WaitReason], ahead: Int? = nil, isAheadExact: Bool = true, waitingClaims: Int = 0,
        lastClaim: JobTimestamp? = nil
    ) {
        self.reasons = reasons
        self.ahead = ahead
        self.isAheadExact = isAheadExact
        self.waitingClaims = waitingClaims
        self.lastClaim = lastClaim
    }

    /// In one word, what the reasons mean.
    @nonexhaustive public enum Verdict: String, Sendable, CaseIterable {
        /// The next claim can get the job.
        case ready
        /// The job can't be claimed yet.
        case waiting
        /// A worker has the job.
        case claimed
        /// The job has left the board.
        case ended
    }

    /// In one word, what the reasons mean.
    public var verdict: Verdict {
        let kinds = reasons.map(\.kind)
        if kinds.contains(.claimed) { return .claimed }
        if kinds.contains(.complete) || kinds.contains(.trashed) { return .ended }
        let harmless: [WaitReason.Kind] = [.noClaimWaits, .pinnedResults, .descendantFailing, .descendantUnclaimed]
        return kinds.allSatisfy(harmless.contains) ? .ready : .waiting
    }
}

/// What a claim of the next job would get now, and if nothing, why.
public struct ClaimExplanation: Sendable, Equatable {
    /// The job that the claim would get; nil if there is none.
    public var job: Job?
    /// If there is no job: all reasons that hold, the closest one first.
    public var reasons: [WaitReason]
    /// Whether all jobs were looked at. If not, there may be one of the wanted name behind those that were.
    public var isComplete: Bool
    /// The number of claims that wait for a job of this board.
    public var waitingClaims: Int
    /// When a job of the board was last claimed; nil if none was.
    public var lastClaim: JobTimestamp?

    package init(
        job: Job? = nil, reasons: [WaitReason] = [], isComplete: Bool = true, waitingClaims: Int = 0,
        lastClaim: JobTimestamp? = nil
    ) {
        self.job = job
        self.reasons = reasons
        self.isComplete = isComplete
        self.waitingClaims = waitingClaims
        self.lastClaim = lastClaim
    }
}

/// A reason why a job is not running, or why a claim gets none. Only the fields that belong to its kind are set.
public struct WaitReason: Sendable, Equatable {
    /// A kind of reason. New kinds may be added.
    public struct Kind: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
        /// The reason's name in the CLI, in JSON and on the wire.
        public let rawValue: String

        /// Creates a kind from its name.
        public init(rawValue: String) {
            self.rawValue = rawValue
        }

        /// The reason's name.
        public var description: String { rawValue }
    }

    /// What holds.
    public var kind: Kind
    /// When it ends, if that is known.
    public var until: JobTimestamp?
    /// For `backoff`: how often the job has failed or lost its claim.
    public var failures: Int?
    /// For `claimed`: who has the job.
    public var owner: String?
    /// For `claimed`: the fence of the claim.
    public var fence: UInt64?
    /// For `claimed`: the number of the session that owns the claim, if one does. Then there is no lease.
    public var session: UInt64?
    /// For `trashed` and `paused`: why. For the reasons about a group, and for `after` a group: its name.
    public var text: String?
    /// For a claim: how many jobs of the board this concerns. For `group_limit` and `after`: how many jobs the group has.
    public var jobs: Int?
    /// Up to 64 jobs to wait for: those that run for `group_limit`, the oldest for `group_order`, the missing ones for `after`.
    public var waitsFor: [JobID] = []
    /// For `sleep`, `signal` and `children`: when the job was suspended.
    public var since: JobTimestamp?
    /// For a descendant: the board of the job in `waitsFor`. For `cycle`: another board that it passes through, if any.
    public var board: String?
    /// For a descendant: its name. For `step_backoff`: the step's. For `group_paused`: the group's.
    public var name: String?

    /// Creates a reason.
    public init(
        _ kind: Kind, until: JobTimestamp? = nil, failures: Int? = nil, owner: String? = nil, fence: UInt64? = nil,
        session: UInt64? = nil, text: String? = nil, jobs: Int? = nil
    ) {
        self.kind = kind
        self.until = until
        self.failures = failures
        self.owner = owner
        self.fence = fence
        self.session = session
        self.text = text
        self.jobs = jobs
    }
}

extension WaitReason.Kind {
    /// Posted or given back with a delay.
    public static let delayed = Self(rawValue: "delayed")
    /// The pause after a failure or a lost claim.
    public static let backoff = Self(rawValue: "backoff")
    /// Claims are stopped on the board, or for jobs of this name. For a claim of any job, it may concern some names only.
    public static let paused = Self(rawValue: "paused")
    /// The job's group has as many claimed jobs as it may; for a claim, groups hold ready jobs back for any reason.
    public static let groupLimit = Self(rawValue: "group_limit")
    /// The job's group has used up its rate.
    public static let groupRate = Self(rawValue: "group_rate")
    /// The job's group is `fifo`, and has an older unclaimed job.
    public static let groupOrder = Self(rawValue: "group_order")
    /// The job's group `name` is paused; `text` says why.
    public static let groupPaused = Self(rawValue: "group_paused")
    /// The groups that match the pattern `text` together have as many claimed jobs as they may.
    public static let sharedLimit = Self(rawValue: "shared_limit")
    /// The groups that match the pattern `text` have used up the rate that they share.
    public static let sharedRate = Self(rawValue: "shared_rate")
    /// The jobs in `waitsFor` had this job's key, and their runs or compensations have not ended.
    public static let olderVersion = Self(rawValue: "older_version")
    /// The job waits for other jobs, or for a group to be empty.
    public static let after = Self(rawValue: "after")
    /// The job is suspended until the step `text` ends.
    public static let sleep = Self(rawValue: "sleep")
    /// The job is suspended until it gets the signal `text`, or until the wait times out.
    public static let signal = Self(rawValue: "signal")
    /// The job is suspended until children end; `text` is the step of the first one.
    public static let children = Self(rawValue: "children")
    /// A job that this one waits for, directly or not, has failed since its last new step. `text` is the failure, `until` its
    /// next try, and `jobs` the number of such jobs that were found.
    public static let descendantFailing = Self(rawValue: "descendant_failing")
    /// A job that this one waits for is ready on `board`, but no worker waits for it there, or its claims are paused.
    public static let descendantUnclaimed = Self(rawValue: "descendant_unclaimed")
    /// The job has requests or posted signals in its inbox; `name` is that of the first.
    public static let unreadSignals = Self(rawValue: "unread_signals")
    /// The job has taken requests and not answered them; `name` is the step of the first.
    public static let unansweredRequests = Self(rawValue: "unanswered_requests")
    /// The job in `waitsFor` has taken over the posted signals that this one had not read.
    public static let successor = Self(rawValue: "successor")
    /// The jobs in `waitsFor` wait for each other, and this one is among them or waits for them.
    public static let cycle = Self(rawValue: "cycle")
    /// The job waits for a cancelled run to report its end, but no longer than `until`.
    public static let cancelledRun = Self(rawValue: "cancelled_run")
    /// Memory is short, so the workflows that have begun go on before others start.
    public static let memory = Self(rawValue: "memory")
    /// For a claim: jobs of the board are suspended.
    public static let suspended = Self(rawValue: "suspended")
    /// A worker has skipped the job, since it can't see the job's steps.
    public static let needsNewerWorker = Self(rawValue: "needs_newer_worker")
    /// A worker couldn't go on with the job. `text` says why, and `until` is when it is offered again.
    public static let held = Self(rawValue: "held")
    /// The step `name` has failed `failures` times, last with the error `text`. Its next attempt is due at `until`.
    public static let stepBackoff = Self(rawValue: "step_backoff")
    /// No reachable node has the job's details. It is held until a copy returns.
    public static let detailsLost = Self(rawValue: "details_lost")
    /// Memory is full of the pinned results of a board, so further results there are refused. `text` says what helps, and
    /// `waitsFor` has the job that pins the most. The job can still be claimed.
    public static let pinnedResults = Self(rawValue: "pinned_results")
    /// A worker has the job; for a claim, workers have the jobs of the board.
    public static let claimed = Self(rawValue: "claimed")
    /// The job was consumed.
    public static let complete = Self(rawValue: "complete")
    /// The job is in the trash.
    public static let trashed = Self(rawValue: "trashed")
    /// No claim that would get the job waits at the leader. Workers that ask again and again instead of waiting are not seen.
    public static let noClaimWaits = Self(rawValue: "no_claim_waits")
    /// For a claim: there are claimable jobs, but of another name or priority.
    public static let otherJobs = Self(rawValue: "other_jobs")
    /// For a claim: the board has no jobs.
    public static let noJobs = Self(rawValue: "no_jobs")
}
