/// A job may be trashed in the middle of a step. Its compensation, and its next run, wait until that step is recorded.
extension BoardMachine {
    /// To be called before a job is trashed without its owner's knowledge. Older workers would never report the end.
    mutating func noteCancelledRun(of slot: Slot) {
        guard slots[slot].ownerSeesRaces, let owner = slots.owner(of: slot), let fence = slots[slot].fence else { return }
        var run = CancelledRun(owner: owner, fence: fence, until: now.adding(milliseconds: limits.windUpMilliseconds))
        run.holdsRestore = !slots[slot].steps.isEmpty || slots[slot].workflow?.values.hook != nil
        changeWorkflow(of: slot) { $0.cancelledRun = run }
    }

    /// Likewise before a claim is taken away, since the job may be trashed before it is claimed again.
    mutating func noteDisplacedRun(of slot: Slot) {
        if slots[slot].workflow?.values.hook != nil { noteCancelledRun(of: slot) }
    }

    func unendedRun(of slot: Slot) -> CancelledRun? { slots[slot].cancelledRun.flatMap { $0.until > now ? $0 : nil } }

    /// Whether the job's delay is there for a cancelled run: its own, or its parent's.
    func waitsForCancelledRun(_ slot: Slot) -> Bool {
        let parent = slots[slot].extras?.values.parents?.poster.flatMap { slots.find($0.id, on: slots[slot].board) }
        return [slot, parent].contains { $0.flatMap(unendedRun).map { $0.until == slots[slot].notBefore } == true }
    }

    func planWindUp(of claim: ClaimCredential, _ steps: [NewStep], hasEnded: Bool) throws(JobboardError) -> Plan {
        let slot = try find(claim.job, on: claim.board)
        guard let run = unendedRun(of: slot), run.owner == claim.who, claim.fence ?? run.fence == run.fence else {
            throw StoredRefusal(.noCancelledRun, ["\(claim.job)"]).error
        }
        guard !run.isReset else { return .windUp(slot, steps, hasEnded: hasEnded) }
        let old = slots[slot].workflow?.values ?? JobWorkflow.Values()
        var recording = Recording(slot: slot, want: StepRequest(claim, steps: steps))
        recording.steps = steps.filter { old.steps.offset(of: $0.name) == nil }.map { ($0, nil) }
        _ = try checkRoom(for: recording, in: old)
        return .windUp(slot, recording.steps.map(\.new), hasEnded: hasEnded)
    }

    mutating func windUp(_ slot: Slot, _ new: [NewStep], hasEnded: Bool, into events: inout [JobEvent]) -> Job {
        guard let run = slots[slot].cancelledRun else { fatalError("job \(slots[slot].id) has no run to wind up") }
        let hook = run.hookJob.flatMap { slots.find($0, on: slots[slot].board) }
        if !new.isEmpty {
            let steps = new.map { JobStep($0, at: now) }
            if !run.isReset { append(late: steps, to: slot) }
            if let hook, let undone = slots[hook].workflow?.values.undone {
                let known = StepList(undone)
                keep(undone + steps.filter { known.offset(of: $0.name) == nil }, for: hook)
            }
            emit(.recordedLate, slot, owner: run.owner, fence: run.fence, failure: summary(of: new.map(\.name)), into: &events)
        }
        guard hasEnded else { return job(in: slot).withoutOwnerOrBody }
        changeWorkflow(of: slot) { $0.cancelledRun = nil }
        stopWaiting(for: run, slot, until: nil)
        for case let hook? in [hook, slots[slot].workflow?.values.hookJob.flatMap { slots.find($0, on: slots[slot].board) }] {
            stopWaiting(for: run, hook, until: slots[slot].workflow?.values.hook?.moment(at: slots[hook].createdOn))
        }
        return job(in: slot).withoutOwnerOrBody
    }

    private mutating func append(late steps: [JobStep], to slot: Slot) {
        var list = slots[slot].steps
        // A late step doesn't show that the run has handled an error, least of all that of a child cancelled with it.
        for offset in stepsToReopen(of: slot) where slots[slot].state == .trashed && list[offset].hasFailed {
            list[offset].isUnhandled = true
        }
        for step in steps { list.append(numbered(step, among: list)) }
        changeWorkflow(of: slot) { values in
            values.steps = list
            values.cancelledRun?.holdsRestore = true
        }
        if slots[slot].rank == 0 { setRank(1, of: slot) }
    }

    /// Leaves a delay alone that something else has set since.
    private mutating func stopWaiting(for run: CancelledRun, _ slot: Slot, until moment: JobTimestamp?) {
        guard slots[slot].state == .unclaimed, slots[slot].notBefore == run.until else { return }
        leavePlace(slot)
        takePlace(slot, from: moment)
    }
}

extension Job {
    /// For a sender that doesn't hold the claim, whose repeated request could not name the owner.
    var withoutOwnerOrBody: Job {
        var job = withoutBody
        job.owner = nil
        job.fence = nil
        job.claimEnd = nil
        job.ownerSeesRaces = false
        return job
    }
}
