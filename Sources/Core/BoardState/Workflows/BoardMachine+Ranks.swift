/// When room is short, workflows that have begun go first, so that a backlog of them can end. See `Docs/Design/Workflows.md`.
extension BoardMachine {
    /// The accounted size of a board's jobs that have begun, or that others wait for.
    package func rankedBytes(on board: String) -> Int { boards.indexes[board].map { boards[$0].bytes.ranked } ?? 0 }

    package func awaitedJobs(on names: [String]) -> AwaitedJobs {
        let counts = names.compactMap { boards.indexes[$0].flatMap { ranked.awaited[$0] } }
        return AwaitedJobs(ready: counts.reduce(0) { $0 + $1.ready }, claimed: counts.reduce(0) { $0 + $1.claimed })
    }

    /// The number of callers above a job.
    package func callDepth(of id: JobID, on board: String) -> Int {
        (try? find(id, on: board)).map { lineage(of: $0).count - 1 } ?? 0
    }

    /// The rank of the children that a job calls now. Of two workflows, the one that has come further ends sooner.
    func rankOfChildren(of caller: Slot) -> UInt8 {
        guard format.has(.ranks) else { return 0 }
        let rank = max(1, Int(slots[caller].rank)) + 1 + Int(slots[caller].steps.lastOrder)
        return UInt8(min(rank, Int(JobRecord.highestRank)))
    }

    /// Keeps the job's group its turn.
    mutating func setRank(_ rank: UInt8, of slot: Slot) {
        guard rank != slots[slot].rank, format.has(.ranks) else { return }
        let (wasReady, claims) = (slots[slot].isReady, slots[slot].state == .claimed ? 1 : 0)
        if wasReady {
            if let index = group(of: slot) { groups.holdTurn(of: index, slots[slot].priority) }
            leaveReady(slot)
        }
        ranked.countClaim(of: slots[slot], -claims)
        changeWorkflow(of: slot) { $0.rank = rank }
        ranked.countClaim(of: slots[slot], claims)
        guard wasReady else { return }
        becomeReady(slot)
        groups.releaseTurn()
    }

    /// A workflow waits for this job, and so also for the jobs that it comes after.
    mutating func promote(_ slot: Slot, to rank: UInt8) {
        guard slots[slot].isOnBoard else { return }
        let before = slots[slot].extras?.values.after.compactMap { slots.find($0.id, on: slots[slot].board) } ?? []
        for job in [slot] + before where slots[job].isOnBoard && slots[job].rank < rank { setRank(rank, of: job) }
    }

    /// The rank of a job that has none from earlier.
    func plainRank(of slot: Slot) -> UInt8 {
        let job = slots[slot]
        if job.workflow?.values.caller != nil || calls.isAwaited(job) {
            return JobRecord.awaitedRank
        }
        return job.hasWaited || !job.steps.isEmpty && job.extras?.values.turn == nil ? 1 : 0
    }

    /// Gives the workflows of earlier formats their ranks.
    mutating func rankFamilies() {
        for slot in slots.indices where slots[slot].workflow != nil {
            if let hook = unfinishedHookJob(of: slot) { promote(hook, to: JobRecord.awaitedRank) }
            guard slots[slot].isOnBoard else { continue }
            setRank(max(slots[slot].rank, plainRank(of: slot)), of: slot)
            for child in pendingChildren(of: slot) { promote(child, to: JobRecord.awaitedRank) }
        }
    }

    // MARK: Claims with a least rank

    mutating func firstRanked(for want: ClaimNext, _ board: BoardIndex, _ priority: JobPriority) -> Slot? {
        var first: Slot?
        for name in want.queues where boards[board].policy?.stopsClaims(of: name) != true {
            let own = firstUngrouped(name, board, priority)
            first = earlier(first, own)
        }
        if let first, slots[first].rank >= want.minRank { return first }
        return firstRankedInGroups(for: want, board, priority)
    }

    /// Groups don't take turns here. In a `fifo` group, the jobs ahead of one with a rank must run first, whatever theirs.
    func firstRankedInGroups(for want: ClaimNext, _ board: BoardIndex, _ priority: JobPriority) -> Slot? {
        let entries = ranked.inGroups.elements(from: ranked.inGroups.location(after: .init(board: board, priority: priority)))
        for entry in entries.prefix(limits.pageScan) {
            guard entry.board == board, entry.priority == priority, slots[entry.slot].rank >= want.minRank else { break }
            let index = groups.index(ofJob: entry.slot)
            let slot = groups[index].isFIFO ? groups[index].unclaimed?.first(.normal)?.slot ?? entry.slot : entry.slot
            guard groups[index].isOpen, slots[slot].isReady, want.includes(slots[slot].priority) else { continue }
            let name = slots.name(of: slot)
            let isAskedFor = !want.isByName || want.name == name || want.names.contains(name)
            if isAskedFor, boards[board].policy?.stopsClaims(of: name) != true { return slot }
        }
        return nil
    }
}
