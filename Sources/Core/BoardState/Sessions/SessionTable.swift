/// The live sessions, in the order of their last use.
struct SessionTable: Sendable {
    /// What to do with a command that arrived in a session.
    enum Admission {
        case new
        case answered(RetainedOutcome)
        /// The command must not be applied: its number is invalid, or its outcome was acknowledged or forgotten.
        case refused(JobboardError)
    }

    /// The next older and newer sessions in the order of last use; `nowhere` if there is none.
    private struct Neighbours {
        var older = SessionSlot.nowhere
        var newer = SessionSlot.nowhere
    }

    private var slots = Pages<Session>()
    /// By slot. Stored apart from the sessions, since each command changes some of them: the array is small enough to be copied
    /// as a whole.
    private var neighbours: [Neighbours] = []
    private var free: [SessionSlot] = []
    private var index = SplitDictionary<UInt64, SessionSlot>()
    private var keys = SplitDictionary<SessionKey, SessionSlot>()
    var lastID: UInt64 = 0
    /// The first and last session in the order of last use.
    private var oldest = SessionSlot.nowhere
    private var newest = SessionSlot.nowhere
    /// The accounted size of the outcomes that all sessions keep.
    private(set) var keptBytes = 0
    private var retention = RetentionOrder()
    /// The id of the newest session. The next command often belongs to the same one, which saves a look-up.
    private var newestID: UInt64 = 0
    /// When the sessions end. These timers are apart from those of jobs, since no client waits for them.
    var timers = SortedPages<Timer>()
    /// No session ends before this time, since the log was idle; see `BoardMachine.fireTimers`.
    var noneEndsBefore = JobTimestamp(milliseconds: 0)

    var count: Int { index.count }

    subscript(slot: SessionSlot) -> Session {
        @inline(__always) get { slots[slot.offset] }
        @inline(__always) _modify { yield &slots[slot.offset] }
    }

    func slot(of key: SessionKey) -> SessionSlot? { keys[key] }

    func slot(of id: UInt64) -> SessionSlot? { id == newestID && newest != .nowhere ? newest : index[id] }

    mutating func open(_ key: SessionKey, ttlMilliseconds: UInt32, now: JobTimestamp) -> SessionSlot {
        lastID += 1
        return add(Session(id: lastID, key: key, ttlMilliseconds: ttlMilliseconds, lastUsed: now))
    }

    /// Adds a session that was used later than all others.
    mutating func add(_ session: Session) -> SessionSlot {
        let slot: SessionSlot
        if let reused = free.popLast() {
            slot = reused
            slots[slot.offset] = session
        } else {
            slot = SessionSlot(slots.count)
            slots.append(session)
            neighbours.append(Neighbours())
        }
        index[session.id] = slot
        keys[session.key] = slot
        link(slot)
        return slot
    }

    mutating func close(_ slot: SessionSlot) {
        unlink(slot)
        let id = slots[slot.offset].id
        index[id] = nil
        keys[slots[slot.offset].key] = nil
        keptBytes -= slots[slot.offset].kept.bytes
        retention.move(id, from: slots[slot.offset].retentionClass, to: 0)
        slots[slot.offset] = Session(
            id: 0, key: SessionKey(high: 0, low: 0), ttlMilliseconds: 0, lastUsed: JobTimestamp(milliseconds: 0))
        free.append(slot)
    }

    /// Renews the session.
    mutating func touch(_ slot: SessionSlot, now: JobTimestamp) {
        slots[slot.offset].lastUsed = now
        becomeNewest(slot)
    }

    /// Records that a command arrived in a session, and returns whether the command should be applied.
    ///
    /// Each access to a slot checks whether its page is shared with a copy. So a command makes only two: this one and `keep`.
    mutating func admit(_ slot: SessionSlot, _ sequence: UInt64, acknowledgedBelow: UInt64, now: JobTimestamp) -> Bool {
        let (isNew, change) = slots[slot.offset].admit(sequence, acknowledgedBelow: acknowledgedBelow, now: now)
        becomeNewest(slot)
        account(change, of: slot)
        return isNew
    }

    /// Whether a command must be applied. If not, `admission` says what to do with it.
    func isNew(_ slot: SessionSlot, _ call: SessionCommand) -> Bool {
        slots[slot.offset].isNew(call.sequence, acknowledgedBelow: call.acknowledgedBelow)
    }

    /// What to do with a command. A valid command does not acknowledge itself, so the result is the same before and after
    /// `admit`.
    func admission(_ slot: SessionSlot, _ call: RepeatedRequest) -> Admission {
        if slots[slot.offset].isNew(call.sequence, acknowledgedBelow: call.acknowledgedBelow) { return .new }
        guard call.sequence > 0, call.acknowledgedBelow <= call.sequence else {
            return .refused(JobboardError(.invalidArgument, "request numbers count from 1 and can't acknowledge themselves"))
        }
        let offset = slots[slot.offset].kept.offset(of: call.sequence)
        if offset.isKept { return .answered(slots[slot.offset].kept[offset.index].outcome) }
        return .refused(SessionCommand.acknowledgedBefore(call.sequence))
    }

    /// Keeps an outcome, and forgets others if the limits of the session or of all sessions are exceeded.
    mutating func keep(_ outcome: RetainedOutcome, sequence: UInt64, in slot: SessionSlot, _ bounds: RetentionBounds) {
        account(slots[slot.offset].keep(outcome, sequence: sequence, bounds), of: slot)
        while keptBytes > bounds.allBytes, let slot = retention.first.flatMap({ index[$0] }),
            let lowest = slots[slot.offset].kept.first
        {
            account(slots[slot.offset].forget(below: lowest + 1), of: slot)
        }
    }

    private mutating func account(_ change: RetentionChange, of slot: SessionSlot) {
        keptBytes += change.bytes
        if !change.isOfClass { reclassify(slot) }
    }

    /// Updates the session's class after the size of its outcomes has changed.
    private mutating func reclassify(_ slot: SessionSlot) {
        let old = slots[slot.offset].retentionClass
        let new = RetentionOrder.class(of: slots[slot.offset].kept.bytes)
        slots[slot.offset].retentionClass = new
        retention.move(slots[slot.offset].id, from: old, to: new)
    }

    /// The accounted size of all sessions.
    var accountedBytes: Int { keptBytes + count * StateCost.session }

    /// The slots of the live sessions, the least recently used first.
    var byLastUse: [SessionSlot] {
        var order: [SessionSlot] = []
        var slot = oldest
        while slot != .nowhere {
            order.append(slot)
            slot = neighbours[slot.offset].newer
        }
        return order
    }

    private mutating func becomeNewest(_ slot: SessionSlot) {
        guard slot != newest else { return }
        unlink(slot)
        link(slot)
    }

    private mutating func link(_ slot: SessionSlot) {
        neighbours[slot.offset] = Neighbours(older: newest)
        if newest != .nowhere { neighbours[newest.offset].newer = slot } else { oldest = slot }
        setNewest(slot)
    }

    private mutating func setNewest(_ slot: SessionSlot) {
        newest = slot
        newestID = slot != .nowhere ? slots[slot.offset].id : 0
    }

    private mutating func unlink(_ slot: SessionSlot) {
        let older = neighbours[slot.offset].older
        let newer = neighbours[slot.offset].newer
        if older != .nowhere { neighbours[older.offset].newer = newer } else { oldest = newer }
        if newer != .nowhere { neighbours[newer.offset].older = older } else { setNewest(older) }
    }
}

/// The state of one client session.
struct Session: Sendable {
    /// 0 if the slot is empty.
    var id: UInt64
    /// The hash of the client's token.
    var key: SessionKey
    var ttlMilliseconds: UInt32
    var lastUsed: JobTimestamp
    /// Outcomes with lower sequence numbers are forgotten.
    var floor: UInt64 = 0
    /// The outcomes that the client has not acknowledged.
    private(set) var kept = KeptAnswers()
    /// The session's class in `RetentionOrder`.
    var retentionClass: UInt8 = 0
    /// Whether the session has all of its time to live: it was opened while there was room for many more, or a command in it had
    /// an effect. Others end early, so that a flood of them does not fill the table for long.
    var hasFullLife = false
    /// The deadline for which the session's timer is armed. It differs from the actual one only while a command is applied.
    var armed: Int64 = 0

    /// When the session expires: at the end of the second in which its time is up. So most commands don't change the deadline,
    /// and the session's timer can stay where it is.
    var deadline: JobTimestamp {
        let ttl = Int64(hasFullLife ? ttlMilliseconds : min(ttlMilliseconds, Self.idleMilliseconds))
        let end = lastUsed.adding(milliseconds: ttl).milliseconds
        return JobTimestamp(milliseconds: end &+ (1000 &- end % 1000) % 1000)
    }

    /// The maximum time to live of a session without `hasFullLife`.
    static let idleMilliseconds: UInt32 = 60_000

    /// Whether a command with these numbers should be applied. If not, `SessionTable.admission` gives the reason.
    func isNew(_ sequence: UInt64, acknowledgedBelow: UInt64) -> Bool {
        sequence > 0 && acknowledgedBelow <= sequence && sequence >= floor && !kept.offset(of: sequence).isKept
    }

    /// Records that a command arrived: renews the session and forgets the acknowledged outcomes.
    mutating func admit(_ sequence: UInt64, acknowledgedBelow: UInt64, now: JobTimestamp) -> (isNew: Bool, RetentionChange) {
        lastUsed = now
        let isNew = isNew(sequence, acknowledgedBelow: acknowledgedBelow)
        return (isNew, acknowledgedBelow <= sequence ? forget(below: acknowledgedBelow) : RetentionChange())
    }

    mutating func forget(below sequence: UInt64) -> RetentionChange {
        guard sequence > floor else { return RetentionChange() }
        floor = sequence
        let before = kept.bytes
        kept.remove(below: sequence)
        return change(since: before)
    }

    /// If a limit is exceeded, the outcomes with the lowest sequence numbers are forgotten, and all lower numbers are refused
    /// from then on. So a client that acknowledges too little loses answers, but none of its requests is applied twice.
    mutating func keep(_ outcome: RetainedOutcome, sequence: UInt64, _ bounds: RetentionBounds) -> RetentionChange {
        let before = kept.bytes
        kept.insert(outcome, sequence: sequence)
        if !hasFullLife, !outcome.isRefusal { hasFullLife = true }
        while kept.count > bounds.count || kept.bytes > bounds.bytes, let first = kept.first { _ = forget(below: first + 1) }
        return change(since: before)
    }

    private func change(since before: Int) -> RetentionChange {
        RetentionChange(bytes: kept.bytes - before, isOfClass: retentionClass == RetentionOrder.class(of: kept.bytes))
    }
}

extension SessionCommand {
    /// The answer to a retry of a request that the client has already acknowledged.
    package static func acknowledgedBefore(_ sequence: UInt64) -> JobboardError {
        JobboardError(.invalidArgument, "request \(sequence) of this session was already acknowledged", outcome: .unknown)
    }
}
