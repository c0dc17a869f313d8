import Primitives

/// A job on the board, in the trash, or complete and remembered, with the machine's own data about it.
///
/// It takes 104 bytes, since a board can hold millions, and is cheap to copy: its only reference, `rare`, is nil for most jobs.
/// `JobSlots` has its texts and details, and makes a `Job` when an answer needs one.
struct JobRecord: Sendable {
    private struct Marks: OptionSet {
        let rawValue: UInt16
        static var isReady: Marks { Marks(rawValue: 1) }
        static var expiryArmed: Marks { Marks(rawValue: 2) }
        static var keyIsFree: Marks { Marks(rawValue: 4) }
        static var isOwnedBySession: Marks { Marks(rawValue: 8) }
        static var ownerSeesRaces: Marks { Marks(rawValue: 16) }
        static var hasLargeDetails: Marks { Marks(rawValue: 32) }
        static var lacksDetails: Marks { Marks(rawValue: 64) }
        static var ownerKnowsAttempts: Marks { Marks(rawValue: 128) }
        static var hasClaimStart: Marks { Marks(rawValue: 256) }

        subscript(mark: Marks) -> Bool {
            get { contains(mark) }
            set { self = newValue ? union(mark) : subtracting(mark) }
        }
    }

    // Ordered by size, so that there is no padding.
    let id: JobID
    var rare: RareFields?
    /// Of the current claim, or of the one that consumed the job: its fence, and its session or the end of its lease.
    private var storedFence = 0 as UInt64
    private var storedEnd = 0 as UInt64
    let position: UInt64
    let createdOn: JobTimestamp
    var lastModified: JobTimestamp
    /// The hash of the posted content; see `NewJob.content(on:)`.
    let content: UInt64
    /// The position of the job's last event, from which its history is followed; 0 before the first one.
    var lastEvent: UInt64 = 0
    /// Numbers in the `SharedTexts`; negative for none.
    var nameNumber = -1 as Int32
    var ownerNumber = -1 as Int32
    private(set) var claimCount: UInt32 = 0
    var failureCount: UInt32 = 0
    let board: BoardIndex
    private(set) var state = JobState.unclaimed
    var priority: JobPriority
    private var marks: Marks = []

    /// A job that is posted now.
    init(_ new: NewJob, rare: RareFields?, content: UInt64, board: BoardIndex, position: UInt64, at now: JobTimestamp) {
        id = new.id
        priority = new.priority
        self.rare = rare
        self.content = content
        self.board = board
        self.position = position
        createdOn = now
        lastModified = now
    }

    /// A job from a snapshot. Precondition: it has both an owner and a fence, or neither.
    init(_ job: Job, content: UInt64, board: BoardIndex, lastEvent: UInt64) {
        id = job.id
        priority = job.priority
        rare = job.rare
        storedFence = job.fence ?? 0
        position = job.position
        createdOn = job.createdOn
        lastModified = job.lastModified
        self.content = content
        self.board = board
        self.lastEvent = lastEvent
        state = job.state
        claimCount = job.claimCount
        failureCount = job.failureCount
        if let end = job.claimEnd { setClaimEnd(end) }
        ownerSeesRaces = job.ownerSeesRaces
        ownerKnowsAttempts = job.ownerKnowsAttempts
        hasLargeDetails = job.referencedBytes > 0
        hasClaimStart = job.hasClaimStart
    }

    /// The content of an empty slot. No job has position 0.
    static let vacant = JobRecord(
        NewJob(id: JobID(high: 0, low: 0), name: ""), rare: nil, content: 0, board: .nowhere, position: 0,
        at: JobTimestamp(milliseconds: 0))

    @inline(__always)
    func job(on board: String, name: String, owner: String?, details: [UInt8]) -> Job {
        var job = Job(
            id: id, board: board, name: name, details: details, priority: priority, createdOn: createdOn, position: position,
            state: state, lastModified: lastModified, owner: owner, fence: fence, claims: claimCount, failures: failureCount,
            rare: rare)
        job.hasClaimStart = hasClaimStart
        job.claimEnd = claimEnd
        job.ownerSeesRaces = ownerSeesRaces
        job.ownerKnowsAttempts = ownerKnowsAttempts
        if hasLargeDetails { job.referencedBytes = details.withUnsafeBytes { DetailsReference(bytes: $0).length } }
        return job
    }

    // MARK: The machine's own data

    /// Whether only a pause or its group can keep the job from being claimed. Other unclaimed jobs wait for their dependencies,
    /// or else for their `notBefore`.
    var isReady: Bool {
        get { marks[.isReady] }
        set { marks[.isReady] = newValue }
    }

    /// Whether the job has an expiry timer. It has none any more if it was claimed when it would have expired.
    var expiryArmed: Bool {
        get { marks[.expiryArmed] }
        set { marks[.expiryArmed] = newValue }
    }

    /// Whether the job no longer holds its key, or holds it until a certain time.
    var keyIsFree: Bool {
        get { marks[.keyIsFree] }
        set { marks[.keyIsFree] = newValue }
    }

    /// Whether `JobSlots` has a reference in place of its details.
    var hasLargeDetails: Bool {
        get { marks[.hasLargeDetails] }
        set { marks[.hasLargeDetails] = newValue }
    }

    /// Whether the job is held, since no reachable node has those details.
    var lacksDetails: Bool {
        get { marks[.lacksDetails] }
        set { marks[.lacksDetails] = newValue }
    }

    /// Whether the job is on the board without its key.
    var hasLostKey: Bool { keyIsFree && isOnBoard }

    var isOnBoard: Bool { position != 0 && (state == .unclaimed || state == .claimed) }

    // MARK: The claim

    /// See `Job.hasClaimStart`.
    var hasClaimStart: Bool {
        get { marks[.hasClaimStart] }
        set { marks[.hasClaimStart] = newValue }
    }

    var claimedOn: JobTimestamp? { hasClaimStart ? rare?.values.claimedOn ?? lastModified : nil }

    var ownerSeesRaces: Bool {
        get { marks[.ownerSeesRaces] }
        set { marks[.ownerSeesRaces] = newValue }
    }

    var ownerKnowsAttempts: Bool {
        get { marks[.ownerKnowsAttempts] }
        set { marks[.ownerKnowsAttempts] = newValue }
    }

    var hasOwner: Bool { ownerNumber >= 0 }
    var fence: UInt64? { hasOwner ? storedFence : nil }

    var claimEnd: ClaimEnd? {
        guard state == .claimed, hasOwner else { return nil }
        return marks[.isOwnedBySession]
            ? .session(storedEnd) : .lease(until: JobTimestamp(milliseconds: Int64(bitPattern: storedEnd)))
    }

    var leaseUntil: JobTimestamp? { if case .lease(let moment) = claimEnd { moment } else { nil } }
    var session: UInt64? { if case .session(let number) = claimEnd { number } else { nil } }

    mutating func claim(by owner: Int32, fence: UInt64, until end: ClaimEnd, at now: JobTimestamp) {
        state = .claimed
        lastModified = now
        ownerNumber = owner
        storedFence = fence
        setClaimEnd(end)
        if claimCount < .max { claimCount += 1 }
    }

    mutating func uncountClaim() { if claimCount > 0 { claimCount -= 1 } }

    mutating func extendLease(until end: JobTimestamp) { setClaimEnd(.lease(until: end)) }

    private mutating func setClaimEnd(_ end: ClaimEnd) {
        switch end {
        case .lease(let moment):
            storedEnd = UInt64(bitPattern: moment.milliseconds)
            marks[.isOwnedBySession] = false
        case .session(let number):
            storedEnd = number
            marks[.isOwnedBySession] = true
        }
    }

    /// Ends the claim, if there is one.
    mutating func release(to state: JobState, at now: JobTimestamp) {
        self.state = state
        lastModified = now
        ownerNumber = -1
        marks.subtract([.ownerSeesRaces, .ownerKnowsAttempts])
    }

    /// Ends the claim by which the job was consumed. Owner and fence stay, so that a repeated consume is recognised.
    mutating func complete(at now: JobTimestamp) {
        state = .complete
        lastModified = now
        marks.subtract([.ownerSeesRaces, .ownerKnowsAttempts])
    }
}

// The rare fields that the rules read.
extension JobRecord {
    var key: String? { rare?.values.key }
    var notBefore: JobTimestamp? { rare?.values.notBefore }
    var expiresOn: JobTimestamp? { rare?.values.expiresOn }
    var leaseMilliseconds: UInt32? { rare?.values.leaseMilliseconds }
    var maxFailures: UInt32? { rare?.values.maxFailures }
    @inline(__always)
    var movedResultBytes: Int { Int(rare?.values.movedResultBytes ?? 0) }
    var lastFailure: String? { rare?.values.lastFailure }
    var lostClaimCount: UInt32 { rare?.values.lostClaims ?? 0 }
    /// The failures and lost claims that count towards their limits and backoffs. Default limits count from the last new step.
    var counted: FailureCounts {
        var all = FailureCounts(failures: failureCount, lostClaims: lostClaimCount)
        guard let rare = rare?.values, let countsAtLastStep = workflow?.values.countsAtLastStep else { return all }
        if rare.isMaxFailuresDefault { all.failures -= countsAtLastStep.failures }
        if rare.maxLostClaims == nil { all.lostClaims -= countsAtLastStep.lostClaims }
        return all
    }
    var maxLostClaims: Int? { rare?.values.maxLostClaims.map(Int.init) }
    var progress: [UInt8]? { rare?.values.progress }
    var lastProgress: [UInt8]? { rare?.values.lastProgress }
    var extras: JobExtras? { rare?.values.extras }
    func has(_ mark: JobExtras.Marks) -> Bool { extras?.values.marks.contains(mark) ?? false }
    /// Whether the job waits for other jobs. It then has no timer for its delay.
    var isDependent: Bool { extras?.values.isWaiting ?? false }
    /// Whether the job waits for other jobs, for its steps, for a worker that can see those steps, or for its details.
    var isBlocked: Bool { lacksDetails || extras != nil && (isDependent || isSuspended || has(.isSetAside)) }
    /// The position at which the job lines up.
    var turn: UInt64 { extras?.values.turn ?? position }
    /// A job is ready since it was posted, given back or freed of its dependencies, or since its delay ended.
    var readySince: JobTimestamp { max(lastModified, notBefore ?? lastModified) }

    /// Whether the job holds its key while it is on the board, and not until a certain time.
    var holdsKeyOnBoard: Bool {
        if case .time? = rare?.values.keyEnd { false } else { true }
    }

    @inline(__always)
    var rareCost: Int { rare.map { StateCost.rareFields + $0.values.textBytes } ?? 0 }
}
