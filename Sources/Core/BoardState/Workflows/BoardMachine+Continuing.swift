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
        let (owner, fence, steps) = (slots.owner(of: slot), slots[slot].fence, slots[slot].steps)
        let taken = Set(unread.compactMap(steps.offset(of:))).filter { steps[$0].state == .done }
        let signals = taken.sorted { (steps[$0].order, $0) < (steps[$1].order, $1) }.map { steps[$0] }.compactMap { step in
            step.signal.map { JobSignal($0, value: step.value, sentOn: step.endedOn ?? step.startedOn) }
        }
        for child in pendingChildren(of: slot) { letGo(child) }
        forgetCalls(of: slot, from: 0)
        endAttemptEarly(slot)
        replaceDetails(of: slot, with: details)
        if recordsErrors {
            slots[slot].failureCount = 0
            changeRare(of: slot) { ($0.lastFailure, $0.lostClaims) = (nil, 0) }
        }
        let overcome = Setbacks(failures: slots[slot].failureCount, lostClaims: slots[slot].lostClaimCount)
        changeWorkflow(of: slot) { values in
            (values.steps, values.inbox, values.overcome) = (StepList(), signals + values.inbox, overcome)
            (values.hasWaited, values.needsRaces) = (true, true)
            values.errorRecording = recordsErrors ? .begun : .off
        }
        // It lines up like a new job, so that a loop without a wait doesn't keep a worker for itself.
        changeExtras(of: slot) { [turn = lastPosition + 1] in ($0.checkpoint, $0.turn) = (nil, turn) }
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
        (rest.caller, rest.hookJob) = (old.caller, old.hookJob)
        // A child from before a restore may outlast the job.
        if earlierHookJobs(of: slot).contains(where: isBeforeStart) { (rest.hook, rest.hookJobs) = (old.hook, old.hookJobs) }
        if let first = old.inbox.first, format.has(.stepOrder) {
            rest.lostSignals = UInt32(old.inbox.count)
            let others = old.inbox.count > 1 ? " and \(old.inbox.count - 1) more were" : " was"
            let text = "the signal '\(first.name)'\(others) not received; a loop keeps its signals with continue_with"
            emit(.signalsLost, slot, failure: text, into: &events)
        }
        changeWorkflow(of: slot) { $0 = rest }
    }
}
