extension BoardMachine {
    /// The slot of a job that can be changed: an unclaimed one, delayed or not. Throws `not_found` or `unclaimable`.
    func changeable(_ id: JobID, on board: String) throws(JobboardError) -> Slot {
        let slot = try find(id, on: board)
        return slots[slot].state == .unclaimed ? slot : try claimable(id, on: board)
    }

    /// Changes the job. It keeps its posting position, and so its place among the jobs of its new priority.
    mutating func change(_ slot: Slot, _ changes: JobChanges, into events: inout [JobEvent]) -> Job {
        leavePlace(slot)
        if let priority = changes.priority { slots[slot].priority = priority }
        changeRare(of: slot) { values in
            if let tags = changes.tags { values.tags = tags }
            if let most = changes.failureLimit {
                values.maxFailures = most == 0 ? nil : most
                values.isMaxFailuresDefault = false
            }
        }
        takePlace(slot, from: changes.notBefore ?? slots[slot].notBefore)
        emit(.changed, slot, into: &events)
        if let moment = changes.notBefore, moment <= now { endBackoffsOfSteps(of: slot, into: &events) }
        return job(in: slot).withoutBody
    }

    /// Takes an unclaimed job out of all orders, so that its priority and delay can be changed.
    mutating func leavePlace(_ slot: Slot) {
        if slots[slot].isReady, let index = group(of: slot), format.has(.keptTurns) {
            groups.keepTurn(of: index, slots[slot].priority)
        }
        leaveReadyOrWait(slot)
        lanes[lane(of: slot)].onBoard.remove(ordered(slot))
    }

    /// Puts the job back into them. `moment`: when it can be claimed; nil for now.
    mutating func takePlace(_ slot: Slot, from moment: JobTimestamp?) {
        let moment = moment.flatMap { $0 > now ? $0 : nil }
        if moment != nil, moment != slots[slot].notBefore, slots[slot].extras?.values.turn != nil, format.has(.keptTurns) {
            set(.keepsTurn, true, of: slot)
        }
        if slots[slot].notBefore != moment { changeRare(of: slot) { $0.notBefore = moment } }
        lanes[lane(of: slot)].onBoard.insert(ordered(slot))
        slots[slot].lastModified = now
        becomeReadyOrWait(slot)
        if slots[slot].extras != nil { groups.releaseTurn() }
    }
}
