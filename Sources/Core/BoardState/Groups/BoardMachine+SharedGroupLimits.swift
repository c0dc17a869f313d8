/// Limits that hold for groups together. See `Docs/Design/Flow.md`.
extension BoardMachine {
    /// The limit that a job lies directly under; 0 for none.
    func sharedLimit(of slot: Slot) -> SharedGroupLimits.Number {
        group(of: slot).map { groups[$0].limits.sharedLimit } ?? groups.shared[slots[slot].board]?.wholeBoard ?? 0
    }

    /// The number of a board's ready jobs that groups and shared limits hold back.
    func limitedCount(on board: BoardIndex) -> Int {
        let limited = boards[board].flow.limited
        guard boards[board].flow.sharedLimits > 0 else { return limited }
        return limited + (groups.shared[board]?.heldBack(of: boards[board].ready - limited) ?? 0)
    }

    /// Whether a limit with the pattern `*` allows no claim.
    @inline(__always)
    func isAtSharedLimit(_ board: BoardIndex) -> Bool {
        boards[board].flow.sharedLimits > 0 && groups.shared[board].map { !$0.isOpen($0.wholeBoard) } == true
    }

    /// What a limit and those around it hold against a claim.
    func reasons(under number: SharedGroupLimits.Number, on board: BoardIndex) -> [WaitReason] {
        guard let shared = groups.shared[board] else { return [] }
        var reasons: [WaitReason] = []
        for number in shared.chain(from: number) {
            let pattern = shared[number].rule.pattern
            if shared.freeSlots(of: number) <= 0 {
                reasons.append(WaitReason(.sharedLimit, text: pattern, jobs: shared.counts(of: number).claimed))
            }
            if let due = shared[number].pace.spacing.due {
                reasons.append(WaitReason(.sharedRate, until: JobTimestamp(milliseconds: due), text: pattern))
            }
        }
        // An answer has room for a few dozen.
        return Array(reasons.prefix(8))
    }

    // MARK: Claims

    /// `step`: 1 for a claim that has begun, -1 for one that is about to end.
    mutating func countSharedClaim(of slot: Slot, _ step: Int) {
        let board = slots[slot].board
        let number = sharedLimit(of: slot)
        if groups.shared[board]?.countClaims(step, under: number) == true { reopen(board) }
    }

    /// Counts a claim against the rates above a job, or takes back the one that was made at a time.
    mutating func chargeSharedRates(for slot: Slot, refundingClaimAt time: JobTimestamp? = nil) {
        let board = slots[slot].board
        let now = now
        var number = sharedLimit(of: slot)
        while number != 0 {
            changeSharedLimit(number, on: board) { limit in
                let rates = limit.rates
                if let time { limit.pace.refund(claimAt: time, now: now, rates) } else { limit.pace.count(claimAt: now, rates) }
            }
            number = groups.shared[board]?.counts(of: number).outer ?? 0
        }
    }

    // MARK: Timers

    func timer(ofSharedLimit number: SharedGroupLimits.Number, on board: BoardIndex) -> Timer? {
        guard let due = groups.shared[board]?[number].pace.spacing.due, let serial = groups.shared[board]?[number].serial else {
            return nil
        }
        return Timer(deadline: due, position: serial, owner: .board(board, .sharedRate))
    }

    mutating func endSharedWait(_ timer: Timer, on board: BoardIndex) {
        guard let number = groups.shared[board]?.numbers.first(where: { self.timer(ofSharedLimit: $0, on: board) == timer })
        else { preconditionFailure("a deleted shared limit has left its timer") }
        changeSharedLimit(number, on: board) { _ in }
    }

    /// Brings the limit's pace and timer up to date after a change, and wakes the claims that have waited for its rate.
    private mutating func changeSharedLimit(
        _ number: SharedGroupLimits.Number, on board: BoardIndex, _ change: (inout SharedGroupLimit) -> Void
    ) {
        let old = timer(ofSharedLimit: number, on: board)
        if let old { timers.remove(old) }
        let now = now
        func update(_ limit: inout SharedGroupLimit) {
            change(&limit)
            let rates = limit.rates
            limit.pace.update(at: now, rates)
        }
        update(&groups.shared[board, default: SharedGroupLimits()][number])
        if let new = timer(ofSharedLimit: number, on: board) { timers.insert(new) } else if old != nil { reopen(board) }
    }

    // MARK: Setting and deleting

    func sharedRules(on board: BoardIndex) -> [GroupRule] {
        groups.shared[board].map { shared in shared.numbers.map { shared[$0].rule } } ?? []
    }

    /// Throws `invalid_argument` or `overloaded`.
    func planSharedLimit(_ given: GroupPolicy, for pattern: String, on name: String, resets: Bool) throws(JobboardError) -> Plan {
        let rules = boards.indexes[name].map(sharedRules(on:)) ?? []
        if let old = rules.first(where: { $0.pattern.hasSameBytes(as: pattern) })?.policy {
            let policy = resets ? given : given.filled(from: old)
            return policy == old ? .noOp(.done) : .setSharedLimit(policy, on: name, pattern: pattern)
        }
        guard rules.count < limits.sharedGroupLimits else {
            throw StoredRefusal(.tooManySharedLimits, [name, "\(limits.sharedGroupLimits)"]).error
        }
        if boards.indexes[name] == nil { try checkRoomForBoard() }
        return .setSharedLimit(given, on: name, pattern: pattern)
    }

    /// Throws `not_found`.
    func planDeletion(ofSharedLimit pattern: String, on name: String) throws(JobboardError) -> Plan {
        guard let board = boards.indexes[name], groups.shared[board]?.find(pattern) != nil else {
            throw StoredRefusal(.noSharedLimit, [name, pattern]).error
        }
        return .setSharedLimit(nil, on: name, pattern: pattern)
    }

    /// Unlike a policy, a new limit gets all its groups at once, so that it is exact from this command on.
    mutating func setSharedLimit(_ policy: GroupPolicy?, for pattern: String, on name: String, into events: inout [JobEvent]) {
        let board = boardForPost(name)
        emit(.changed, ofBoard: board, reason: "shared limit \(pattern)", into: &events)
        let old = groups.shared[board]?.find(pattern)
        if let policy {
            let rule = GroupRule(pattern: pattern, policy: policy)
            changeSharedLimit(old ?? addSharedLimit(rule, on: board), on: board) { $0.rule = rule }
        } else if let old {
            if let timer = timer(ofSharedLimit: old, on: board) { timers.remove(timer) }
            moveGroups(matching: pattern, on: board, from: old, to: groups.shared[board]?.counts(of: old).outer ?? 0)
            groups.removeSharedLimit(old, on: board)
            boards[board].flow.sharedLimits -= 1
        }
        reopen(board)
        dropIfEmpty(board)
    }

    private mutating func addSharedLimit(_ rule: GroupRule, on board: BoardIndex) -> SharedGroupLimits.Number {
        var limit = SharedGroupLimit(rule: rule, serial: lastPosition)
        limit.lag = groups.clock(of: board)?.now ?? .zero
        let number = add(limit, on: board)
        moveGroups(matching: rule.pattern, on: board, from: groups.shared[board]?.counts(of: number).outer ?? 0, to: number)
        guard rule.pattern == "*", let inGroups = groups.shared[board]?.counts(of: number).claimed else { return number }
        let ungrouped = boards[board].counts.claimed - inGroups
        groups.shared[board]?.countClaims(ungrouped, under: number)
        return number
    }

    mutating func add(_ limit: SharedGroupLimit, on board: BoardIndex) -> SharedGroupLimits.Number {
        boards[board].flow.sharedLimits += 1
        return groups.addSharedLimit(limit, on: board)
    }

    private mutating func moveGroups(
        matching pattern: String, on board: BoardIndex, from old: SharedGroupLimits.Number, to new: SharedGroupLimits.Number
    ) {
        for entry in matching(pattern, on: board) where groups[entry.index].limits.sharedLimit == old {
            var queues: [GroupQueue.Key] = []
            groups[entry.index].heads?.forEach { queues.append(queueKey(of: $0.slot, in: entry.index)) }
            groups.move(entry.index, under: new, queues: queues)
        }
    }
}
