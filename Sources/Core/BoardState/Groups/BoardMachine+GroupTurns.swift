/// Which group's job a claim gets. Ready jobs that have a group are in their group's queues, and in no order of their board.
extension BoardMachine {
    /// This many queues of a group leave `byName` while it is closed. Claims by name skip the others.
    static let hiddenQueues = 16

    // MARK: Queues

    func queueKey(of slot: Slot, in group: GroupIndex) -> GroupQueue.Key {
        let name = HashedText(slots.name(of: slot), hash: groups.nameHash(ofJob: slot))
        return GroupQueue.Key(hashedName: name, group: group, priority: slots[slot].priority)
    }

    /// Adds a job that has become ready to its queue, or removes one that no longer is.
    mutating func updateQueue(of slot: Slot, in index: GroupIndex) {
        let (key, entry, isReady) = (queueKey(of: slot, in: index), namedEntry(slot), slots[slot].isReady)
        var (old, new): (NamedEntry?, NamedEntry?) = (nil, nil)
        groups.changeQueue(key) { queue in
            old = queue.jobs?.first(key.priority)
            if isReady { queue.jobs.insert(entry) } else { queue.jobs.remove(entry) }
            new = queue.jobs?.first(key.priority)
        }
        groups[index].ready += isReady ? 1 : -1
        if isReady { boards[slots[slot].board].flow.limited += 1 } else { boards[slots[slot].board].flow.limited -= 1 }
        if new != old {
            if let new { groups[index].heads.insert(new) }
            if let old { groups[index].heads.remove(old) }
            startOrEndTurns(of: index, key.priority)
            if new == nil {
                groups.removeQueue(key)
            } else if groups[index].heads?.count ?? 0 > Self.hiddenQueues {
                setListed(key, true)
            }
        }
        offer(index)
    }

    /// A group that becomes busy goes behind those that wait for their turn, and before those that have just had it.
    private mutating func startOrEndTurns(of index: GroupIndex, _ priority: JobPriority) {
        let lane = Int(priority.rawValue)
        if groups[index].heads?.first(priority) == nil {
            setPass(of: index, priority, to: 0)
        } else if groups[index].passes[lane] == 0 {
            let now = groups.clocks[groups[index].board]?.now[lane] ?? 0
            let held = groups.heldTurn.flatMap { $0.group == index && $0.priority == priority ? $0.pass : nil }
            setPass(of: index, priority, to: held ?? now &+ groups[index].stride - 1)
        }
    }

    /// `offer` must follow.
    private mutating func setPass(of index: GroupIndex, _ priority: JobPriority, to pass: UInt64) {
        setOpen(index, priority, false)
        groups[index].passes[Int(priority.rawValue)] = pass
    }

    private mutating func setOpen(_ index: GroupIndex, _ priority: JobPriority, _ isOpen: Bool) {
        let bit: UInt8 = 1 << priority.rawValue
        guard (groups[index].listed & bit != 0) != isOpen else { return }
        let turn = groups[index].turn(priority, index: index)
        if isOpen { groups.open.insert(turn) } else { groups.open.remove(turn) }
        groups[index].listed ^= bit
    }

    private mutating func setListed(_ key: GroupQueue.Key, _ isListed: Bool) {
        guard (groups.queue(key)?.listing != nil) != isListed else { return }
        let turn = groups[key.group].turn(key.priority, index: key.group)
        groups.list(key, as: isListed ? turn : nil)
    }

    /// Brings the indexes up to date after any change of a group, and announces the jobs that can be claimed.
    mutating func offer(_ index: GroupIndex) {
        let (board, wasOffered) = (groups[index].board, groups[index].offered)
        for priority in JobPriority.allCases { setOpen(index, priority, next(in: index, priority, named: nil) != nil) }
        let offered = offerable(in: index)
        groups[index].offered = offered
        boards[board].flow.limited += wasOffered - offered
        let queues = groups[index].heads?.count ?? 0
        for offset in 0..<min(queues, Self.hiddenQueues + 1) {
            guard let head = groups[index].heads?.entry(at: offset) else { break }
            let key = queueKey(of: head.slot, in: index)
            let slot =
                groups[index].isFIFO ? next(in: index, key.priority, named: key.name) : groups[index].isOpen ? head.slot : nil
            setListed(key, slot != nil || offset == Self.hiddenQueues)
            if let slot { newlyReadySlots.append(slot) }
        }
        guard queues > Self.hiddenQueues, offered > 0 else { return }
        if groups[index].isFIFO, let oldest = groups[index].unclaimed?.first(.normal) {
            newlyReadySlots.append(oldest.slot)
        } else if wasOffered == 0 {
            reopen(board)
        }
    }

    func offerable(in index: GroupIndex) -> Int {
        guard groups[index].listed != 0 else { return 0 }
        guard !groups[index].isFIFO else { return 1 }
        let rates = groups[index].rule?.value.policy.rates ?? []
        return rates.reduce(min(groups[index].ready, groups[index].freeSlots)) { min($0, $1.effectiveBurst) }
    }

    // MARK: Claims

    /// Whether the group allows a claim of this job, which is ready.
    func allows(_ slot: Slot, in index: GroupIndex) -> Bool {
        groups[index].isOpen && (!groups[index].isFIFO || groups[index].unclaimed?.first(.normal)?.slot == slot)
    }

    /// The job that a claim would get from this group. A claim without a name skips the paused ones.
    func next(in index: GroupIndex, _ priority: JobPriority, named name: String?) -> Slot? {
        guard groups[index].passes[Int(priority.rawValue)] != 0, groups[index].isOpen else { return nil }
        let paused = boards[groups[index].board].policy?.unclaimableNames ?? []
        if groups[index].isFIFO {
            guard let slot = groups[index].unclaimed?.first(.normal)?.slot, slots[slot].isReady, slots[slot].priority == priority
            else { return nil }
            return name.map { $0 == slots.name(of: slot) } ?? !paused.contains(slots.name(of: slot)) ? slot : nil
        }
        if let name {
            let key = GroupQueue.Key(hashedName: HashedText(name), group: index, priority: priority)
            return groups.queue(key)?.jobs?.first(priority)?.slot
        }
        return groups[index].heads?.first(priority) { paused.isEmpty || !paused.contains(slots.name(of: $0.slot)) }?.slot
    }

    /// A group from which the claim can get a job. Without a name, it is the one whose turn it is.
    func openGroup(on board: BoardIndex, _ priority: JobPriority, named name: String?) -> GroupTurn? {
        guard let name else { return groups.open.first(board, priority) }
        return groups.byName[BoardKey(board: board, key: name)]?.first(board, priority) {
            next(in: $0.group, priority, named: name) != nil
        }
    }

    /// The group whose turn it is, for a read: it can't correct the old passes in `byName`, so it looks past them. Examines
    /// at most `pageScan` open groups.
    func groupInTurn(on board: BoardIndex, _ priority: JobPriority, named name: String?) -> GroupTurn? {
        guard let name else { return openGroup(on: board, priority, named: nil) }
        var (best, left) = (nil as GroupTurn?, limits.pageScan)
        _ = groups.byName[BoardKey(board: board, key: name)]?.first(board, priority) { listed in
            // Passes only rise, so no later entry can be better.
            if let best, best < listed { return true }
            guard next(in: listed.group, priority, named: name) != nil else { return false }
            let current = groups[listed.group].turn(priority, index: listed.group)
            (best, left) = (min(best ?? current, current), left - 1)
            return left <= 0
        }
        return best
    }

    /// The job for a claim on a board with groups. `ungrouped`: the first fitting job without a group.
    mutating func nextInTurn(on board: BoardIndex, _ priority: JobPriority, named name: String?, ungrouped: Slot?) -> Slot? {
        while let turn = openGroup(on: board, priority, named: name) {
            let current = groups[turn.group].turn(priority, index: turn.group)
            guard let name, current != turn else { return job(of: turn, named: name, or: ungrouped) }
            // Passes only rise, so the first entry that is up to date is the right one.
            groups.list(GroupQueue.Key(hashedName: HashedText(name), group: turn.group, priority: priority), as: current)
        }
        return ungrouped
    }

    func job(of turn: GroupTurn, named name: String?, or ungrouped: Slot?) -> Slot? {
        if let ungrouped, groups.clocks[turn.board]?.ungrouped[Int(turn.priority.rawValue)] ?? 0 <= turn.pass { return ungrouped }
        return next(in: turn.group, turn.priority, named: name)
    }

    /// Counts the claim of a job that is still ready, on a board with groups.
    mutating func charge(for slot: Slot) {
        let (board, priority) = (slots[slot].board, slots[slot].priority)
        let lane = Int(priority.rawValue)
        var clock = groups.clocks[board] ?? GroupClock()
        if let index = group(of: slot) {
            setPass(of: index, priority, to: clock.serve(groups[index].passes[lane], priority, stride: groups[index].stride))
            updatePace(of: index, countingClaim: true)
        } else {
            let pass = clock.serve(clock.ungrouped[lane], priority, stride: GroupTurn.fullStride)
            clock.ungrouped[lane] = pass
        }
        groups.clocks[board] = clock
    }
}
