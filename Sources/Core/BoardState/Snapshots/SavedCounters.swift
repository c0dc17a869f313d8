// The parts of a machine in a snapshot. They contain only replicated state: no slot numbers, dictionary orders or indexes.
// So machines in equal states give equal parts.

/// The counters of the whole machine.
package struct SavedCounters: Sendable, Equatable {
    /// The log time.
    package var now: JobTimestamp
    /// The position of the last event.
    package var lastPosition: UInt64
    /// The last fence that was given.
    package var lastFence: UInt64
    /// The id of the last session that was opened.
    package var lastSession: UInt64
    /// The number of jobs that were consumed on boards that no longer exist.
    package var completeElsewhere: UInt64
    /// The accounted size of the whole state, in bytes.
    package var accountedBytes: UInt64
    /// No session that numbers requests ends before this log time.
    package var sessionsEndFrom = JobTimestamp(milliseconds: 0)

    package init(
        now: JobTimestamp, lastPosition: UInt64, lastFence: UInt64, lastSession: UInt64, completeElsewhere: UInt64 = 0,
        accountedBytes: UInt64
    ) {
        self.completeElsewhere = completeElsewhere
        self.accountedBytes = accountedBytes
        self.now = now
        self.lastPosition = lastPosition
        self.lastFence = lastFence
        self.lastSession = lastSession
    }
}

/// A board. Its other counters are derived from its jobs.
package struct SavedBoard: Sendable, Equatable {
    package var name: String
    /// The number of all jobs ever consumed.
    package var complete: UInt64
    /// Whether the board has a name index.
    package var hasNames: Bool
    /// When a job of the board was last claimed.
    package var lastClaim: JobTimestamp?
    /// Nil for most boards.
    package var policy: SavedPolicy?
    /// The number of its keys that are held until a certain time.
    package var timedKeys: UInt64 = 0

    package init(name: String, complete: UInt64, hasNames: Bool, lastClaim: JobTimestamp? = nil) {
        self.name = name
        self.complete = complete
        self.hasNames = hasNames
        self.lastClaim = lastClaim
    }
}

/// What was set for a board, and how far it has come with forgetting jobs.
package struct SavedPolicy: Sendable, Equatable {
    package var pauses: [BoardPause]
    package var settings: BoardSettings
    package var hasOwnMemory: Bool
    /// The position of the event with which the board got its policy.
    package var position: UInt64
    /// In milliseconds of log time.
    package var memoryEnd: Int64?
    package var sweep: TrashSweep?
    package var groups: [GroupRule] = []

    package init(pauses: [BoardPause], settings: BoardSettings, hasOwnMemory: Bool, position: UInt64) {
        self.pauses = pauses
        self.settings = settings
        self.hasOwnMemory = hasOwnMemory
        self.position = position
    }
}

/// A key that is held until a certain time, of the board that was saved before it.
package struct SavedTimedKey: Sendable, Equatable {
    package var key: String
    package var job: JobID
    /// The posting position of the job, which may be gone.
    package var position: UInt64
    /// In milliseconds of log time.
    package var end: Int64
    /// Whether the job was purged from the trash.
    package var wasTrashed = false

    package init(key: String, job: JobID, position: UInt64, end: Int64) {
        self.key = key
        self.job = job
        self.position = position
        self.end = end
    }
}

/// A job with the machine's own data about it. Its timers are derived: one for each lease, delay and expiry.
package struct SavedJob: Sendable, Equatable {
    /// The number of the job's board in the snapshot, from 0. `job.board` is ignored.
    package var board: UInt32
    package var job: Job
    /// The hash of the posted content.
    package var content: UInt64
    /// Whether the job can be claimed now. An unclaimed job that is not ready waits for its `notBefore`, even if that time has
    /// passed: it becomes ready at the start of the next block.
    package var isReady: Bool
    /// Whether the expiry timer is still armed.
    package var expiryArmed: Bool
    /// Whether the job is on the board without its key.
    package var hasLostKey: Bool
    /// The position of the job's last event.
    package var lastEvent: UInt64
    /// Whether the job is held for want of its details.
    package var lacksDetails = false

    package init(
        board: UInt32, job: Job, content: UInt64, isReady: Bool, expiryArmed: Bool, hasLostKey: Bool = false, lastEvent: UInt64
    ) {
        self.board = board
        self.job = job
        self.content = content
        self.isReady = isReady
        self.expiryArmed = expiryArmed
        self.hasLostKey = hasLostKey
        self.lastEvent = lastEvent
    }
}

/// A session without the outcomes that it keeps.
package struct SavedSession: Sendable, Equatable {
    package var id: UInt64
    package var key: SessionKey
    package var ttlMilliseconds: UInt32
    package var lastUsed: JobTimestamp
    /// Outcomes with lower sequence numbers are forgotten.
    package var floor: UInt64
    /// Whether silence ends the session after its whole time to live, and not after a minute.
    package var hasFullLife: Bool

    package init(
        id: UInt64, key: SessionKey, ttlMilliseconds: UInt32, lastUsed: JobTimestamp, floor: UInt64, hasFullLife: Bool
    ) {
        self.key = key
        self.hasFullLife = hasFullLife
        self.id = id
        self.ttlMilliseconds = ttlMilliseconds
        self.lastUsed = lastUsed
        self.floor = floor
    }
}

/// A session that owns claims, without its claims and entities.
package struct SavedOwningSession: Sendable, Equatable {
    package var number: UInt64
    package var key: SessionKey
    package var who: String
    package var ttlMilliseconds: UInt32
    package var openedOn: JobTimestamp
    /// A hash of who opened it; 0 if that is not known.
    package var principal: UInt64

    package init(
        number: UInt64, key: SessionKey, who: String, ttlMilliseconds: UInt32, openedOn: JobTimestamp, principal: UInt64 = 0
    ) {
        self.number = number
        self.key = key
        self.who = who
        self.ttlMilliseconds = ttlMilliseconds
        self.openedOn = openedOn
        self.principal = principal
    }
}

/// An entity of the session before it.
package struct SavedEntity: Sendable, Equatable {
    package var content: NewEntity
    package var registeredOn: JobTimestamp

    package init(content: NewEntity, registeredOn: JobTimestamp) {
        self.content = content
        self.registeredOn = registeredOn
    }
}

/// An outcome that a session keeps.
package struct SavedOutcome: Sendable, Equatable {
    package var sequence: UInt64
    package var outcome: RetainedOutcome

    package init(sequence: UInt64, outcome: RetainedOutcome) {
        self.sequence = sequence
        self.outcome = outcome
    }
}

/// An idempotency key that was used, with the outcome of its request.
package struct SavedKey: Sendable, Equatable {
    package var name: IdempotencyKey.Name
    package var content: ContentDigest
    package var applied: JobTimestamp
    package var outcome: RetainedOutcome
    /// A hash of the name of the board on whose share the key counts; 0 before format 3.
    package var board: UInt32 = 0
    /// See `IdempotencyKey.isAutomatic`.
    package var isAutomatic = false

    package init(name: IdempotencyKey.Name, content: ContentDigest, applied: JobTimestamp, outcome: RetainedOutcome) {
        self.name = name
        self.content = content
        self.applied = applied
        self.outcome = outcome
    }
}
