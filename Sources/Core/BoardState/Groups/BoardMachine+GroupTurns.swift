/// Which group's job a claim gets. Ready jobs that have a group are in their group's queues, and in no order of their board.
extension BoardMachine {
    // MARK: Queues

    func queueKey(of slot: Slot, in group: GroupIndex) -> GroupQueue.Key {
        let name = HashedText(slots.name(of: slot), hash: groups.nameHash(ofJob: slot))
        return GroupQueue.Key(hashedName: name, group: group, priority: slots[slot].priority)
    }

    /// Adds a job that has become ready to its queue, or removes one that no longer is.
    mutating func updateQueue(of slot: Slot, in index: GroupIndex) {
        let isReady = slots[slot].isReady
        let key = queueKey(of: slot, in: index)
        if slots[slot].isGroupInherited { groups.updateInherited(key, namedEntry(slot), isReady: isReady) }
        groups.updateQueue(key, namedEntry(slot), isReady: isReady)
        boards[slots[slot].board].flow.limited += isReady ? 1 : -1
        offer(index)
    }

    /// Brings the indexes up to date after any change of a group, and announces the jobs that can be claimed.
    mutating func offer(_ index: GroupIndex) {
        let board = groups[index].board
        let wasOffered = groups[index].offered
        for priority in JobPriority.allCases { groups.setOpen(index, priority, next(in: index, priority, named: nil) != nil) }
        groups.updateOffered(of: index)
        let offered = groups[index].offered
        boards[board].flow.limited += wasOffered - offered
        let queues = groups[index].heads?.count ?? 0
        for offset in 0..<min(queues, GroupTable.hiddenQueues + 1) {
            guard let head = groups[index].heads?.entry(at: offset) else { break }
            let key = queueKey(of: head.slot, in: index)
            let slot =
                groups[index].isFIFO ? next(in: index, key.priority, named: key.name) : groups[index].isOpen ? head.slot : nil
            groups.setListed(key, slot != nil || offset == GroupTable.hiddenQueues)
            if let slot { newlyReadySlots.append(slot) }
        }
        guard queues > GroupTable.hiddenQueues, offered > 0 else { return }
        if groups[index].isFIFO, let oldest = groups[index].unclaimed?.first(.normal) { newlyReadySlots.append(oldest.slot) }
        if wasOffered == 0, !groups[index].isFIFO || groups[index].inherited.ready > 0 { reopen(board) }
    }

    // MARK: Claims

    /// Whether the group allows a claim of this job, which is ready.
    func allows(_ slot: Slot, in index: GroupIndex) -> Bool {
        groups.admits(index) && groups.jobAhead(of: slot, in: slots) == nil
    }

    /// The job that a claim would get from this group, if the shared limits allow one. A claim without a name skips the paused
    /// ones.
    func next(in index: GroupIndex, _ priority: JobPriority, named name: String?) -> Slot? {
        guard groups[index].passes[Int(priority.rawValue)] != 0, groups[index].isOpen else { return nil }
        let paused = boards[groups[index].board].policy?.unclaimableNames ?? []
        let isFIFO = groups[index].isFIFO
        let first: Slot?
        if isFIFO, groups[index].inherited.ready == 0 {
            first = nil
        } else if let name {
            let queue = groups.queue(GroupQueue.Key(hashedName: HashedText(name), group: index, priority: priority))
            first = (isFIFO ? queue?.inherited : queue?.jobs)?.first(priority)?.slot
        } else {
            let heads = isFIFO ? groups[index].inherited.heads : groups[index].heads
            first = heads?.first(priority) { paused.isEmpty || !paused.contains(slots.name(of: $0.slot)) }?.slot
        }
        guard isFIFO, let oldest = groups[index].unclaimed?.first(.normal)?.slot, slots[oldest].isReady,
            slots[oldest].priority == priority
        else { return first }
        let fits = name.map { $0 == slots.name(of: oldest) } ?? !paused.contains(slots.name(of: oldest))
        return fits ? earlier(first, oldest) : first
    }

    /// A group from which the claim can get a job. Without a name, it is the one whose turn it is.
    func openGroup(on board: BoardIndex, _ priority: JobPriority, named name: String?) -> GroupTurn? {
        groups.earliestTurn(on: board, priority) { least in
            groups.firstTurn(like: least, named: name) { name == nil || next(in: $0.group, priority, named: name) != nil }
        }
    }

    /// The group whose turn it is, for a read: it can't correct the old passes in `byName`, so it looks past them. Examines
    /// about `pageScan` open groups at most.
    func groupInTurn(on board: BoardIndex, _ priority: JobPriority, named name: String?) -> GroupTurn? {
        guard let name else { return openGroup(on: board, priority, named: nil) }
        var left = limits.pageScan
        return groups.earliestTurn(on: board, priority) { least in
            var best = nil as GroupTurn?
            _ = groups.firstTurn(like: least, named: name) { listed in
                // Passes only rise, so no later entry can be better.
                if let best, best < listed { return true }
                guard next(in: listed.group, priority, named: name) != nil else { return false }
                let current = groups[listed.group].turn(priority, index: listed.group)
                best = min(best ?? current, current)
                left = left - 1
                return left <= 0
            }
            return best
        }
    }

    /// The job for a claim on a board with groups. `ungrouped`: the first fitting job without a group.
    mutating func nextInTurn(on board: BoardIndex, _ priority: JobPriority, named name: String?, ungrouped: Slot?) -> Slot? {
        currentTurn(on: board, priority, named: name).map { job(of: $0, named: name, or: ungrouped) } ?? ungrouped
    }

    /// The group whose turn it is among those with a fitting job.
    mutating func currentTurn(on board: BoardIndex, _ priority: JobPriority, named name: String?) -> GroupTurn? {
        while let turn = openGroup(on: board, priority, named: name) {
            // Passes only rise, so the first entry that is up to date is the right one.
            if let name, groups.refresh(turn, named: name) { continue }
            return turn
        }
        return nil
    }

    func job(of turn: GroupTurn, named name: String?, or ungrouped: Slot?) -> Slot? {
        ungrouped != nil && comesAfterUngrouped(turn) ? ungrouped : next(in: turn.group, turn.priority, named: name)
    }

    func comesAfterUngrouped(_ turn: GroupTurn) -> Bool {
        groups.clock(of: turn.board)?.ungrouped[Int(turn.priority.rawValue)] ?? 0 <= groups.boardPass(of: turn)
    }

    /// Counts the claim of a job that is still ready, on a board with groups.
    mutating func charge(for slot: Slot) {
        let index = group(of: slot)
        groups.charge(index, on: slots[slot].board, slots[slot].priority)
        if let index { updatePace(of: index, countingClaim: true) }
    }
}
