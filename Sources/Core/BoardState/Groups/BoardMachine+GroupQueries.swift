/// What people are told about groups.
extension BoardMachine {
    package func groups(on board: String, matching pattern: String, from name: String, limit: Int) -> GroupsPage {
        let rules = groupRules(on: board)
        var found = boards.indexes[board].map { matching(pattern, on: $0, from: name, limit: limit + 1) } ?? []
        let cursor = found.count > limit ? found.removeLast().name : nil
        var statuses = found.map { status(ofGroup: $0.index) }
        if found.isEmpty, cursor == nil, GroupRule.prefix(of: pattern) == nil {
            statuses = [GroupStatus(name: pattern, rule: GroupRule.first(of: rules, for: pattern))]
        }
        return GroupsPage(rules: rules, groups: statuses, cursor: cursor)
    }

    private func status(ofGroup index: GroupIndex) -> GroupStatus {
        let group = groups[index]
        var status = GroupStatus(name: group.name, rule: group.rule?.value)
        status.unclaimed = group.unclaimed?.count ?? 0
        status.claimed = group.claimed?.count ?? 0
        status.ready = group.ready
        status.trashed = group.trashed
        let reason = limits(of: index).first
        status.limitedBy = reason?.kind
        status.limitedUntil = reason?.until
        if reason == nil, group.isFIFO, group.ready > 0, let oldest = group.unclaimed?.first(.normal), !slots[oldest.slot].isReady
        {
            status.limitedBy = .groupOrder
        }
        return status
    }

    /// What holds back all jobs of a group.
    private func limits(of index: GroupIndex) -> [WaitReason] {
        let group = groups[index]
        var reasons: [WaitReason] = []
        if group.freeSlots <= 0 {
            var reason = WaitReason(.groupLimit, text: group.name, jobs: group.claimed?.count ?? 0)
            reason.waitsFor = ids(of: group.claimed)
            reasons.append(reason)
        }
        if group.pace.isBlocked {
            reasons.append(WaitReason(.groupRate, until: group.pace.due.map(JobTimestamp.init), text: group.name))
        }
        return reasons
    }

    /// What an unclaimed job's group holds against it.
    func groupReasons(of slot: Slot) -> [WaitReason] {
        guard let index = group(of: slot) else { return [] }
        guard groups[index].isFIFO, let oldest = groups[index].unclaimed?.first(.normal), oldest.slot != slot else {
            return limits(of: index)
        }
        var order = WaitReason(.groupOrder, text: groups[index].name)
        order.waitsFor = [slots[oldest.slot].id]
        return [order] + limits(of: index)
    }

    /// The first few of these jobs.
    func ids(of jobs: NamedJobs?) -> [JobID] {
        (0..<min(jobs?.count ?? 0, limits.dependencies)).compactMap { jobs?.entry(at: $0) }.map { slots[$0.slot].id }
    }

    /// The refusal of a claim of a ready job that its group holds back; nil if it does not.
    func limitedError(_ slot: Slot) -> JobboardError? {
        guard let reason = groupReasons(of: slot).first else { return nil }
        let why =
            switch reason.kind {
            case .groupLimit: "is at its limit of running jobs"
            case .groupRate: "has used up its rate until \(reason.until ?? now)"
            default: "is fifo and has an older job"
            }
        return JobboardError(.unclaimable, "job \(slots[slot].id) must wait: group \(reason.text ?? "") \(why)", reason: .limited)
    }
}
