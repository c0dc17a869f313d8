/// The commands that go into the log: everything that can change a board.
///
/// `Docs/Design/Commands.md` lists the places to touch for a new one.
///
/// The three commands of every job are stored in place, which saves an allocation on each node. The others are `indirect`, so
/// that a new one, however large, costs those nothing.
package enum Command: Sendable, Equatable {
    /// Opens a session. It expires when it gets no command for `ttlMilliseconds` of log time. If a session with this key exists,
    /// that one is returned.
    indirect case openSession(SessionKey, ttlMilliseconds: UInt32)
    case closeSession
    /// Posts all jobs or none.
    case post(board: String, jobs: [NewJob])
    /// `session`: owns the claim, which then has no lease.
    case claim(
        board: String, job: JobID, who: String, leaseMilliseconds: UInt32?, session: SessionKey? = nil,
        stepSupport: StepSupport = .checkpoint)
    indirect case claimNext(ClaimNext)
    /// `progress`: JSON text for the next worker of the job, and for people who look at it.
    /// `checkpoint`: JSON text that stays with the job; empty to remove it.
    indirect case extend(ClaimCredential, leaseMilliseconds: UInt32?, progress: [UInt8]? = nil, checkpoint: [UInt8]? = nil)
    indirect case abandon(ClaimCredential, delayMilliseconds: UInt64?, failure: String?)
    /// Gives back a job whose work has not begun, so that the claim does not count.
    indirect case abandonUnstarted(ClaimCredential, delayMilliseconds: UInt64?)
    case consume(ClaimCredential, result: [UInt8]?, followUps: [NewJob])
    /// Moves a job to the trash: an unclaimed one, or one that the caller has claimed.
    indirect case trash(ClaimCredential, reason: String?)
    /// Puts a job from the trash back on the board.
    indirect case restore(board: String, job: JobID)
    /// Restores a job, and then the jobs that were trashed because of it.
    indirect case revive(board: String, job: JobID)
    /// Moves a job to the trash, whether it waits or runs.
    indirect case cancel(board: String, job: JobID)
    /// Deletes a trashed or complete job.
    indirect case purge(board: String, job: JobID)
    /// Purges a job that only the nodes' disks have.
    indirect case purgeFinished(board: String, FinishedJob)
    /// Changes an unclaimed job.
    indirect case set(board: String, job: JobID, JobChanges)
    /// Takes the claim of a job away from its owner. For operators.
    indirect case release(board: String, job: JobID, reason: String, toTrash: Bool)
    /// Stops posts or claims on a board, or those of one name.
    indirect case pause(PauseRequest)
    /// Lets them go on. `name`: that of the pause; nil for the pause of the whole board.
    indirect case resume(board: String, name: String?, BoardFlow)
    /// Changes the settings of a board, which is created if it does not exist. What is nil stays as it is, or becomes the
    /// default again if `resets` is true.
    indirect case configure(board: String, BoardSettings, resets: Bool)
    /// Begins to change all jobs that match a filter.
    indirect case startBulk(BulkRequest)
    /// Ends a bulk operation; what it has changed stays changed.
    case cancelBulk(UInt64)
    /// The next part of a bulk operation, with the most jobs that it changes. Only a leader proposes it.
    case stepBulk(UInt64, changes: UInt32)
    /// Opens a session that can own claims and entities. If one with this key exists, that one is returned.
    /// `principal`: set by the node to a hash of who opens it; 0 if that is not known.
    indirect case openOwningSession(SessionKey, who: String, ttlMilliseconds: UInt32, principal: UInt64 = 0)
    /// Ends such a session and gives its claims back.
    indirect case closeOwningSession(SessionKey)
    indirect case register(NewEntity, SessionKey)
    /// Ends the owning session with this number, since it was silent for too long. Only a leader proposes it.
    case expireSession(UInt64)
    indirect case flow(board: String, FlowCommand)
    indirect case workflow(WorkflowCommand)
    /// Posts the runs of a schedule that are due. Only a leader proposes it.
    indirect case stepSchedule(ScheduleStep)
    /// Changes what the cluster keeps of its archive. Only a leader proposes it.
    indirect case planArchive(ArchivePart, ArchivePlan)
    /// Only a leader proposes it.
    indirect case stepStoredPurge(StoredPurgeStep)
    /// Leaves the results of these complete jobs to the archive. Only a leader proposes it.
    case moveResults([JobLink])
    /// Only a leader proposes it.
    case holdJobs([JobHold])
    /// Gives all claims this much more time, before a test clock jumps by as much. Only a leader proposes it.
    case prolongClaims(milliseconds: UInt64)
    /// Independent operations, applied in order. Each has its own outcome. See `Docs/Design/Exchanges.md`.
    case exchange([Command])
    /// Only in an exchange, in place of an operation that the node does not accept.
    indirect case refuse(JobboardError)
}

extension Command {
    /// The session that owns or will own what the command is about.
    ///
    /// A client writes the session's token in place of the key, and the leader replaces it by its hash. So a session can't be
    /// used by its key alone, which logs and snapshots contain.
    package var owningSession: SessionKey? {
        get {
            switch self {
            case .claim(_, _, _, _, let key, _): key
            case .claimNext(let want): want.session
            case .openOwningSession(let key, _, _, _), .closeOwningSession(let key), .register(_, let key): key
            // Its operations have their own.
            case .exchange: nil
            // No default: a command that is left out would put its token in the log.
            case .openSession, .closeSession, .post, .extend, .abandon, .consume, .trash, .restore, .revive, .cancel, .purge,
                .purgeFinished, .set, .release, .pause, .resume, .configure, .startBulk, .cancelBulk, .stepBulk, .expireSession,
                .flow, .stepSchedule, .planArchive, .stepStoredPurge, .moveResults, .holdJobs, .abandonUnstarted, .refuse,
                .workflow, .prolongClaims:
                nil
            }
        }
        set {
            guard let newValue else { return }
            switch self {
            case .claim(let board, let job, let who, let lease, _, let stepSupport):
                self = .claim(
                    board: board, job: job, who: who, leaseMilliseconds: lease, session: newValue, stepSupport: stepSupport)
            case .claimNext(var want):
                want.session = newValue
                self = .claimNext(want)
            case .openOwningSession(_, let who, let ttl, let principal):
                self = .openOwningSession(newValue, who: who, ttlMilliseconds: ttl, principal: principal)
            case .closeOwningSession: self = .closeOwningSession(newValue)
            case .register(let entity, _): self = .register(entity, newValue)
            case .openSession, .closeSession, .post, .extend, .abandon, .consume, .trash, .restore, .revive, .cancel, .purge,
                .purgeFinished, .set, .release, .pause, .resume, .configure, .startBulk, .cancelBulk, .stepBulk, .expireSession,
                .flow, .stepSchedule, .planArchive, .stepStoredPurge, .moveResults, .holdJobs, .abandonUnstarted, .exchange,
                .refuse, .workflow, .prolongClaims:
                break
            }
        }
    }
}

/// Selects the jobs to claim.
package struct ClaimNext: Sendable, Equatable {
    package var board: String
    package var who: String
    /// The maximum number of jobs; at least 1.
    package var count: UInt32
    package var leaseMilliseconds: UInt32?
    /// Only jobs with these priorities; empty for all.
    package var priorities: JobPriorities
    /// Only jobs with this name; nil for all.
    package var name: String?
    /// Instead of `name`: only jobs with one of these names, none of which is there twice. Needs format 5.
    package var names: [String] = []
    /// Owns the claims, which then have no lease.
    package var session: SessionKey?
    /// Only in an exchange: `count` includes the jobs of the claims before it, back to the last one without this flag.
    package var fillsUp = false
    package var stepSupport = StepSupport.checkpoint
    /// Only jobs of at least this rank, from 0 to 2. The leader sets it while memory is short. Needs format 5.
    package var minRank: UInt8 = 0
    /// Without a least rank: higher ranks go first. The leader sets it while memory may get short. Needs format 5.
    package var prefersRanks = false

    package init(
        board: String, who: String, count: UInt32 = 1, leaseMilliseconds: UInt32? = nil, priorities: JobPriorities = [],
        name: String? = nil, session: SessionKey? = nil
    ) {
        self.board = board
        self.who = who
        self.count = count
        self.leaseMilliseconds = leaseMilliseconds
        self.priorities = priorities
        self.name = name
        self.session = session
    }

    /// Whether it needs the board's index of names.
    package var isByName: Bool { name != nil || !names.isEmpty }

    /// The names that it asks for; nil stands for all.
    package var queues: [String?] { names.isEmpty ? [name] : names }
    package var namesBytes: Int { names.reduce(0) { $0 + $1.utf8.count } }

    /// The work of looking up each of `names` once. Text that is not ASCII is normalised first, which is slow.
    package var namesEffort: Int { names.reduce(0) { $0 + 1 + $1.utf8.count { $0 >= 0x80 } / 4 } }
}

/// Identifies a claim. The command is refused unless `who` made the job's current claim and `fence`, if given, is its fence.
package struct ClaimCredential: Sendable, Equatable {
    package var board: String
    package var job: JobID
    package var who: String
    package var fence: UInt64?

    package init(board: String, job: JobID, who: String, fence: UInt64? = nil) {
        self.board = board
        self.job = job
        self.who = who
        self.fence = fence
    }
}

/// A command with what makes retries safe: the session and request numbers, and perhaps an idempotency key.
package struct SessionCommand: Sendable, Equatable {
    /// The id of the session; 0 for `openSession`.
    package var session: UInt64
    /// The request's number in its session, counted from 1. A retry has the same number.
    package var sequence: UInt64
    /// The client has received the answers to all lower sequence numbers, so they can be forgotten.
    package var acknowledgedBelow: UInt64
    /// Recognises the request in other sessions, too. Has no meaning for commands that open or close a session.
    ///
    /// Not `IdempotencyKey?`, which would start as nil: the initializer would then copy the whole command.
    package var key: Optional<IdempotencyKey>
    package var command: Command

    package init(
        session: UInt64, sequence: UInt64, acknowledgedBelow: UInt64, key: IdempotencyKey? = nil, command: Command
    ) {
        self.session = session
        self.sequence = sequence
        self.acknowledgedBelow = acknowledgedBelow
        self.key = key
        self.command = command
    }
}
