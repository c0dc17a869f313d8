/// The operations that need a claim.
extension BoardMachine {
    /// The slot of a job whose current claim matches. Throws `not_found`, `not_claimed`, `not_owner` or `stale_fence`.
    @inline(__always)
    func held(_ credential: ClaimCredential) throws(JobboardError) -> Slot {
        let slot = try claimed(credential.job, on: credential.board)
        let owner = slots.owner(of: slot) ?? ""
        guard owner == credential.who else {
            throw JobboardError(
                .notOwner, "job \(credential.job) is claimed by \(owner), not by \(credential.who)", owner: owner,
                fence: slots[slot].fence, leaseUntil: slots[slot].leaseUntil)
        }
        if let fence = credential.fence, let current = slots[slot].fence, fence != current {
            throw JobboardError(
                .staleFence, "fence \(fence) is not that of the current claim of job \(credential.job), which is \(current)",
                owner: owner, fence: current, leaseUntil: slots[slot].leaseUntil)
        }
        return slot
    }

    /// The slot of a claimed job, of any owner. Throws `not_found` or `not_claimed`.
    @inline(__always)
    func claimed(_ id: JobID, on board: String) throws(JobboardError) -> Slot {
        let slot = try find(id, on: board)
        switch slots[slot].state {
        case .claimed: return slot
        case .unclaimed: throw JobboardError(.notClaimed, "job \(id) is not claimed")
        case .complete: throw JobboardError(.notClaimed, "job \(id) is complete")
        case .trashed: throw JobboardError(.notClaimed, "job \(id) is trashed")
        }
    }

    /// Renews the lease. A claim that a session owns has none, and goes on living with its session.
    mutating func extend(
        _ slot: Slot, leaseMilliseconds: UInt32?, progress: [UInt8]?, events: inout [JobEvent]
    ) -> Job {
        if slots[slot].session == nil {
            let until = leaseEnd(slot, leaseMilliseconds)
            disarmLease(slot)
            slots[slot].extendLease(until: until)
            timers.insert(timer(.lease, until, of: slot))
        }
        touchClaim(of: slot)
        if let progress { changeRare(of: slot) { $0.progress = progress } }
        emit(.extended, slot, owner: slots.owner(of: slot), fence: slots[slot].fence, into: &events)
        return job(in: slot).withoutBody
    }

    /// Gives the job back. It keeps its position in the posting order and becomes claimable at once, or after the delay. A
    /// failure without a delay causes a backoff, and one too many trashes the job. So does an expiry time that has passed
    /// meanwhile.
    mutating func abandon(
        _ slot: Slot, delayMilliseconds: UInt64?, failure: String?, isUnstarted: Bool = false, isByOwner: Bool = true,
        events: inout [JobEvent]
    ) -> Job {
        if slots[slot].has(.isLastClaim) { return abandonLastClaim(slot, failure: failure, isByOwner: isByOwner, into: &events) }
        if isUnstarted {
            slots[slot].uncountClaim()
            // Workers also say so of a run that has begun, and that they postpone.
            if delayMilliseconds ?? 0 == 0, slots[slot].steps.isEmpty { refundClaim(of: slot) }
        }
        let owner = slots.owner(of: slot)
        let fence = slots[slot].fence
        liftHold(of: slot)
        var delay = delayMilliseconds
        if let failure {
            if slots[slot].failureCount < .max { slots[slot].failureCount += 1 }
            changeRare(of: slot) { $0.lastFailure = failure }
            if let most = slots[slot].maxFailures, slots[slot].counted.failures >= most {
                if !isByOwner { noteCancelledRun(of: slot) }
                return trashClaimed(slot, because: failure, into: &events)
            }
            delay = delay ?? backoffMilliseconds(slot, failures: slots[slot].counted.failures)
        }
        if !isByOwner { noteDisplacedRun(of: slot) }
        endClaim(slot, to: .unclaimed)
        if failure != nil {
            sendToBack(slot)
            note(.failed, of: slot)
        } else if slots[slot].extras?.values.turn != nil, format.has(.keptTurns) {
            set(.keepsTurn, true, of: slot)
        }
        if let delay {
            let moment = now.adding(milliseconds: Int64(clamping: delay))
            changeRare(of: slot) { $0.notBefore = moment }
        }
        becomeReadyOrWait(slot)
        let text = isUnstarted ? JobEvent.unstarted : failure
        emit(failure == nil ? .abandoned : .failed, slot, owner: owner, fence: fence, failure: text, into: &events)
        if failure != nil, slots[slot].has(.isSuperseded) {
            trashUnclaimed(slot, because: Self.superseded, into: &events)
        } else {
            expireIfOverdue(slot, into: &events)
        }
        return job(in: slot).withoutBody
    }

    /// The pause after a failure: one second, doubled after each further one, up to five minutes, unless the board has other
    /// bounds. From format 2 on it is up to a quarter shorter, so that jobs which fail together don't return together.
    @inline(__always)
    func backoffMilliseconds(_ slot: Slot, failures: UInt32) -> UInt64 {
        let settings = boards[slots[slot].board].policy?.settings
        let first = settings?.firstBackoffMilliseconds ?? 1000
        let doublings = min(max(0, Int(failures) - 1), first.leadingZeroBitCount)
        let pause = min(settings?.longestBackoffMilliseconds ?? max(300_000, first), first << doublings)
        guard format.has(.backoffJitter) else { return pause }
        var jitter = Mixer()
        jitter.combine(slots[slot].id)
        jitter.combine(UInt64(failures))
        return pause - jitter.value % (pause / 4 + 1)
    }

    /// Takes the claim away from its owner, which is refused from then on. No failure and no lost claim is counted.
    mutating func release(_ slot: Slot, because reason: String, toTrash: Bool, into events: inout [JobEvent]) -> Job {
        if slots[slot].has(.isLastClaim), !toTrash || format.has(.carefulRestores) {
            return releaseLastClaim(slot, because: reason, into: &events)
        }
        if toTrash { return trashUnderOwner(slot, because: reason, into: &events) }
        noteDisplacedRun(of: slot)
        let owner = slots.owner(of: slot)
        let fence = slots[slot].fence
        endClaim(slot, to: .unclaimed)
        becomeReadyOrWait(slot)
        emit(.abandoned, slot, owner: owner, fence: fence, failure: reason, into: &events)
        expireIfOverdue(slot, into: &events)
        return job(in: slot).withoutBody
    }
}
