/// When claims began. That is a job's `lastModified` until the claim changes it, so most claims store nothing.
extension BoardMachine {
    /// Sets the `lastModified` of a job that stays claimed.
    mutating func touchClaim(of slot: Slot) {
        let start = slots[slot].lastModified
        if slots[slot].hasClaimStart, start != now, slots[slot].rare?.values.claimedOn == nil {
            changeRare(of: slot) { $0.claimedOn = start }
        }
        slots[slot].lastModified = now
    }

    @inline(__always)
    mutating func forgetClaimStart(of slot: Slot) {
        slots[slot].hasClaimStart = false
        if slots[slot].rare?.values.claimedOn != nil { changeRare(of: slot) { $0.claimedOn = nil } }
    }

    // MARK: The oldest claims

    /// For each board and priority.
    private static let maxExaminedInLane = 256
    /// For all boards together: of the timers, and of the sessions' claims.
    private static let maxExaminedClaims = 16_384

    /// Sets `claimedSince`. The rules keep no order of claims, which would cost every claim time. So this is a bounded search,
    /// which may miss the oldest among very many claims or timers.
    func addOldestClaims(to summaries: inout [BoardsPage.Board]) {
        guard format.has(.runningTime) else { return }
        var byOwners: [Int: JobTimestamp]?
        for offset in summaries.indices where summaries[offset].claimed > 0 {
            guard let board = boards.indexes[summaries[offset].name] else { continue }
            let (start, isCertain) = oldestClaimAmongFirstJobs(on: board)
            if !isCertain, byOwners == nil { byOwners = oldestClaimsOfLeasesAndSessions() }
            let starts: [JobTimestamp?] = [start, byOwners?[board.offset]]
            summaries[offset].claimedSince = starts.compactMap { $0 }.min()
        }
    }

    private func oldestClaimAmongFirstJobs(on board: BoardIndex) -> (start: JobTimestamp?, isCertain: Bool) {
        var oldest: JobTimestamp?
        var (unseen, isCertain) = (Int(boards[board].counts.claimed), true)
        for priority in JobPriority.allCases {
            var walk = JobWalk(lanes[lane(board, priority)].onBoard, after: 0, wanted: true)
            var left = Self.maxExaminedInLane
            while unseen > 0, let next = walk.take() {
                let job = slots[next.slot]
                // The rest were posted even later, so none of them was claimed earlier.
                if let oldest, job.createdOn >= oldest { break }
                guard left > 0 else {
                    isCertain = false
                    break
                }
                left -= 1
                if job.state == .claimed { unseen -= 1 }
                if let start = job.claimedOn { oldest = min(oldest ?? start, start) }
            }
        }
        return (oldest, isCertain || unseen == 0)
    }

    /// By the offset of the board. Only looked up, never walked.
    private func oldestClaimsOfLeasesAndSessions() -> [Int: JobTimestamp] {
        var claimed: [Slot] = []
        for timer in timers.elements().prefix(Self.maxExaminedClaims) {
            if case .job(let slot, .lease) = timer.owner { claimed.append(slot) }
        }
        // A session has its oldest claims first.
        let each = max(1, Self.maxExaminedClaims / max(1, owningSessions.count))
        for offset in 0..<owningSessions.capacity {
            for claim in owningSessions[OwningSlot(offset)].claims.prefix(each) { claimed.append(claim.slot) }
        }
        var oldest: [Int: JobTimestamp] = [:]
        for slot in claimed {
            guard let start = slots[slot].claimedOn else { continue }
            let board = slots[slot].board.offset
            oldest[board] = min(oldest[board] ?? start, start)
        }
        return oldest
    }
}
