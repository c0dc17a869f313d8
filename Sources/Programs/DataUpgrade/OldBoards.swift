import BoardRules
import DequeModule
import HeapModule

/// The state of a cluster of 8e58e42. With its extensions it is that version's rules, which must never change: a different order
/// or limit would give claims to other jobs, and shift all later fences and positions.
///
/// Queues and timers are cleaned lazily: an entry counts only if its job still says the same.
struct OldBoards {
    struct Record {
        var job: Job
        /// As `NewJob.content(on:)` computes it today.
        var content: UInt64
        var isReady = false
        var expiryArmed = false
    }

    /// A job's key on its board, or the queue of ready jobs of one priority and optionally one name.
    struct Place: Hashable {
        var board: String
        var priority: JobPriority?
        var name: String?
    }

    struct Timer: Comparable {
        /// In the order in which timers with the same deadline fire.
        enum Kind: Comparable {
            case lease, delay, expiry, session
        }

        var deadline: Int64
        var kind: Kind
        /// The job's position, or the session's number.
        var number: UInt64
        var job = JobID(high: 0, low: 0)

        static func < (left: Timer, right: Timer) -> Bool {
            (left.deadline, left.kind, left.number) < (right.deadline, right.kind, right.number)
        }
    }

    struct Ready: Comparable {
        var position: UInt64
        var job: JobID

        static func < (left: Ready, right: Ready) -> Bool { left.position < right.position }
    }

    private static let timersPerBlock = 4096
    private static let rememberedEvents = 100_000

    var now = JobTimestamp(milliseconds: 0)
    var lastPosition: UInt64 = 0
    var lastFence: UInt64 = 0
    /// Ids were unique across boards.
    var jobs: [JobID: Record] = [:]
    /// The number of jobs ever consumed, for every board.
    var consumed: [String: UInt64] = [:]
    var keys: [Place: JobID] = [:]
    var queues: [Place: Heap<Ready>] = [:]
    var timers = Heap<Timer>()
    var sessions = OldSessions()
    /// The complete jobs that are remembered, oldest first, and their size.
    var completed: (jobs: Deque<JobID>, bytes: Int) = ([], 0)
    /// The latest events.
    var events = Deque<JobEvent>()

    subscript(id: JobID) -> Record {
        get { jobs[id]! }
        _modify { yield &jobs[id]! }
    }

    // MARK: Blocks

    mutating func beginBlock(at time: JobTimestamp) {
        now = max(now, time)
        var fired = 0
        while fired < Self.timersPerBlock, let timer = timers.min, timer.deadline <= now.milliseconds {
            timers.removeMin()
            if fire(timer) { fired += 1 }
        }
    }

    mutating func apply(_ call: OldCall) {
        if case .openSession(let ttl) = call.command {
            sessions.lastID += 1
            return add(OldSessions.Session(ttl: ttl, lastUsed: now.milliseconds), as: sessions.lastID)
        }
        guard sessions.admit(call, now: now.milliseconds) else { return }
        switch call.command {
        case .openSession, .closeSession: return sessions.close(call.session)
        case .post(let board, let new):
            for job in plan(new, on: board) ?? [] { insert(job, on: board) }
        case .claim(let id, let who, let lease):
            if jobs[id]?.isReady == true { take(id, who: who, lease: lease) }
        // A claim that finds nothing may find something when it is repeated.
        case .claimNext(let query): guard claimNext(query) else { return }
        case .extend(let claim, let lease):
            if isHeld(claim) { extend(claim.job, lease: lease) }
        case .abandon(let claim, let delay, let failure):
            if isHeld(claim) { abandon(claim.job, delay: delay, failure: failure) }
        case .consume(let claim, let result, let followUps):
            if isHeld(claim) { consume(claim.job, result: result, followUps: followUps) }
        }
        sessions.keep(call)
    }

    mutating func add(_ session: OldSessions.Session, as id: UInt64) {
        sessions.add(session, as: id)
        timers.insert(Timer(deadline: session.deadline, kind: .session, number: id))
    }

    // MARK: Timers

    mutating func arm(_ kind: Timer.Kind, _ deadline: JobTimestamp, _ id: JobID) {
        timers.insert(Timer(deadline: deadline.milliseconds, kind: kind, number: self[id].job.position, job: id))
    }

    /// Returns false if the timer no longer counts.
    private mutating func fire(_ timer: Timer) -> Bool {
        if timer.kind == .session {
            guard let deadline = sessions.all[timer.number]?.deadline else { return false }
            guard deadline <= timer.deadline else {
                timers.insert(Timer(deadline: deadline, kind: .session, number: timer.number))
                return false
            }
            sessions.close(timer.number)
            return true
        }
        guard let record = jobs[timer.job], record.job.position == timer.number else { return false }
        let id = timer.job
        let job = record.job
        switch timer.kind {
        case .lease where job.leaseUntil?.milliseconds == timer.deadline:
            release(id, to: .unclaimed)
            becomeReady(id)
            emit(.leaseExpired, job)
        case .delay where job.state == .unclaimed && !record.isReady && job.notBefore?.milliseconds == timer.deadline:
            becomeReady(id)
        case .expiry where record.expiryArmed:
            self[id].expiryArmed = false
            guard job.state == .unclaimed else { break }
            self[id].job.rare = RareFields.changing(job.rare) { $0.lastFailure = "expired" }
            release(id, to: .trashed)
            emit(.trashed, job, failure: "expired")
        default: return false
        }
        return true
    }

    // MARK: Steps of the rules

    mutating func becomeReady(_ id: JobID) {
        self[id].isReady = true
        let job = self[id].job
        for name in [nil, job.name] {
            queues[Place(board: job.board, priority: job.priority, name: name), default: Heap()]
                .insert(Ready(position: job.position, job: id))
        }
    }

    mutating func becomeReadyOrWait(_ id: JobID) {
        if let time = self[id].job.notBefore, time > now { arm(.delay, time, id) } else { becomeReady(id) }
    }

    /// Ends the job's claim, if it has one. A job that leaves the board gives up its key and its expiry.
    mutating func release(_ id: JobID, to state: JobState) {
        self[id].job.state = state
        self[id].job.lastModified = now
        self[id].isReady = false
        self[id].job.owner = nil
        self[id].job.fence = nil
        self[id].job.claimEnd = nil
        guard state != .unclaimed else { return }
        self[id].expiryArmed = false
        if let key = self[id].job.key { keys[Place(board: self[id].job.board, name: key)] = nil }
    }

    /// The event has the owner and the fence of `job`.
    mutating func emit(_ kind: JobEvent.Kind, _ job: Job, failure: String? = nil) {
        lastPosition += 1
        events.append(
            JobEvent(
                position: lastPosition, kind: kind, time: now, board: job.board, job: job.id, name: job.name, owner: job.owner,
                fence: job.fence, failure: failure))
        if events.count > Self.rememberedEvents { events.removeFirst() }
    }
}
