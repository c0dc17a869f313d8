/// The steps that the rules consist of. Each keeps slots, orders, counters and timers consistent.
///
/// Small helper functions are inlined, here and in the rules. Otherwise a mutating function would copy the machine, nearly 500
/// bytes, before it calls one.
extension BoardMachine {
    /// The number of priorities; `allCases` would be a call.
    static var lanesOfBoard: Int { Int(JobPriority.veryLow.rawValue) + 1 }

    @inline(__always)
    func job(in slot: Slot) -> Job { slots.job(slot, on: boardName(of: slot)) }

    @inline(__always)
    func boardName(of slot: Slot) -> String { boards[slots[slot].board].name }

    /// The index of the job's lane.
    @inline(__always)
    func lane(of slot: Slot) -> Int {
        lane(slots[slot].board, slots[slot].priority)
    }

    @inline(__always)
    func lane(_ board: BoardIndex, _ priority: JobPriority) -> Int {
        board.offset * Self.lanesOfBoard + Int(priority.rawValue)
    }

    /// The index of the board. Creates the board if it doesn't exist.
    mutating func boardForPost(_ name: String) -> BoardIndex {
        if let index = boards.use(name) { return index }
        let (index, isNew) = boards.add(name)
        if isNew { for _ in JobPriority.allCases { lanes.append(Lane()) } }
        return index
    }

    /// Drops a board that has no jobs left: neither on the board nor in the trash nor remembered. Its consumed jobs stay in the
    /// cluster's total.
    mutating func dropIfEmpty(_ board: BoardIndex) {
        guard boards[board].isEmpty else { return }
        if boards[board].policy != nil { endPolicy(of: board) }
        for priority in JobPriority.allCases { lanes[lane(board, priority)] = Lane() }
        if format.has(.batchesOfRemovedBoards) {
            batches.shelve(board, named: boards[board].name, at: now, most: limits.idleBatches)
        }
        batches.removeAll(on: board)
        boards.remove(board)
    }

    /// The number of boards.
    package var boardCount: Int { boards.indexes.count }

    /// The number of jobs on boards, in the trash, and complete and remembered.
    package var jobCount: Int { slots.count }

    /// Moves a job from one state's counter to another's, also in its group and schedule. `old` is nil for a new job.
    mutating func move(_ slot: Slot, from old: JobState?, to new: JobState) {
        boards[slots[slot].board].counts.move(from: old, to: new)
        boards.totals.move(from: old, to: new)
        // A job knows its group only between its first and its last move.
        if old == .claimed, !groups.shared.isEmpty { countSharedClaim(of: slot, -1) }
        if slots[slot].rare != nil {
            moveVersion(slot, from: old, to: new)
            moveInFlow(slot, from: old, to: new)
        }
        if new == .claimed, !groups.shared.isEmpty { countSharedClaim(of: slot, 1) }
        guard old != nil, new == .complete || new == .trashed, !dependencies.isEmpty else { return }
        scheduleVisit(of: .job(slots[slot].position), on: slots[slot].board, new == .complete ? .complete : .check)
    }

    /// The job in the orders of its lane.
    @inline(__always)
    func ordered(_ slot: Slot) -> OrderedJob { OrderedJob(position: slots[slot].position, slot: slot) }

    /// Makes the job claimable.
    mutating func becomeReady(_ slot: Slot) {
        guard slots[slot].state == .unclaimed, !slots[slot].isReady else {
            fatalError("\(slots[slot].id) can't become ready")
        }
        slots[slot].isReady = true
        newlyReadySlots.append(slot)
        let board = slots[slot].board
        boards[board].ready += 1
        if slots[slot].rank > 0 { ranked.list(slots[slot], in: slot, isReady: true) }
        if let group = group(of: slot) { return updateQueue(of: slot, in: group) }
        lanes[lane(of: slot)].ready.insert(OrderedJob(position: slots[slot].place, slot: slot))
        guard boards[board].hasIndexes else { return }
        let named = namedEntry(slot)
        let position = slots[slot].position
        boards[board].names?.insert(named, of: slots.name(of: slot), postedAt: position)
        boards[board].unpaused?.insert(named, of: slots.name(of: slot), postedAt: position)
    }

    /// Makes the job unclaimable.
    mutating func leaveReady(_ slot: Slot) {
        guard slots[slot].isReady else { fatalError("\(slots[slot].id) is not ready") }
        slots[slot].isReady = false
        let board = slots[slot].board
        boards[board].ready -= 1
        if slots[slot].rank > 0 { ranked.list(slots[slot], in: slot, isReady: false) }
        if let group = group(of: slot) { return updateQueue(of: slot, in: group) }
        lanes[lane(of: slot)].ready.remove(OrderedJob(position: slots[slot].place, slot: slot))
        guard boards[board].hasIndexes else { return }
        let named = namedEntry(slot)
        let position = slots[slot].position
        boards[board].names?.remove(named, of: slots.name(of: slot), postedAt: position)
        boards[board].unpaused?.remove(named, of: slots.name(of: slot), postedAt: position)
    }

    func namedEntry(_ slot: Slot) -> NamedEntry {
        NamedEntry(position: slots[slot].place, slot: slot, priority: slots[slot].priority)
    }

    /// Makes an unclaimed job ready now, or after its delay, unless it waits for other jobs or for its steps.
    mutating func becomeReadyOrWait(_ slot: Slot) {
        guard slots[slot].rare != nil || slots[slot].lacksDetails else { return becomeReady(slot) }
        guard !slots[slot].isBlocked else { return }
        if let moment = slots[slot].notBefore, moment > now {
            timers.insert(timer(.delay, moment, of: slot))
        } else {
            becomeReadyAfterOlderVersions(slot)
        }
    }

    /// Undoes `becomeReadyOrWait`.
    mutating func leaveReadyOrWait(_ slot: Slot) {
        if slots[slot].isReady {
            leaveReady(slot)
        } else if slots[slot].has(.isSetAside) {
            listAside(slot, false)
        } else {
            disarmDelay(slot)
        }
    }

    /// Ends a claim. The caller then handles the job's new state. What the owner said of its progress stays for the next one.
    mutating func endClaim(_ slot: Slot, to state: JobState) {
        move(slot, from: .claimed, to: state)
        disarmLease(slot)
        if slots[slot].extras != nil { endRun(slot, isComplete: state == .complete) }
        forgetClaimStart(of: slot)
        if state != .unclaimed { countBytes(of: slot, -1) }
        if state == .complete {
            slots[slot].complete(at: now)
            guard slots[slot].progress != nil || slots[slot].lastProgress != nil else { return }
            changeRare(of: slot) {
                $0.progress = nil
                $0.lastProgress = nil
            }
        } else {
            slots.bytes -= slots.owner(of: slot)?.utf8.count ?? 0
            slots.release(slot, to: state, at: now)
            guard slots[slot].progress != nil else { return }
            changeRare(of: slot) {
                $0.lastProgress = $0.progress
                $0.progress = nil
            }
        }
    }

    /// Handles an expired lease, or the end of a session that owned the claim: counts the lost claim and makes the job
    /// claimable again after a backoff, as after a failure. Trashes the job if it has lost too many claims or if its expiry
    /// time has passed meanwhile.
    mutating func endLease(_ slot: Slot, into events: inout [JobEvent]) {
        if slots[slot].has(.isLastClaim) { return loseLastClaim(slot, into: &events) }
        let owner = slots.owner(of: slot)
        let fence = slots[slot].fence
        let lost = slots[slot].lostClaimCount &+ (slots[slot].lostClaimCount < .max ? 1 : 0)
        let most = slots[slot].maxLostClaims ?? NewJob.defaultMaxLostClaims
        let counted = lost - (slots[slot].lostClaimCount - slots[slot].counted.lostClaims)
        let pauseEnds = now.adding(milliseconds: Int64(backoffMilliseconds(slot, failures: counted)))
        changeRare(of: slot) {
            $0.lostClaims = lost
            $0.notBefore = pauseEnds
        }
        endClaim(slot, to: .unclaimed)
        sendToBack(slot)
        note(.failed, of: slot)
        becomeReadyOrWait(slot)
        emit(.leaseExpired, slot, owner: owner, fence: fence, into: &events)
        if most > 0, counted >= most {
            trashUnclaimed(slot, because: Self.claimsLost, into: &events)
        } else if slots[slot].has(.isSuperseded) {
            trashUnclaimed(slot, because: Self.superseded, into: &events)
        } else {
            expireIfOverdue(slot, into: &events)
        }
    }

    /// The `last_failure` of a job that lost too many claims.
    static let claimsLost = "claims lost"

    /// Trashes the job if its expiry time has passed. A claimed job expires only when its claim ends.
    mutating func expireIfOverdue(_ slot: Slot, into events: inout [JobEvent]) {
        guard let moment = slots[slot].expiresOn, moment <= now else { return }
        expire(slot, into: &events)
    }

    /// Trashes a job that was not claimed before its expiry time.
    mutating func expire(_ slot: Slot, into events: inout [JobEvent]) {
        trashUnclaimed(slot, because: "expired", into: &events)
    }

    /// Frees the slot of a job that is in no order any more.
    mutating func free(_ slot: Slot) {
        if slots[slot].extras != nil { parentIndex.remove(slots[slot], in: slot) }
        slots.bytes -= slots.cost(of: slot)
        slots.remove(slot)
    }

    /// Changes fields that most jobs leave empty, and updates the accounted size.
    mutating func changeRare(of slot: Slot, _ change: (inout RareFields.Values) -> Void) {
        let old = slots[slot].rareCost
        let wasRanked = slots[slot].rank > 0
        slots[slot].rare = RareFields.changing(slots[slot].rare, change)
        let growth = slots[slot].rareCost - old
        slots.bytes += growth
        guard slots[slot].isOnBoard else { return }
        boards[slots[slot].board].bytes.all += growth
        guard wasRanked || slots[slot].rank > 0 else { return }
        let before = slots.baseCost(of: slot) + old
        boards[slots[slot].board].bytes.ranked += (slots[slot].rank > 0 ? before + growth : 0) - (wasRanked ? before : 0)
    }
}
