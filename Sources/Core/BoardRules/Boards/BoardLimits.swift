/// The limits of boards and sessions. They affect the result of commands, so they must be equal on all nodes of a cluster.
package struct BoardLimits: Sendable, Equatable {
    /// The maximum length of a job name, book name, key or `who`, in bytes.
    package var nameBytes = 255
    package var boardNameBytes = 128
    /// The maximum length of `details` or `result`, in bytes.
    package var jsonBytes = 1 << 20
    /// The maximum length of `details` or `result` before format 4.
    package var oldJSONBytes: Int { min(jsonBytes, 256 << 10) }
    /// From format 6 on, details of at least this length are *large*: the state has only a reference to them.
    package var largeDetailsBytes = 1024
    /// The maximum length of a failure's text, in bytes.
    package var failureBytes = 16 << 10
    /// The maximum number of tags of a job, and their length in bytes.
    package var tags = 8
    package var tagBytes = 64
    /// The maximum length of the JSON text that tells a job's progress, in bytes.
    package var progressBytes = 1024
    package var checkpointBytes = 64 << 10
    /// The maximum number and total size of a job's steps and signals.
    package var steps = 10_000
    package var stepBytes = 3 << 20
    /// The maximum number of steps that one request records or waits for, and of a job's pending sleeps and waits.
    package var stepsAtOnce = 1000
    /// The maximum length of a signal's value, and the maximum number and total size of the signals in a job's inbox.
    package var signalBytes = 64 << 10
    package var inboxSignals = 1000
    package var inboxBytes = 1 << 20
    /// The id of a request to a job.
    package var requestBytes = 128
    /// The closed requests of all boards, with their answers.
    package var answersBytes = 64 << 20
    /// The output of all boards, of one job, and one value.
    package var outputBytes = 128 << 20
    package var jobOutputBytes = 4 << 20
    package var outputValueBytes = 64 << 10
    /// What one job may emit, after a burst of `jobOutputBytes`.
    package var outputBytesPerSecond = 2 << 20
    /// The pairs of topic and step for which a job has values that are not final.
    package var outputDrafts = 2048
    package var outputCountsBytes = 16 << 10
    /// One batch of output.
    package var emitValues = 4096
    package var emitBytes = 256 << 10
    /// A child's result up to this length is copied into its callers' steps.
    package var copiedResultBytes = 16 << 10
    /// A job that this many steps wait for can't be called.
    package var callers = 256
    /// The maximum length of the details of an `on_trash` job, so that a job with all its parts fits into a frame.
    package var hookBytes = 256 << 10
    /// The maximum size of an `on_trash` job's steps and signals together with those that it keeps of its parent.
    package var undoBytes: Int { stepBytes + stepBytes / 3 }
    /// How long an `on_trash` job waits for a cancelled run to end, and how long that run may record steps.
    package var windUpMilliseconds: Int64 = 60_000
    /// The maximum number of jobs in one post, or of follow-ups in one consume.
    package var postJobs = 4096
    /// The maximum total length of the texts and details of all jobs in a post, in bytes.
    package var postBytes = 4 << 20
    package var claimCount: UInt32 = 1024
    package var leaseMilliseconds: ClosedRange<UInt32> = 100...604_800_000
    package var defaultLeaseMilliseconds: UInt32 = 30_000
    /// The maximum delay or time to expiry: a hundred years.
    package var delayMilliseconds: UInt64 = 3_155_760_000_000
    package var sessionTTLMilliseconds: ClosedRange<UInt32> = 1000...3_600_000
    /// The maximum number of outcomes that a session keeps for requests that its client has not acknowledged.
    package var sessionWindow = 4096
    /// The maximum accounted size of these outcomes for each session. The outcomes of three posts of `postJobs` jobs fit.
    package var sessionBytes = 512 << 10
    /// The maximum accounted size of these outcomes in all sessions. Must be at least `sessions` KiB, see `RetentionOrder`.
    package var retainedBytes = 64 << 20
    package var sessions = 65_536
    /// The range of how long a session that owns claims may be silent.
    package var owningTTLMilliseconds: ClosedRange<UInt32> = 1000...86_400_000
    /// The maximum number of sessions that own claims, of claims that one of them owns, and of its entities.
    package var owningSessions = 16_384
    package var sessionClaims = 1000
    package var sessionEntities = 16
    /// The maximum number of entities, and the length of all their texts.
    package var entities = 16_384
    package var entityBytes = 16 << 20
    /// The maximum length of an entity's details, in bytes.
    package var entityDetails = 4 << 10
    /// The maximum number and total accounted size of the idempotency keys that are kept.
    package var idempotencyKeys = 1_000_000
    package var idempotencyBytes = 128 << 20
    /// How long an idempotency key is kept: at least and at most.
    package var idempotencyMilliseconds: ClosedRange<Int64> = 900_000...86_400_000
    /// The maximum number and total size of complete jobs that are remembered.
    package var completedJobs = 16_384
    package var completedBytes = 64 << 20
    /// The number and total size of further complete jobs that one board keeps for its dependants before it refuses posts.
    package var pinnedJobs = 1 << 20
    package var pinnedBytes = 1 << 30
    /// The maximum number of groups without jobs for which one board keeps the count of their parts.
    package var idleBatches = 16_384
    /// The maximum number of purged jobs that one board remembers, so that no node serves them from its disk. The cluster has
    /// room for four times as many.
    package var tombstones = 8192
    /// Purges that the cluster lists until every member has erased them.
    package var listedPurges = 1 << 16
    /// The most results that one command moves from memory to the archive.
    package static let movedResults = 1024
    /// The most jobs that one command holds or releases.
    package static let holds = 1024
    /// If a change of a policy concerns at most this many groups, it takes effect at once. Otherwise they follow in turn.
    package var groupsAtOnce = 2000
    /// The maximum number of timers that fire at the start of a block; the others fire in the next blocks.
    package var timersPerBlock = 4096
    package var jobs = 1 << 30
    package var boards = 65_536
    /// The maximum number of boards with pauses or settings, which stay when they have no jobs.
    package var boardsWithPolicy = 4096
    /// The maximum number of names that are paused on one board.
    package var pausedNames = 64
    /// The maximum number of names in one claim, and their total size.
    package var claimNames = 1024
    package var claimNamesBytes = 32 << 10
    /// Each job of such a claim costs a look at every name, so it takes fewer jobs than would need more looks than this.
    package var claimNameLookups = 16384
    /// The maximum length of the name of a group, in bytes.
    package var groupBytes = 128
    /// The number of groups that all boards share; see `BoardMachine.hasShare`.
    package var groups = 1 << 18
    /// The maximum number of group policies on one board.
    package var groupRules = 16_384
    /// The same before format 7, and the most that a page of groups lists.
    package var listedGroupRules: Int { min(groupRules, 64) }
    /// The maximum number of shared limits on one board. A claim looks at each.
    package var sharedGroupLimits = 64
    package var schedules = 10_000
    /// The maximum number of jobs that one job waits for.
    package var dependencies = 64
    /// The maximum number of dependants that one block visits; the others follow in the next blocks.
    package var dependantsPerBlock = 1000
    /// The maximum number of keys that are held until a certain time.
    package var timedKeys = 1 << 20
    /// The maximum length of the reason of a pause, in bytes.
    package var reasonBytes = 1024
    /// The maximum number and total size of complete jobs that boards with a memory of their own may ask for together.
    package var ownCompletedJobs = 1 << 20
    package var ownCompletedBytes = 1 << 30
    /// The size that such a board remembers unless it says otherwise. At least 1 KiB for each job.
    package var ownBytes = 16 << 20
    /// The maximum number of complete or trashed jobs that time or a smaller setting removes from one board at once; the others
    /// follow in the next blocks.
    package var forgottenAtOnce = 1000
    /// If a board has at most this many jobs, the first claim by name builds its whole name index at once.
    package var namesAtOnce = 2000
    package var pageJobs: UInt32 = 10_000
    /// The maximum number of boards in one page.
    package var pageBoards: UInt32 = 1000
    /// The maximum number of sessions, and of entities, in one page.
    package var pageSessions: UInt32 = 1000
    /// A page of a listing ends when its jobs reach this many bytes, since the node answers nothing else while it builds a page.
    package var pageBytes = 1 << 20
    /// A claim of several jobs ends when its answer reaches this many bytes.
    package var claimBytes = 4 << 20
    /// It also ends before a job that would take it beyond this size. No job of format 3 does.
    package var maxClaimBytes: Int { claimBytes + 512 << 10 }
    /// The maximum number of operations in an exchange.
    package var exchangeOperations = 2048
    /// An exchange refuses its remaining operations once its answer, or the part that a session keeps, has this many bytes.
    package var exchangeBytes = 1 << 20
    package var exchangeKeptBytes = 256 << 10
    /// The maximum size of all jobs in an answer (`Job.answerBytes`), so that it fits into a frame. New jobs in one post, and
    /// jobs that are claimed or listed together, always take less.
    package var answerBytes = Self.frameBytes - 64
    /// The number of records examined for one page. So a page may be short or even empty and still have a cursor.
    package var pageScan = 2000
    /// The maximum length of a filter's text, in bytes, and the maximum number of its conditions.
    package var filterBytes = 2048
    package var filterTerms = 16
    /// The maximum number of bulk operations that run, and of those that are remembered after they have ended.
    package var bulkOperations = 16
    package var endedBulkOperations = 64
    /// The maximum number of jobs that one step of a bulk operation changes. It also looks at no more than `pageScan` records.
    package var bulkChanges = 1000
    /// The range of how many jobs a bulk operation may change in a second.
    package var bulkRate: ClosedRange<UInt32> = 1...1_000_000

    /// The maximum size of a frame between a client and a node. Requests whose answer would not fit must be refused before they
    /// are applied: otherwise the client would retry and fail again in the same way.
    package static let frameBytes = 6 << 20

    /// The highest `max_bytes` of a board.
    package static let maxBoardBytes = 1 << 50

    package init() {}

    /// The last millisecond of the year 9999, the latest time that RFC 3339 can express.
    package static let lastMoment = JobTimestamp(milliseconds: 253_402_300_799_999)
}

extension BoardLimits {
    /// For a test double, which keeps all details in its state.
    package static var withoutFiles: BoardLimits {
        var limits = BoardLimits()
        limits.largeDetailsBytes = .max
        return limits
    }
}
