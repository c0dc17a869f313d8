package import Primitives

/// Restores a machine from the parts that `BoardMachine.save` gave out, in the same order.
///
/// Accepts any input: parts that no valid machine can produce are refused, and the restored machine behaves like the saved one.
/// Throws `BrokenInvariant`; then the restorer can't be used any more.
///
/// It can also check the parts without keeping all of them, see `RestorationCheck`.
package struct BoardRestorer: Sendable {
    var machine: BoardMachine
    /// Nil if the machine is to be restored.
    var check: RestorationCheck?
    /// The position of the last job in the required order: board, priority, whether trashed, posting position.
    private var lastPlace: (UInt32, UInt8, UInt8, UInt64) = (0, 0, 0, 0)
    /// The slot of the last session that was added.
    var session = SessionSlot.nowhere
    /// The number of the last session that owns claims.
    var lastOwningSession: UInt64 = 0
    /// The last batch, and the last complete job under the shared limits.
    var lastSeries: UInt64 = 0
    private var lastShared: UInt64 = 0
    /// Where the last complete job is remembered, in the required order: shared, each board's own, each board's pinned.
    private var lastMemory: (kind: UInt8, board: UInt32) = (0, 0)
    /// The last output and request, and the places of all in the order of forgetting.
    var lastConversation: (job: UInt64, request: RequestKey?) = (0, nil)
    var conversationStamps: Set<UInt64> = []
    /// A hash of the parts of the flow, in the order in which they were added.
    var flowHash = Mixer()
    /// The accounted size of the whole state according to the snapshot. Larger states are refused.
    let accountedBytes: Int

    /// The limit for all counters. Real logs stay far below it, and adding to it can't overflow.
    private static let largest: UInt64 = 1 << 62

    /// `pageBytes`: if set, the parts are only checked, in pages of about this size.
    package init(limits: BoardLimits, counters: SavedCounters, format: DataFormat = .one, pageBytes: Int? = nil)
        throws(BrokenInvariant)
    {
        machine = BoardMachine(limits: limits)
        machine.raise(to: format)
        check = pageBytes.map { RestorationCheck(pageBytes: $0) }
        try require(counters.accountedBytes <= Self.largest, "\(counters.accountedBytes) is not a valid number of bytes")
        accountedBytes = Int(counters.accountedBytes)
        let now = counters.now.milliseconds
        try require(now >= 0 && now <= Int64(Self.largest), "\(now) is not a valid log time")
        try require(counters.sessionsEndFrom.milliseconds >= 0, "sessions end from an impossible time on")
        for counter in [counters.lastPosition, counters.lastFence, counters.lastSession] {
            try require(counter <= Self.largest, "\(counter) is not a valid counter")
        }
        machine.now = counters.now
        machine.lastPosition = counters.lastPosition
        machine.lastFence = counters.lastFence
        machine.sessions.lastID = counters.lastSession
        machine.sessions.noneEndsBefore = counters.sessionsEndFrom
        try require(counters.completeElsewhere <= counters.lastPosition, "more jobs are complete than there were events")
        machine.boards.completeElsewhere = Int(counters.completeElsewhere)
        machine.boards.totals.complete = machine.boards.completeElsewhere
    }

    /// Inlined, since a call would copy the restorer.
    @inline(__always)
    func requireWithinCount() throws(BrokenInvariant) {
        let bytes = machine.accountedBytes + (check?.earlierBytes ?? 0)
        try require(bytes <= accountedBytes, "the state is larger than the \(accountedBytes) bytes in its counters")
    }

    package mutating func add(_ board: SavedBoard) throws(BrokenInvariant) {
        try require(machine.boards.count < machine.limits.boards, "there are too many boards")
        do throws(JobboardError) {
            try machine.validator.check(board: board.name)
        } catch {
            throw BrokenInvariant(error.message)
        }
        if let last = machine.boards.last { try require(last.name < board.name, "board \(board.name) is out of order") }
        // Each consumed job had an event.
        let room = machine.lastPosition - UInt64(machine.boards.totals.complete)
        try require(board.complete <= room, "board \(board.name) has more complete jobs than there were events")
        let index = machine.boardForPost(board.name)
        try requireWithinCount()
        machine.boards[index].counts.complete = Int(board.complete)
        if board.hasNames { machine.boards[index].names = .complete() }
        machine.boards[index].lastClaim = board.lastClaim
        machine.boards.totals.complete += Int(board.complete)
        if let policy = board.policy { try restore(policy, of: index) }
    }

    private mutating func restore(_ saved: SavedPolicy, of board: BoardIndex) throws(BrokenInvariant) {
        var values = BoardPolicy.Values(position: saved.position)
        values.pauses = saved.pauses
        values.settings = saved.settings
        values.hasOwnMemory = saved.hasOwnMemory
        try check(saved.groups, of: machine.boards[board].name)
        values.groups = GroupRules(saved.groups)
        try require(!values.isEmpty, "a board has a policy that says nothing")
        try require(machine.boards.policies.boards < machine.limits.boardsWithPolicy, "too many boards have a policy")
        try check(values, of: machine.boards[board].name)
        let policy = BoardPolicy(values)
        machine.boards.policies.count(policy, 1, machine.limits)
        machine.boards[board].policy = policy
        try requireWithinCount()
        if !policy.unclaimableNames.isEmpty {
            machine.boards[board].unpaused = .complete(without: policy.unclaimableNames)
        }
        for pause in values.pauses { machine.arm(pause, of: board) }
        machine.boards[board].completed.isOwn = values.hasOwnMemory
        for end in [saved.memoryEnd, saved.sweep?.due] {
            if let end { try require(end >= 0 && end < .max, "a board forgets jobs at an impossible time") }
        }
        machine.setEndOfMemory(of: board, to: saved.memoryEnd)
        machine.setSweep(of: board, to: saved.sweep)
    }

    /// Checks that commands could have led to this.
    private func check(_ values: BoardPolicy.Values, of board: String) throws(BrokenInvariant) {
        try require(values.position <= machine.lastPosition, "a board got its policy in the future")
        try require(values.pauses.count { $0.name != nil } <= machine.limits.pausedNames, "too many names are paused")
        var last: BoardPause?
        for pause in values.pauses {
            let isNext = last.map { BoardPause.areInOrder($0, pause) } ?? true
            try require(isNext && pause.position <= machine.lastPosition && pause.since <= machine.now, "a pause is out of order")
            let request = PauseRequest(board: board, flow: pause.flow, name: pause.name, reason: pause.reason)
            if let error = machine.validator.validate(.pause(request)) { throw BrokenInvariant(error.message) }
            if let until = pause.until { try require(until.milliseconds >= 0 && until.milliseconds < .max, "a pause never ends") }
            last = pause
        }
        if let error = machine.validator.validate(.configure(board: board, values.settings, resets: true)) {
            throw BrokenInvariant(error.message)
        }
        try require(values.hasOwnMemory || !values.settings.hasOwnMemory, "a board lacks its memory")
    }

    /// Adds a key that is held until a certain time to the last board.
    package mutating func add(_ saved: SavedTimedKey) throws(BrokenInvariant) {
        guard let board = machine.boards.indices.last else { throw BrokenInvariant("a key without a board") }
        let most = machine.withReserve(machine.limits.timedKeys)
        try require(machine.timedKeys.count < most, "too many keys are held until a certain time")
        try require((1...machine.limits.nameBytes).contains(saved.key.utf8.count), "a key is longer than the limits allow")
        try require(saved.position >= 1 && saved.position <= machine.lastPosition, "the key of a job that was never posted")
        try require(saved.end >= 0 && saved.end < .max, "a key is held until an impossible time")
        let key = TimedKey(board: board, position: saved.position, job: saved.job, end: saved.end, key: saved.key)
        try require(machine.holder(of: saved.key, on: board) == nil, "a key is held twice")
        try require(machine.timedKeys.order.last.map { $0 < key } ?? true, "a key is out of order")
        machine.hold(key)
        if saved.wasTrashed { machine.timedKeys.notePurge(ofJobAt: saved.position, on: board) }
        try requireWithinCount()
    }

    /// Adds a job that is on a board or in the trash.
    package mutating func add(_ saved: SavedJob) throws(BrokenInvariant) {
        try beginPartOfPage()
        let job = saved.job
        try require(job.state != .complete, "\(job.id) is complete but saved as a job on the board")
        let offset = (saved.board, job.priority.rawValue, job.state == .trashed ? 1 : 0 as UInt8, job.position)
        try require(lastPlace < offset, "\(job.id) is out of order")
        lastPlace = offset
        let slot = try insert(saved)
        let board = machine.slots[slot].board
        machine.move(slot, from: nil, to: job.state)
        if job.rare != nil { machine.link(slot, isNew: false) }
        let lane = machine.lane(of: slot)
        guard job.state != .trashed else {
            try require(!saved.isReady && !saved.expiryArmed && !saved.hasLostKey, "\(job.id) is in the trash and active")
            return machine.lanes[lane].trash.insert(machine.ordered(slot))
        }
        machine.lanes[lane].onBoard.insert(machine.ordered(slot))
        machine.slots[slot].keyIsFree = saved.hasLostKey
        if saved.hasLostKey {
            try require(job.rare?.values.keyEnd != nil, "\(job.id) has lost its key too early")
        } else if let key = job.key {
            let isFree = machine.slots[slot].holdsKeyOnBoard && machine.holder(of: key, on: board) == nil
            try require(isFree, "\(job.id) has the key of another job")
            machine.keys[board, key] = slot
        }
        try arm(slot, saved)
    }

    /// Arms the job's timers, or makes it ready.
    private mutating func arm(_ slot: Slot, _ saved: SavedJob) throws(BrokenInvariant) {
        let job = saved.job
        if job.state == .claimed {
            try require(!saved.isReady, "\(job.id) is claimed and ready")
            if job.hasClaimStart, let fence = job.fence { machine.listClaim(of: slot, fence: fence) }
            if let end = job.runUntil { try start(.run, end, slot) }
            switch job.claimEnd {
            case .lease(let end): try start(.lease, end, slot)
            case .session(let number):
                guard let session = machine.owningSessions.slot(of: number), let fence = job.fence else {
                    throw BrokenInvariant("\(job.id) is claimed by a session that is gone")
                }
                machine.owningSessions.claimed(slot, fence: fence, by: session)
                try requireWithinCount()
            case nil: throw BrokenInvariant("\(job.id) is claimed without an end")
            }
        } else if saved.isReady {
            machine.becomeReady(slot)
        } else if machine.slots[slot].has(.isSetAside) {
            machine.listAside(slot, true)
        } else if !machine.slots[slot].isBlocked {
            guard let moment = job.notBefore else { throw BrokenInvariant("\(job.id) is delayed without a time") }
            try start(.delay, moment, slot)
        }
        guard saved.expiryArmed else { return }
        guard let moment = job.expiresOn else { throw BrokenInvariant("\(job.id) has an expiry timer without a time") }
        machine.slots[slot].expiryArmed = true
        try start(.expiry, moment, slot)
    }

    private mutating func start(_ kind: Timer.OfJob, _ deadline: JobTimestamp, _ slot: Slot) throws(BrokenInvariant) {
        try require(deadline.milliseconds < .max, "a deadline is out of range")
        machine.timers.insert(machine.timer(kind, deadline, of: slot))
    }

    /// Adds a complete job. They must be added in the order in which they will be forgotten.
    package mutating func addCompleted(_ saved: SavedJob) throws(BrokenInvariant) {
        try beginPartOfPage()
        let job = saved.job
        try require(
            job.state == .complete && !saved.isReady && !saved.expiryArmed && !saved.hasLostKey, "\(job.id) is not complete")
        let slot = try insert(saved)
        let board = machine.slots[slot].board
        machine.boards[board].remembered += 1
        machine.lanes[machine.lane(of: slot)].complete.insert(machine.ordered(slot))
        machine.parentIndex.insert(machine.slots[slot], in: slot)
        let entry = machine.slots.completedEntry(slot)
        let isPinned = machine.slots[slot].has(.isPinned)
        let isShared = !isPinned && !machine.boards[board].completed.isOwn
        let last = (isPinned ? machine.boards[board].pinned : machine.boards[board].completed).entries.last?.consumed
        let memory: (UInt8, UInt32) = isShared ? (0, 0) : (isPinned ? 2 : 1, saved.board)
        let isNext = lastMemory <= memory && (isShared ? lastShared : last ?? 0) < entry.consumed
        try require(isNext, "the remembered jobs are out of order")
        lastMemory = memory
        if isShared { lastShared = entry.consumed }
        if isPinned { machine.boards.pin(entry, on: board) } else { machine.enterMemory(entry, of: board) }
        try require(!machine.completed.isOver(machine.limits.sharedRetention), "too many complete jobs are remembered")
    }

    private mutating func insert(_ saved: SavedJob) throws(BrokenInvariant) -> Slot {
        let job = saved.job
        try require(Int(saved.board) < machine.boards.count, "\(job.id) is on an unknown board")
        // Hooks can take the last places while a post that was admitted is carried out.
        let most = machine.limits.jobs + (machine.format.has(.workflows) ? machine.limits.postJobs : 0)
        try require(machine.slots.count < most, "there are too many jobs")
        try require(job.position >= 1 && job.position <= machine.lastPosition, "\(job.id): bad position")
        try require(
            (job.position...machine.lastPosition).contains(saved.lastEvent), "\(job.id): bad position of its last event")
        try require(machine.limits.allow(job), "\(job.id) has a text longer than the limits allow")
        let board = BoardIndex(Int(saved.board))
        try require(machine.slots.find(job.id, on: board) == nil, "there are two jobs \(job.id)")
        try require(!job.isPartial, "\(job.id) is marked as partial")
        // A record can't express these faults, so `inspect` would not find them.
        try require((job.owner != nil) == (job.fence != nil), "\(job.id): owner and fence differ")
        try require((job.claimEnd != nil) == (job.state == .claimed), "\(job.id): lease and state differ")
        if job.rare != nil { try checkExtras(of: saved) }
        let record = JobRecord(job, content: saved.content, board: board, lastEvent: saved.lastEvent)
        let slot = machine.slots.insert(record, name: job.name, owner: job.owner, details: job.details, isPrefetched: true)
        if saved.lacksDetails { machine.slots.setHeld(true, slot) }
        machine.slots.bytes += machine.slots.cost(of: slot)
        machine.slots.movedResultBytes += record.movedResultBytes
        if record.isOnBoard { machine.countBytes(of: slot, 1) }
        try requireWithinCount()
        return slot
    }

    /// Adds a bulk operation. They must be added by id, and before the jobs.
    package mutating func add(_ operation: BulkOperation) throws(BrokenInvariant) {
        // Checked here too, so that what a damaged snapshot adds stays within bounds.
        let most = machine.withReserve(machine.limits.bulkOperations) + machine.limits.endedBulkOperations
        try require(machine.bulk.all.count < most, "there are too many bulk operations")
        machine.bulk.add(operation, remembered: machine.limits.endedBulkOperations)
        try requireWithinCount()
    }

    /// Returns the machine after checking all its invariants. `isCounted`: false if the parts were changed after they were
    /// saved, so that the size in the counters is only a bound.
    package mutating func finish(isCounted: Bool = true) throws(BrokenInvariant) -> BoardMachine {
        try require(!isCounted || machine.accountedBytes == accountedBytes, "the size of the state differs from its counters")
        try InvariantChecker(machine).check()
        if isCounted { try requireFlowInOrder(of: machine) }
        return machine
    }
}
