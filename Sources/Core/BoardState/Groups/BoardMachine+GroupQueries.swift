/// What people are told about groups.
extension BoardMachine {
    package func groups(on board: String, matching pattern: String, from name: String, limit: Int) -> GroupsPage {
        let index = boards.indexes[board]
        var found = index.map { matching(pattern, on: $0, from: name, limit: limit + 1) } ?? []
        let cursor = found.count > limit ? found.removeLast().name : nil
        var statuses = found.map { status(ofGroup: $0.index) }
        let own = groupRules(on: board)
        if found.isEmpty, cursor == nil, GroupRule.prefix(of: pattern) == nil {
            statuses = [GroupStatus(name: pattern, rule: own.rule(for: pattern)?.value)]
            statuses[0].complete = Int(batches.successes(of: pattern, on: index, named: board))
        }
        let shared = index.map(sharedRules(on:)) ?? []
        let count = own.count + shared.count
        if count <= limits.listedGroupRules { return GroupsPage(rules: own.all + shared, groups: statuses, cursor: cursor) }
        let exact = own[pattern].map { [GroupRule(pattern: pattern, policy: $0)] } ?? []
        let rules = exact + shared.filter { $0.pattern.hasSameBytes(as: pattern) }
        return GroupsPage(rules: rules, ruleCount: count, groups: statuses, cursor: cursor)
    }

    /// All policies and shared limits of a board.
    package func policies(on board: String) -> GroupsPage {
        let shared = boards.indexes[board].map(sharedRules(on:)) ?? []
        return GroupsPage(rules: groupRules(on: board).all + shared, groups: [], cursor: nil)
    }

    private func status(ofGroup index: GroupIndex) -> GroupStatus {
        let group = groups[index]
        var status = GroupStatus(name: group.name, rule: group.limits.rule?.value)
        status.unclaimed = (group.unclaimed?.count ?? 0) + Int(group.inherited.unclaimed)
        status.claimed = group.claimed?.count ?? 0
        status.ready = group.ready
        status.trashed = group.trashed + Int(group.inherited.trashed)
        status.complete = Int(batches[GroupKey(board: group.board, name: group.name)]?.successes ?? 0)
        status.pauseReason = group.limits.pause?.reason
        let reason = limits(of: index).first
        status.limitedBy = reason?.kind
        status.limitedUntil = reason?.until
        if reason == nil, group.isFIFO, group.ready > 0, group.inherited.ready == 0, let oldest = group.unclaimed?.first(.normal),
            !slots[oldest.slot].isReady
        {
            status.limitedBy = .groupOrder
        }
        return status
    }

    /// What holds back all jobs of a group.
    private func limits(of index: GroupIndex) -> [WaitReason] {
        let group = groups[index]
        var reasons: [WaitReason] = []
        if let pause = group.limits.pause {
            reasons.append(WaitReason(.groupPaused, until: pause.until, text: pause.reason))
            reasons[0].name = group.name
        }
        if group.freeSlots <= 0 {
            var reason = WaitReason(.groupLimit, text: group.name, jobs: group.claimed?.count ?? 0)
            reason.waitsFor = ids(of: group.claimed)
            reasons.append(reason)
        }
        if group.limits.pace.isBlocked {
            reasons.append(WaitReason(.groupRate, until: group.limits.pace.due.map(JobTimestamp.init), text: group.name))
        }
        return reasons + self.reasons(under: group.limits.sharedLimit, on: group.board)
    }

    /// What an unclaimed job's group and shared limits hold against it.
    func groupReasons(of slot: Slot) -> [WaitReason] {
        guard let index = group(of: slot) else { return reasons(under: sharedLimit(of: slot), on: slots[slot].board) }
        guard let oldest = groups.jobAhead(of: slot, in: slots) else { return limits(of: index) }
        var order = WaitReason(.groupOrder, text: groups[index].name)
        order.waitsFor = [slots[oldest].id]
        return [order] + limits(of: index)
    }

    /// The first few of these jobs.
    func ids(of jobs: NamedJobs?, withInherited: Bool = true) -> [JobID] {
        let first = (0..<min(jobs?.count ?? 0, limits.dependencies)).compactMap { jobs?.entry(at: $0)?.slot }
        return first.filter { withInherited || !slots[$0].isGroupInherited }.map { slots[$0].id }
    }

    /// The refusal of a claim of a ready job that its group holds back; nil if it does not.
    func limitedError(_ slot: Slot) -> JobboardError? {
        guard let reason = groupReasons(of: slot).first else { return nil }
        if reason.kind == .groupPaused { return StoredRefusal(.groupPaused, ["\(slots[slot].id)", reason.name ?? ""]).error }
        if reason.kind == .sharedLimit || reason.kind == .sharedRate {
            return StoredRefusal(.atSharedLimit, ["\(slots[slot].id)", reason.text ?? ""]).error
        }
        let why =
            switch reason.kind {
            case .groupLimit: "is at its limit of running jobs"
            case .groupRate: "has used up its rate until \(reason.until ?? now)"
            default: "is fifo and has an older job"
            }
        return JobboardError(.unclaimable, "job \(slots[slot].id) must wait: group \(reason.text ?? "") \(why)", reason: .limited)
    }
}
