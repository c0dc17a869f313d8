/// A job may be trashed in the middle of a step. Its compensation, and its next run, wait until that step has ended.
extension BoardMachine {
    /// To be called before a job is trashed without its owner's knowledge. Older workers would never report the end.
    mutating func noteCancelledRun(of slot: Slot) {
        guard slots[slot].ownerSeesRaces, let owner = slots.owner(of: slot), let fence = slots[slot].fence else { return }
        var run = CancelledRun(owner: owner, fence: fence, until: now.adding(milliseconds: limits.windUpMilliseconds))
        run.delaysRestore = !slots[slot].steps.isEmpty || slots[slot].workflow?.values.hook != nil
        // A worker that knows attempts reports the end of every run, so not even a first step is repeated beside itself.
        if slots[slot].ownerKnowsAttempts { run.delaysRestore = true }
        changeWorkflow(of: slot) { $0.cancelledRun = run }
    }

    /// Likewise before a claim is taken away, since the job or a caller may be trashed before it is claimed again.
    mutating func noteDisplacedRun(of slot: Slot) {
        let values = slots[slot].workflow?.values
        if values?.hook != nil || values?.caller != nil || slots[slot].has(.isSuperseded) { noteCancelledRun(of: slot) }
    }

    func unendedRun(of slot: Slot) -> CancelledRun? { slots[slot].cancelledRun.flatMap { $0.until > now ? $0 : nil } }

    /// A new run begins. It repeats the steps that ended after the cancel, since they may have stopped early because of it.
    mutating func forgetCancelledRun(of slot: Slot) {
        let steps = slots[slot].steps
        // One that a restore had reopened keeps its place.
        let hasLateSteps = steps.last?.isLate == true || slots[slot].errorRecording.isRequired && steps.contains(where: \.isLate)
        guard slots[slot].cancelledRun != nil || hasLateSteps else { return }
        changeWorkflow(of: slot) { values in
            values.cancelledRun = nil
            guard hasLateSteps else { return }
            var kept = Array(steps)
            while kept.last?.isLate == true { kept.removeLast() }
            for offset in kept.indices where kept[offset].isLate {
                kept[offset].isLate = false
                kept[offset].state = .reopened
                kept[offset].order = 0
            }
            values.steps = StepList(kept)
        }
    }

    /// Whether the job's delay is there for a cancelled run: its own, its parent's, or one below its parent.
    func waitsForCancelledRun(_ slot: Slot) -> Bool {
        let parent = slots[slot].extras?.values.parents?.poster.flatMap { slots.find($0.id, on: slots[slot].board) }
        if let parent, delayedHookJobs(of: parent).contains(slot), searchRuns(below: parent, for: slot).isFound { return true }
        return [slot, parent].contains { $0.flatMap(unendedRun).map { $0.until == slots[slot].notBefore } == true }
    }

    /// Until when the job's compensation, posted at `start`, must wait for runs; nil if it needn't.
    mutating func endOfRuns(before slot: Slot, hookPostedAt start: JobTimestamp, as hook: Slot? = nil) -> JobTimestamp? {
        findsRunsBelow(slot, for: hook) ? start.adding(milliseconds: limits.windUpMilliseconds) : unendedRun(of: slot)?.until
    }

    /// The jobs that this job's hook has posted and that have the longest delay, since they wait for runs to end.
    private func delayedHookJobs(of slot: Slot) -> [Slot] {
        (earlierHookJobs(of: slot) + [unfinishedHookJob(of: slot)].compactMap(\.self)).filter(hasLongestDelay)
    }

    func isDelayedForRuns(_ hook: Slot) -> Bool { hasLongestDelay(hook) && slots[hook].notBefore ?? now > now }

    private func hasLongestDelay(_ hook: Slot) -> Bool {
        isDelayed(hook, until: slots[hook].createdOn.adding(milliseconds: limits.windUpMilliseconds))
    }

    /// The job that waits for this run to end.
    func cancelledJob(of claim: ClaimCredential) throws(JobboardError) -> Slot {
        let slot = try find(claim.job, on: claim.board)
        guard let run = unendedRun(of: slot), run.owner == claim.who, claim.fence ?? run.fence == run.fence else {
            throw StoredRefusal(.noCancelledRun, ["\(claim.job)"]).error
        }
        return slot
    }

    /// The steps of a cancelled run that its job lacks.
    func lateSteps(_ steps: [NewStep], of claim: ClaimCredential) throws(JobboardError) -> [NewStep] {
        let slot = try cancelledJob(of: claim)
        guard slots[slot].cancelledRun?.isReset == false else { return steps }
        let old = slots[slot].workflow?.values ?? JobWorkflow.Values()
        var recording = Recording(slot: slot, want: StepRequest(claim, steps: steps))
        recording.steps = steps.filter { old.steps.lacksResult(of: $0.name) }.map { ($0, old.steps.offset(of: $0.name)) }
        _ = try checkRoom(for: recording, in: old)
        return recording.steps.map(\.new)
    }

    mutating func windUp(_ slot: Slot, _ new: [NewStep], hasEnded: Bool, into events: inout [JobEvent]) -> Job {
        guard let run = slots[slot].cancelledRun else { fatalError("job \(slots[slot].id) has no run to wind up") }
        let hook = run.hookJob.flatMap { slots.find($0, on: slots[slot].board) }
        if !new.isEmpty {
            let steps = new.map { JobStep($0, at: now) }
            if !run.isReset { append(late: steps, to: slot) }
            if let hook, let undone = slots[hook].workflow?.values.undone {
                var known = StepList(undone)
                for step in steps where known.lacksResult(of: step.name) { known.put(step) }
                keep(Array(known), for: hook)
            }
            emit(.recordedLate, slot, owner: run.owner, fence: run.fence, failure: summary(of: new.map(\.name)), into: &events)
        }
        guard hasEnded else { return job(in: slot).withoutOwnerOrBody }
        changeWorkflow(of: slot) { $0.cancelledRun = nil }
        if isDelayed(slot, until: run.until) { reschedule(slot, to: nil) }
        for case let hook? in [hook, unfinishedHookJob(of: slot)] where isDelayed(hook, until: run.until) {
            reschedule(hook: hook, of: slot)
        }
        releaseHooks(above: slot)
        wakeNewerVersion(after: slot)
        return job(in: slot).withoutOwnerOrBody
    }

    /// The nearest first, since a hook waits as long as one below it does. Hooks beyond its reach wait out their delays.
    private mutating func releaseHooks(above slot: Slot) {
        var next = slot as Slot?
        var levels = 0
        var reach = Int(JobCaller.longestLead)
        while let job = next, levels < reach {
            let hooks = delayedHookJobs(of: job)
            for hook in hooks { reschedule(hook: hook, of: job) }
            levels += 1
            next = caller(of: job)
            guard !hooks.isEmpty, format.has(.linearHooks) else { continue }
            if slots[job].state == .trashed, unfinishedHookJob(of: job).map(isDelayedForRuns) == true { return }
            reach = min(levels, limits.steps + limits.pageScan) + Int(JobCaller.longestLead)
        }
    }

    private mutating func append(late steps: [JobStep], to slot: Slot) {
        var list = slots[slot].steps
        for var step in steps {
            step.isLate = true
            list.put(numbered(step, among: list))
        }
        changeWorkflow(of: slot) { values in
            values.steps = list
            values.cancelledRun?.delaysRestore = true
        }
    }

    /// False for a delay that something else has set since.
    private func isDelayed(_ slot: Slot, until moment: JobTimestamp) -> Bool {
        slots[slot].state == .unclaimed && slots[slot].notBefore == moment
    }

    /// A run has ended, so the hook's job waits only for the others, and for its own delay.
    private mutating func reschedule(hook: Slot, of parent: Slot) {
        let start = slots[hook].createdOn
        let own = slots[parent].workflow?.values.hook?.moment(at: start)
        let moment = [own, endOfRuns(before: parent, hookPostedAt: start, as: hook)].compactMap(\.self).max()
        if moment != slots[hook].notBefore { reschedule(hook, to: moment) }
    }

    mutating func reschedule(_ slot: Slot, to moment: JobTimestamp?) {
        leavePlace(slot)
        takePlace(slot, from: moment)
    }
}

extension StepList {
    /// Whether a step's function may still bring a result: the step is unknown, or a restore has reopened it.
    fileprivate func lacksResult(of name: String) -> Bool {
        offset(of: name).map { self[$0].kind == .value && self[$0].state == .reopened } ?? true
    }

    fileprivate mutating func put(_ step: JobStep) {
        if let offset = offset(of: step.name) { self[offset] = step } else { append(step) }
    }
}

extension Job {
    /// For a sender that doesn't hold the claim, whose repeated request could not name the owner.
    var withoutOwnerOrBody: Job {
        var job = withoutBody
        job.forgetClaimStart()
        job.owner = nil
        job.fence = nil
        job.claimEnd = nil
        job.ownerSeesRaces = false
        job.ownerKnowsAttempts = false
        return job
    }
}
