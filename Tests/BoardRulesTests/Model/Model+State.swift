import BoardRules

extension Model {
    final class Board {
        let name: String
        /// The unclaimed, claimed and trashed jobs, in posting order.
        var items: [Item] = []
        /// The complete jobs that are remembered, in the order in which they were consumed.
        var complete: [Item] = []
        /// How many complete jobs were purged or forgotten.
        var forgotten = 0
        var timedKeys: [(item: Item, end: Int64)] = []
        var pauses: [Pause] = []
        var settings = BoardSettings()
        /// Whether it forgets complete jobs by limits of its own.
        var hasOwnMemory = false
        var hasNameIndex = false
        /// When it next looks for old trash.
        var nextSweep: Int64?
        /// By pattern.
        var policies: [String: GroupPolicy] = [:]
        var sharedLimits: [String: SharedLimit] = [:]
        var groups: [Group] = []
        var turns = Turns()
        var schedules: [String: Timetable] = [:]
        /// By group.
        var series: [String: Series] = [:]

        init(name: String) { self.name = name }

        var exists: Bool {
            !(items.isEmpty && complete.isEmpty && timedKeys.isEmpty && pauses.isEmpty && policies.isEmpty)
                || !schedules.isEmpty || settings != BoardSettings() || !sharedLimits.isEmpty
                || groups.contains(where: \.isPaused)
        }

        func item(_ id: JobID) -> Item? { items.first { $0.id == id } ?? complete.first { $0.id == id } }

        func count(_ state: JobState) -> Int {
            state == .complete ? complete.count + forgotten : items.count { $0.state == state }
        }
    }

    struct Claim {
        var owner: String
        var fence: UInt64
        /// A claim has either a lease or the number of the session that owns it.
        var leaseUntil: Int64?
        var session: UInt64?
        var runUntil: Int64?
        var seesRaces = false
        var knowsAttempts = false
        var isLast = false
        var changedAt: Int64 = 0
        /// Nil if it was made before format 6.
        var startedAt: Int64?
    }

    /// A job.
    final class Item {
        let new: NewJob
        let id: JobID
        let name: String
        var group: String?
        var isGroupInherited = false
        /// It was posted in format 7.
        var passesOn = false
        var isSuperseded = false
        /// The superseded jobs that it may have to wait for, and the end of the delay that only stands for them.
        var olderVersions: [Item] = []
        var nextCheck: Int64?
        unowned let board: Board
        let postedAt: Int64
        var position: UInt64 = 0
        /// The name of the schedule that posted it.
        var schedule: String?
        /// The position at which it lines up after a failure, if that is not its own.
        var turn: UInt64?
        /// Its delay is no backoff.
        var keepsTurn = false
        var lastEvent: UInt64 = 0
        var state = JobState.unclaimed
        var claim: Claim?
        var delayedUntil: Int64?
        var expiresAt: Int64?
        /// What it still waits for.
        var dependencies: [Dependency] = []
        /// The jobs that its `after` names.
        var after: [Item] = []
        /// Nil if it was posted before format 3.
        var parents: Parents?
        /// It came to the trash because a dependency did, and may come back with it.
        var followsDependency = false
        /// It was cancelled when it was in the trash already.
        var isCancelled = false
        /// It is complete, and remembered only for the jobs that were posted after it.
        var isPinned = false
        var checkpoint: [UInt8]?
        var claims = 0
        var failures = 0
        var lostClaims = 0
        var lastFailure: String?
        var progress, lastProgress: [UInt8]?
        // What can be changed after the post.
        var priority: JobPriority
        var details: [UInt8]
        var maxFailures: Int?
        var isMaxFailuresDefault: Bool
        var tags: [String]
        var traceparent: String?
        /// The job was claimed, and held its key only until then.
        var hasLostKey = false
        /// When the job came to the trash, or was consumed.
        var endedAt: Int64 = 0
        /// The claim under which it was consumed, and what was asked to be posted with that.
        var consume: (claim: Claim, followUps: [NewJob])?
        /// The state that answers give it once it is purged or forgotten.
        var goneAs: JobState?
        var run = Run()

        init(_ new: NewJob, on board: Board, at now: Int64) {
            self.new = new
            self.board = board
            postedAt = now
            id = new.id
            name = new.name
            group = new.group
            priority = new.priority
            details = new.details
            maxFailures = new.maxFailures
            isMaxFailuresDefault = new.isMaxFailuresDefault
            tags = new.tags
            traceparent = new.traceparent
            run.hook = new.onTrash
        }

        var ownGroup: String? { isGroupInherited ? nil : group }
        var isOnBoard: Bool { state == .unclaimed || state == .claimed }
        /// Only a pause or its group can hold it back.
        var isReady: Bool {
            state == .unclaimed && delayedUntil == nil && dependencies.isEmpty && run.wait == nil && !run.isSetAside
        }
    }
}
