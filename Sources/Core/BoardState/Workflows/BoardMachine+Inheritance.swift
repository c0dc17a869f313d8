/// What children, follow-ups and `on_trash` jobs take from the job that posts them. It is added after all checks, so it gets no
/// command refused.
extension BoardMachine {
    /// Posts a descendant. A repeated post of it is still recognised, since its content is that without the inheritance.
    mutating func insert(
        _ new: NewJob, on board: BoardIndex, descendingFrom ancestor: Slot, as call: JobCaller? = nil, rank: UInt8 = 0,
        holders: KeyHolders = [:], events: inout [JobEvent]
    ) -> Slot {
        var job = inheriting(new, from: ancestor, isChild: call != nil, on: board)
        // In a `fifo` group, the rest of a superseded job's work would be behind the newer version, which waits for it.
        if let group = new.group, call?.lead ?? 0 == 0, slots[ancestor].state != .complete,
            rule(for: group, on: board)?.value.policy.order == .fifo,
            ancestry(of: ancestor).contains(where: { slots[$0].has(.isSuperseded) })
        {
            job.isGroupInherited = true
        }
        return insert(
            job, on: board, poster: call == nil ? ancestor : nil, caller: call, rank: rank, holders: holders,
            content: new.content(on: boards[board].name), events: &events)
    }

    func inheriting(_ new: NewJob, from ancestor: Slot, isChild: Bool, on board: BoardIndex) -> NewJob {
        guard format.has(.inheritance), slots[ancestor].position > lastPositionWithoutHeirs, new.inherits else { return new }
        var job = new
        if let tags = slots[ancestor].rare?.values.tags, !tags.isEmpty {
            // The oldest ancestor's tags come first, so that a long chain of jobs doesn't push them out.
            job.tags = tags.filter { !new.tags.contains($0) }.prefix(limits.tags - new.tags.count) + new.tags
        }
        guard isChild else { return job }
        if new.priority == .normal, !new.namesNormalPriority { job.priority = slots[ancestor].priority }
        if new.group == nil, board == slots[ancestor].board, let group = slots[ancestor].extras?.values.group {
            job.group = group
            job.isGroupInherited = true
        }
        return job
    }
}

extension JobRecord {
    var isGroupInherited: Bool { extras?.values.isGroupInherited ?? false }
}
