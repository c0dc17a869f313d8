/// Groups come and go with their jobs, and follow their board's policies.
extension BoardMachine {
    /// The number of groups in the cluster.
    package var groupCount: Int { groups.count }

    /// The group of a job that is on a board or in the trash; nil if it has none.
    @inline(__always)
    func group(of slot: Slot) -> GroupIndex? { slots[slot].extras?.values.group == nil ? nil : groups.index(ofJob: slot) }

    func rule(for group: String, on board: BoardIndex) -> Group.Rule? { boards[board].policy?.values.groups.rule(for: group) }

    /// Adds a group, under the policy that applies to it.
    mutating func add(_ group: Group) -> GroupIndex {
        let index = groups.add(group)
        groups.setRule(rule(for: group.name, on: group.board), of: index)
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
        let isInherited = slots[slot].isGroupInherited
        let place = (UInt64(JobCaller.longestLead) - lead) << 58 | position
        groups.move(job: slot, inLineAt: place, isInherited: isInherited, from: old, to: new)
        let index = groups.index(ofJob: slot)
        offer(index)
        if old == .claimed, new == .complete, format.has(.groupSuccesses) {
            batches[GroupKey(board: board, name: name)]?.successes += 1
        }
        guard old != nil, groups[index].jobCount == 0 else { return }
        guard !isInherited else { return dropGroupIfUnused(index) }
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
        groups[index].jobCount == 0 && groups[index].trashed == 0 && groups[index].limits.pace.due == nil
            && groups[index].inherited.isEmpty && groups[index].limits.pause == nil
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
        let end = groups[index].limits.pause?.until?.milliseconds
        let due = groups[index].limits.pace.due.map { min($0, end ?? $0) } ?? end
        return due.map { Timer(deadline: $0, position: groups[index].serial, owner: .group(index)) }
    }

    mutating func updatePace(of index: GroupIndex, countingClaim: Bool = false) {
        guard !groups[index].rates.isEmpty || groups[index].limits.pace.due != nil else { return }
        if let timer = timer(ofGroup: index) { timers.remove(timer) }
        groups.updatePace(of: index, at: now, countingClaim: countingClaim)
        if let timer = timer(ofGroup: index) { timers.insert(timer) }
    }

    /// To be called before an unstarted claim ends, or a worker that lacks the task could use up a slow rate.
    mutating func refundClaim(of slot: Slot) {
        if !groups.shared.isEmpty, let start = slots[slot].claimedOn { chargeSharedRates(for: slot, refundingClaimAt: start) }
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
