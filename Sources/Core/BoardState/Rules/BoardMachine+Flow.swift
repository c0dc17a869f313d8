/// What groups, schedules and dependencies add to the other rules.
extension BoardMachine {
    /// Follows a change of state of a job that has extras. `old` is nil for a new job, `new` for one that is purged.
    mutating func moveInFlow(_ slot: Slot, from old: JobState?, to new: JobState?) {
        guard let values = slots[slot].extras?.values else { return }
        let board = slots[slot].board
        let step = (new == .unclaimed ? 1 : 0) - (old == .unclaimed ? 1 : 0)
        if values.isWaiting { boards[board].flow.dependent += step }
        if old != nil, values.afterFailed == .trash { countExposed(slot, step) }
        if old == nil { parentIndex.insert(slots[slot], in: slot) }
        if values.parents != nil { movePins(of: slot, from: old, to: new) }
        let wasLive = old == .unclaimed || old == .claimed
        let isLive = new == .unclaimed || new == .claimed
        if let name = values.schedule, wasLive != isLive {
            let key = BoardKey(board: board, key: name)
            let entry = NamedEntry(position: slots[slot].position, slot: slot, priority: .normal)
            if isLive { schedules.live[key].insert(entry) } else { schedules.live[key].remove(entry) }
        }
        if values.workflow != nil { moveInWorkflow(slot, from: old, to: new) }
        if let name = values.group { move(slot, inGroup: name, from: old, to: new) }
        if new == nil { for source in sources(of: slot) { unlink(slot, from: source) } }
    }

    mutating func changeExtras(of slot: Slot, _ change: (inout JobExtras.Values) -> Void) {
        changeRare(of: slot) { $0.extras = JobExtras.changing($0.extras, change) }
    }

    /// On a board whose `retryOrder` is `last`, the job lines up at the position of its next event. It must not be ready.
    mutating func sendToBack(_ slot: Slot) {
        guard boards[slots[slot].board].policy?.settings.retryOrder == .last else { return }
        changeExtras(of: slot) { [turn = lastPosition + 1] values in
            values.turn = turn
            values.marks.remove(.keepsTurn)
        }
        if slots[slot].rank == 1, !slots[slot].hasWaited { setRank(0, of: slot) }
    }

    mutating func set(_ mark: JobExtras.Marks, _ isSet: Bool, of slot: Slot) {
        guard slots[slot].has(mark) != isSet else { return }
        changeExtras(of: slot) { $0.marks.formSymmetricDifference(mark) }
    }

    // MARK: Time limits

    /// The `last_failure` of a job whose claim has reached its `max_run`.
    package static let ranTooLong = "max_run exceeded"

    /// A claim of a job with extras begins.
    mutating func beginRun(_ slot: Slot) {
        if slots[slot].workflow != nil { forgetCancelledRun(of: slot) }
        guard let limit = slots[slot].extras?.values.maxRunMilliseconds else { return }
        let end = now.adding(milliseconds: Int64(clamping: limit))
        changeExtras(of: slot) { $0.runUntil = end }
        timers.insert(timer(.run, end, of: slot))
    }

    mutating func endRun(_ slot: Slot, isComplete: Bool) {
        set(.isLastClaim, false, of: slot)
        let end = slots[slot].extras?.values.runUntil
        if let end { timers.remove(timer(.run, end, of: slot)) }
        guard end != nil || isComplete && slots[slot].extras?.values.checkpoint != nil else { return }
        changeExtras(of: slot) {
            $0.runUntil = nil
            $0.checkpoint = isComplete ? nil : $0.checkpoint
        }
    }

    // MARK: Posts

    /// Checks the dependencies and quotas of a post's new jobs. `leaving`: a job that the same command consumes. Throws
    /// `not_found`, `quota_exceeded` or `overloaded`.
    /// `caller`: the job whose children they are, if it or an ancestor is on this board.
    func admit(_ jobs: [NewJob], _ steps: [PostStep], on name: String, leaving: Slot?, caller: Slot? = nil) throws(JobboardError)
    {
        let board = boards.indexes[name]
        let callers = caller.map { format.has(.ranks) ? lineage(of: $0) : [$0] } ?? []
        // Callers that fill a quota could never end unless their children may exceed it. Each level of calls adds room for one
        // request, which the levels above can't take.
        func bound(_ most: Int, isWithin: (Slot) -> Bool) -> Int {
            let levels = callers.count(where: isWithin)
            return levels == 0 ? most : 2 * most + levels * limits.stepsAtOnce
        }
        var earlier: Set<JobID> = []
        var added: [GroupKey: Int] = [:]
        var newGroups = 0
        let holders = keyHolders(steps, jobs, on: name)
        var leavers = board.map { keyHolders(supersededBy: jobs, steps, on: $0) } ?? []
        if let leaving, !leavers.contains(leaving) { leavers.append(leaving) }
        var leaversByGroup: [GroupIndex: Int] = [:]
        for slot in leavers where !slots[slot].isGroupInherited {
            if let group = group(of: slot) { leaversByGroup[group, default: 0] += 1 }
        }
        for (index, job) in jobs.enumerated() where steps[index].isNew {
            for id in job.after where !earlier.contains(id) && board.flatMap({ slots.find(id, on: $0) }) == nil {
                if holders[id].map({ $0.index < index }) == true || finishedParent(id, of: job) != nil { continue }
                throw JobboardError(
                    .notFound,
                    "\(Self.which(index, of: jobs.count))after: there is no job \(id) on board \(name), or it is forgotten")
            }
            earlier.insert(job.id)
            guard let group = job.group else { continue }
            let key = GroupKey(board: .nowhere, name: group)
            let found = board.flatMap { groups.find(group, on: $0) }
            if found == nil, added[key] == nil { newGroups += 1 }
            added[key, default: 0] += job.isGroupInherited ? 0 : 1
            guard !job.isGroupInherited, let board, let most = rule(for: group, on: board)?.value.policy.maxJobs else { continue }
            let stays = found.map { groups[$0].jobCount - leaversByGroup[$0, default: 0] } ?? 0
            let room = bound(most) { found != nil && slots[$0].state != .complete && self.group(of: $0) == found }
            guard stays + added[key, default: 0] <= room else {
                throw JobboardError(.quotaExceeded, "group \(group) on board \(name) would exceed its max_jobs of \(most)")
            }
        }
        if newGroups > 0 { try checkRoom(forGroups: newGroups, on: board) }
        if !earlier.isEmpty, leaving == nil, caller == nil, let board { try checkPins(of: board) }
        guard !earlier.isEmpty, let board, let most = boards[board].policy?.settings.maxJobs else { return }
        let counts = boards[board].counts
        let count = counts.unclaimed + counts.claimed - leavers.count + earlier.count
        guard count <= bound(most, isWithin: { slots[$0].board == board }) else {
            throw JobboardError(.quotaExceeded, "board \(name) would exceed its max_jobs of \(most)")
        }
    }

    /// Throws `overloaded`.
    func checkRoom(forGroups count: Int, on board: BoardIndex?) throws(JobboardError) {
        guard hasShare(of: limits.groups, all: groups.count, own: board.map { boards[$0].flow.groups } ?? 0, adding: count) else {
            throw JobboardError(.overloaded, "the cluster has \(groups.count) groups, and at most \(limits.groups) are allowed")
        }
    }

    @inline(__always)
    func hasQuota(_ board: BoardIndex?) -> Bool {
        guard let board else { return false }
        return boards[board].policy?.settings.maxJobs != nil || boards[board].pinned.count > 0
    }
}
