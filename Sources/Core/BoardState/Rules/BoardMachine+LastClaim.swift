/// At most once: a claim with the mark `isLastClaim` never gives its job back to the board. See `Docs/Design/Board.md`.
extension BoardMachine {
    /// Begins the `last_failure` of a job whose last claim has ended without a word on its work.
    package static let outcomeUnknown = "outcome unknown: "

    /// For the commands that end a claim so that a later one goes on. Throws `invalid_argument`.
    func checkMayRunAgain(_ slot: Slot) throws(JobboardError) {
        if slots[slot].has(.isLastClaim) { throw StoredRefusal(.lastClaim, ["\(slots[slot].id)"]).error }
    }

    mutating func abandonLastClaim(_ slot: Slot, failure: String?, isByOwner: Bool, into events: inout [JobEvent]) -> Job {
        if failure != nil, slots[slot].failureCount < .max { slots[slot].failureCount += 1 }
        let unknown = Self.outcomeUnknown + (failure ?? "abandoned")
        guard isByOwner else { return trashUnderOwner(slot, because: unknown, into: &events) }
        return trashClaimed(slot, because: failure ?? unknown, into: &events)
    }

    mutating func releaseLastClaim(_ slot: Slot, because reason: String, into events: inout [JobEvent]) -> Job {
        let short = Self.outcomeUnknown + "released"
        let full = short + ": " + reason
        let fits = !reason.isEmpty && full.utf8.count <= limits.failureBytes
        return trashUnderOwner(slot, because: fits ? full : short, into: &events)
    }

    mutating func loseLastClaim(_ slot: Slot, into events: inout [JobEvent]) {
        let how = slots[slot].session == nil ? "lease expired" : "session expired"
        if slots[slot].lostClaimCount < .max { changeRare(of: slot) { $0.lostClaims += 1 } }
        _ = trashClaimed(slot, because: Self.outcomeUnknown + how, into: &events)
    }
}
