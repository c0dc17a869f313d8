package import Primitives

/// A job whose details no reachable node has is *held*: it can't be claimed until a copy returns. Trashing it would run its hooks
/// and fail its dependants, although the copy may only be on a node that is down.
extension BoardMachine {
    package var heldCount: Int { slots.large.held.count }

    /// The oldest held jobs that were posted after this position.
    package func heldJobs(after position: UInt64 = 0, limit: Int) -> [(job: JobLink, details: DetailsReference)] {
        var location = slots.large.held.location(after: OrderedJob(position: position, slot: .nowhere))
        var found: [(job: JobLink, details: DetailsReference)] = []
        while found.count < limit, let held = slots.large.held.element(from: &location) {
            if let reference = slots.reference(of: held.slot) { found.append((link(to: held.slot), reference)) }
            location.moveOn()
        }
        return found
    }

    /// Holds for the unclaimed jobs whose details have these keys. It examines a limited number of jobs from `cursor` on, and
    /// sets that to nil at the end.
    package func holds(forKeys keys: Set<UInt64>, cursor: inout Int?) -> [JobHold] {
        guard let start = cursor else { return [] }
        let end = min(slots.indices.count, start + limits.pageScan)
        var holds = [JobHold]()
        var next = start
        while next < end, holds.count < BoardLimits.holds {
            let slot = Slot(next)
            next += 1
            guard slots[slot].state == .unclaimed, !slots[slot].lacksDetails, let key = slots.reference(of: slot)?.key,
                keys.contains(key)
            else { continue }
            holds.append(JobHold(link(to: slot), key: key, isHeld: true))
        }
        cursor = next < slots.indices.count ? next : nil
        return holds
    }

    /// Whether the job has these details.
    package func has(_ key: UInt64, _ job: JobLink) -> Bool { slot(of: job).flatMap(slots.reference(of:))?.key == key }

    package func hasEffect(_ hold: JobHold) -> Bool { slot(changedBy: hold) != nil }

    private func slot(changedBy hold: JobHold) -> Slot? {
        guard let slot = slot(of: hold.job), slots.reference(of: slot)?.key == hold.key, slots[slot].lacksDetails != hold.isHeld
        else { return nil }
        let state = slots[slot].state
        return !hold.isHeld || state == .unclaimed || state == .claimed && slots[slot].fence == hold.fence ? slot : nil
    }

    mutating func carryOut(_ holds: [JobHold], into events: inout [JobEvent]) {
        for hold in holds {
            guard let slot = slot(changedBy: hold) else { continue }
            switch slots[slot].state {
            case .claimed:
                slots.setHeld(true, slot)
                _ = abandon(slot, delayMilliseconds: nil, failure: nil, isUnstarted: true, events: &events)
            case .unclaimed:
                leavePlace(slot)
                slots.setHeld(hold.isHeld, slot)
                takePlace(slot, from: slots[slot].notBefore)
                emit(.changed, slot, into: &events)
            case .trashed, .complete: slots.setHeld(false, slot)
            }
        }
    }

    /// The unclaimed jobs of a board that wait for nothing but their details.
    func heldCount(on board: BoardIndex) -> Int {
        slots.large.held.elements().count { held in
            let job = slots[held.slot]
            return job.board == board && job.state == .unclaimed && !job.isDependent && !job.isSuspended
        }
    }
}
