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

    /// Adds a claim with a known start to its lane.
    @inline(__always)
    mutating func listClaim(of slot: Slot, fence: UInt64) {
        lanes[lane(of: slot)].claims.insert(OrderedJob(position: fence, slot: slot))
    }

    @inline(__always)
    mutating func forgetClaimStart(of slot: Slot) {
        guard slots[slot].hasClaimStart, let fence = slots[slot].fence else { return }
        lanes[lane(of: slot)].claims.remove(OrderedJob(position: fence, slot: slot))
        slots[slot].hasClaimStart = false
        if slots[slot].rare?.values.claimedOn != nil { changeRare(of: slot) { $0.claimedOn = nil } }
    }

    func oldestClaim(on board: BoardIndex) -> JobTimestamp? {
        JobPriority.allCases.compactMap { lanes[lane(board, $0)].claims.first.flatMap { slots[$0.slot].claimedOn } }.min()
    }
}
