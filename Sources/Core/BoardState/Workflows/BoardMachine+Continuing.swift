/// The two ways in which a run is done with the job's steps: it starts the job again, or consumes it.
extension BoardMachine {
    func continuable(_ claim: ClaimCredential, recordsErrors: Bool) throws(JobboardError) -> Slot {
        let slot = try held(claim)
        try checkMayRunAgain(slot)
        // The next round couldn't tell any more.
        if recordsErrors { try checkCompensated(childrenOf: slot) }
        return slot
    }

    mutating func continueJob(
        _ slot: Slot, with details: [UInt8], unread: [String], recordsErrors: Bool, into events: inout [JobEvent]
    ) -> Job {
        let owner = slots.owner(of: slot)
        let fence = slots[slot].fence
        let steps = slots[slot].steps
        let signals = steps.signals(takenBy: unread)
        let returned = Set(signals.compactMap(\.request))
        closeRequests(takenBy: steps.lazy.filter { !returned.contains($0.request ?? "") }, of: slot)
        continueOutput(of: slot)
        for child in pendingChildren(of: slot) { letGo(child) }
        forgetCalls(of: slot, from: 0)
        endAttemptEarly(slot)
        replaceDetails(of: slot, with: details)
        if recordsErrors {
            slots[slot].failureCount = 0
            changeRare(of: slot) {
                $0.lastFailure = nil
                $0.lostClaims = 0
            }
        }
        let countsAtLastStep = FailureCounts(failures: slots[slot].failureCount, lostClaims: slots[slot].lostClaimCount)
        changeWorkflow(of: slot) { values in
            values.steps = StepList()
            values.inbox = signals + values.inbox
            if !values.inbox.contains(where: { $0.origin.isPosted && $0.post == nil }) { values.lastPost = nil }
            values.stepFailures = 0
            values.countsAtLastStep = countsAtLastStep
            values.hasWaited = true
            values.needsRaces = true
            values.errorRecording = recordsErrors ? .begun : .off
        }
        // It lines up like a new job, so that a loop without a wait doesn't keep a worker for itself.
        changeExtras(of: slot) { [turn = lastPosition + 1] in
            $0.checkpoint = nil
            $0.turn = turn
        }
        let isAwaited = calls.isAwaited(slots[slot])
        if slots[slot].rank == 1 || slots[slot].workflow?.values.caller != nil && !isAwaited { setRank(0, of: slot) }
        changeRare(of: slot) { $0.lastProgress = nil }
        becomeReadyOrWait(slot)
        emit(.continued, slot, owner: owner, fence: fence, into: &events)
        return job(in: slot).withoutBody
    }

    /// To be called before the CONSUMED event. A complete job keeps only what other jobs need.
    mutating func endWorkflow(of slot: Slot, into events: inout [JobEvent]) {
        let old = slots[slot].workflow?.values ?? JobWorkflow.Values()
        var rest = JobWorkflow.Values()
        rest.caller = old.caller
        rest.hookJob = old.hookJob
        rest.stepFailures = old.stepFailures
        // A child from before a restore may outlast the job.
        if earlierHookJobs(of: slot).contains(where: isBeforeStart) {
            rest.hook = old.hook
            rest.hookJobs = old.hookJobs
        }
        // The others go to a successor.
        let lost = old.inbox.filter { !$0.origin.isPosted }
        closeRequests(takenBy: old.steps, of: slot)
        for case let id? in lost.map(\.request) { close(id, of: slot, as: .unanswered) }
        if let first = lost.first, format.has(.stepOrder) {
            rest.lostSignals = UInt32(lost.count)
            let others = lost.count > 1 ? " and \(lost.count - 1) more were" : " was"
            let text = "the signal '\(first.name)'\(others) not received; a loop keeps its signals with continue_with"
            emit(.signalsLost, slot, failure: text, into: &events)
        }
        changeWorkflow(of: slot) { $0 = rest }
    }
}
