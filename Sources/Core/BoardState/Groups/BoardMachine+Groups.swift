/// Groups come and go with their jobs, and follow their board's policies.
extension BoardMachine {
    /// The number of groups in the cluster.
    package var groupCount: Int { groups.count }

    /// The group of a job that is on a board or in the trash; nil if it has none.
    @inline(__always)
    func group(of slot: Slot) -> GroupIndex? { slots[slot].extras?.values.group == nil ? nil : groups.index(ofJob: slot) }

    func rule(for group: String, on board: BoardIndex) -> GroupRule? {
        boards[board].policy.flatMap { GroupRule.first(of: $0.values.groups, for: group) }
    }

    private func sharedRule(for group: String, on board: BoardIndex) -> Group.Rule? {
        guard let policy = boards[board].policy else { return nil }
        return GroupRule.index(in: policy.values.groups, for: group).map { policy.groupRules[$0] }
    }

    /// Adds a group, under the policy that applies to it.
    mutating func add(_ group: Group) -> GroupIndex {
        let index = groups.add(group)
        groups.setRule(sharedRule(for: group.name, on: group.board), of: index)
        boards[group.board].flow.groups += 1
        return index
    }

    /// Follows a job's change of state. `old` is nil for a new job, `new` for one that is purged.
    mutating func move(_ slot: Slot, inGroup name: String, from old: JobState?, to new: JobState?) {
        let board = slots[slot].board
        let position = slots[slot].position
        if old == nil {
            let group = groups.find(name, on: board) ?? add(Group(name: name, board: board, serial: position))
            groups.assign(job: slot, named: slots.name(of: slot), to: group)
        }
        // A child goes before the callers that wait for it.
        let lead = UInt64(slots[slot].lead)
        groups.move(job: slot, inLineAt: (UInt64(JobCaller.longestLead) - lead) << 58 | position, from: old, to: new)
        let index = groups.index(ofJob: slot)
        offer(index)
        guard old != nil, groups[index].jobCount == 0 else { return }
        let source = DependencySource.group(groups[index].serial)
        // While a large batch is restored, its workers empty it again and again. That is no news to dependants in the trash.
        let isNews =
            cascades.isGroupWhole(trashedParts: groups[index].trashed)
            || new != nil && (dependencies.hasExposed(source) || pendingVisit(of: source, on: board)?.kind == .revive)
        if isNews { scheduleVisit(of: source, on: board, .check) }
        dropGroupIfUnused(index)
    }

    /// A group stays until its claims are paid for, or a tenant could beat its rate by emptying it.
    func isUnused(group index: GroupIndex) -> Bool {
        groups[index].jobCount == 0 && groups[index].trashed == 0 && groups[index].pace.due == nil
            && !dependencies.hasDependants(.group(groups[index].serial))
    }

    mutating func dropGroupIfUnused(_ index: GroupIndex) {
        guard isUnused(group: index) else { return }
        let board = groups[index].board
        if format.has(.parents) {
            batches.rest(GroupKey(board: board, name: groups[index].name), at: now, most: limits.idleBatches)
        }
        boards[board].flow.groups -= 1
        groups.remove(index, isLast: boards[board].flow.groups == 0)
    }

    // MARK: Rates

    func timer(ofGroup index: GroupIndex) -> Timer? {
        groups[index].pace.due.map { Timer(deadline: $0, position: groups[index].serial, owner: .group(index)) }
    }

    mutating func updatePace(of index: GroupIndex, countingClaim: Bool = false) {
        guard !groups[index].rates.isEmpty || groups[index].pace.due != nil else { return }
        if let timer = timer(ofGroup: index) { timers.remove(timer) }
        groups.updatePace(of: index, at: now, countingClaim: countingClaim)
        if let timer = timer(ofGroup: index) { timers.insert(timer) }
    }

    /// To be called before an unstarted claim ends, or a worker that lacks the task could use up a slow rate.
    mutating func refundClaim(of slot: Slot) {
        guard let index = group(of: slot), format.has(.rateRefunds) else { return }
        groups.refundClaim(of: index, at: slots[slot].lastModified, now: now)
        updatePace(of: index)
    }

    /// The group's timer has fired, or its policy has changed.
    mutating func reconsider(group index: GroupIndex) {
        updatePace(of: index)
        offer(index)
        dropGroupIfUnused(index)
    }

    // MARK: Policies

    /// The board's policies after a command; nil if it changes nothing. Throws `invalid_argument` or `overloaded`.
    func rulesToBe(on board: String, _ pattern: String, _ policy: GroupPolicy, resets: Bool) throws(JobboardError) -> [GroupRule]?
    {
        let index = boards.indexes[board]
        var rules = groupRules(on: board)
        if let offset = rules.firstIndex(where: { $0.pattern.hasSameBytes(as: pattern) }) {
            let old = rules[offset]
            rules[offset] = GroupRule(pattern: old.pattern, policy: resets ? policy : policy.filled(from: old.policy))
            return rules[offset] == old ? nil : rules
        }
        guard rules.count < limits.groupRules else {
            throw JobboardError(
                .invalidArgument, "a board can have at most \(limits.groupRules) group policies; delete one first")
        }
        if index == nil { try checkRoomForBoard() }
        try checkRoomForPolicy(index)
        let offset = rules.firstIndex { pattern.utf8.lexicographicallyPrecedes($0.pattern.utf8) } ?? rules.count
        rules.insert(GroupRule(pattern: pattern, policy: policy), at: offset)
        return rules
    }

    /// Throws `not_found`.
    func rules(on board: String, without pattern: String) throws(JobboardError) -> [GroupRule] {
        let rules = groupRules(on: board)
        guard rules.contains(where: { $0.pattern.hasSameBytes(as: pattern) }) else {
            throw JobboardError(.notFound, "board \(board) has no policy for groups '\(pattern)'")
        }
        return rules.filter { !$0.pattern.hasSameBytes(as: pattern) }
    }

    func groupRules(on board: String) -> [GroupRule] {
        boards.indexes[board].flatMap { boards[$0].policy?.values.groups } ?? []
    }

    mutating func setRules(_ rules: [GroupRule], on name: String, changing pattern: String, into events: inout [JobEvent]) {
        let board = boardForPost(name)
        emit(.changed, ofBoard: board, reason: "group \(pattern)", into: &events)
        changePolicy(of: board) { $0.groups = rules }
        let most = format.has(.fairShares) ? limits.groupsAtOnce : .max
        let matches = matching(pattern, on: board, limit: most)
        for entry in matches { followPolicy(entry) }
        if matches.count == most { schedule(DeferredWork(.whole, .regroup, on: board)) }
        reopen(board)
        dropIfEmpty(board)
    }

    private mutating func followPolicy(_ entry: SortedName) {
        groups.setRule(sharedRule(for: entry.name, on: entry.board), of: entry.index)
        reconsider(group: entry.index)
    }

    /// Gives the next group of a board the policy that now applies to it. Returns what is left to do.
    mutating func regroup(_ work: DeferredWork) -> DeferredWork? {
        let entries = matching("*", on: work.board, from: work.name, limit: 2)
        guard let entry = entries.first else { return nil }
        let rule = sharedRule(for: entry.name, on: entry.board)
        if groups[entry.index].rule?.value != rule?.value {
            groups.setRule(rule, of: entry.index)
            reconsider(group: entry.index)
            reopen(entry.board)
        }
        var rest = work
        rest.name = entries[entries.count - 1].name
        return entries.count > 1 ? rest : nil
    }

    /// The groups that a pattern matches, by name.
    func matching(_ pattern: String, on board: BoardIndex, from start: String = "", limit: Int = .max) -> [SortedName] {
        guard let prefix = GroupRule.prefix(of: pattern) else {
            return groups.find(pattern, on: board).map { [SortedName(board: board, name: groups[$0].name, index: $0)] } ?? []
        }
        var found: [SortedName] = []
        for entry in groups.names.on(board, from: start.utf8.lexicographicallyPrecedes(prefix.utf8) ? prefix : start) {
            guard found.count < limit, entry.name.utf8.starts(with: prefix.utf8) else { break }
            found.append(entry)
        }
        return found
    }
}
