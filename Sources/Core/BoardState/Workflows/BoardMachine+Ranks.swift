/// Carries out what `RankedJobs` decides. A ready job whose rank changes must move in all the orders that list it.
extension BoardMachine {
    /// The job's group keeps its turn, although the job leaves its queue for a moment.
    mutating func setRank(_ rank: UInt8, of slot: Slot) {
        guard rank != slots[slot].rank, format.has(.ranks) else { return }
        let wasReady = slots[slot].isReady
        let claims = slots[slot].state == .claimed ? 1 : 0
        if wasReady {
            if let index = group(of: slot) { groups.keepTurn(of: index, slots[slot].priority) }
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
        for job in RankedJobs.jobs(promotedWith: slot, to: rank, in: slots) { setRank(rank, of: job) }
    }

    /// Gives the workflows of earlier formats their ranks.
    mutating func rankFamilies() {
        for slot in slots.indices where slots[slot].workflow != nil {
            if let hook = unfinishedHookJob(of: slot) { promote(hook, to: JobRecord.awaitedRank) }
            guard slots[slot].isOnBoard else { continue }
            let rank = RankedJobs.plainRank(of: slots[slot], isAwaited: calls.isAwaited(slots[slot]))
            setRank(max(slots[slot].rank, rank), of: slot)
            for child in pendingChildren(of: slot) { promote(child, to: JobRecord.awaitedRank) }
        }
    }

    /// The job that a claim with a least rank gets. May complete an index of names.
    mutating func firstRanked(for want: ClaimNext, _ board: BoardIndex, _ priority: JobPriority) -> Slot? {
        var first: Slot?
        for name in want.queues where boards[board].policy?.stopsClaims(of: name) != true {
            let own = firstUngrouped(name, board, priority)
            first = earlier(first, own)
        }
        if let first, slots[first].rank >= want.minRank { return first }
        return ranked.firstInGroups(
            for: want, on: board, priority, policy: boards[board].policy, slots: slots, groups: groups, most: limits.pageScan)
    }
}
