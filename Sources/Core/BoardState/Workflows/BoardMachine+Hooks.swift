/// What a workflow adds to the way into the trash.
extension BoardMachine {
    /// To be called after the TRASHED event.
    mutating func finishTrashing(_ slot: Slot, into events: inout [JobEvent]) {
        if calls.hasPending { settleCalls(of: slot, into: &events) }
        if slots[slot].isDependent { letGoOfDependencies(of: slot) }
        defer { wakeNewerVersion(after: slot) }
        guard let values = slots[slot].workflow?.values else { return }
        liftHold(of: slot)
        noteTrashedRequests(in: values, of: slot)
        scheduleCancelOfChildren(of: slot)
        if let hook = values.hook, values.hookJob == nil { fire(hook, of: slot, into: &events) }
    }

    /// No quota applies. Only the hard limits do, without which a snapshot could not be loaded.
    private mutating func fire(_ hook: NewJob, of slot: Slot, into events: inout [JobEvent]) {
        let board = slots[slot].board
        guard slots.count < limits.jobs else {
            let text = "on_trash of job \(slots[slot].id) was left out: the cluster holds its limit of jobs"
            return emit(.missed, ofBoard: board, name: hook.name, reason: text, into: &events)
        }
        var job = fitted(hook, on: board) { "on_trash \(slots[slot].id) \($0)" }
        job.traceparent = slots[slot].rare?.values.traceparent
        changeWorkflow(of: slot) { [id = job.id] values in
            values.hookJob = id
            // After a reset, the run's late steps belong with those that the earlier hook has kept.
            if let run = values.cancelledRun, !run.isReset || run.hookJob == nil { values.cancelledRun?.hookJob = id }
        }
        if let end = endOfRuns(before: slot, hookPostedAt: now), job.moment(at: now) ?? now < end {
            job.notBefore = end
            job.delayMilliseconds = nil
            job.expiresAfterMilliseconds = job.expiresAfterMilliseconds.map { $0 + UInt64(limits.windUpMilliseconds) }
        }
        let posted = insert(job, on: board, descendingFrom: slot, events: &events)
        promote(posted, to: JobRecord.awaitedRank)
    }

    /// A job that the rules post themselves, and can't refuse: with a new id, and without a group if there is no room for one.
    func fitted(_ template: NewJob, on board: BoardIndex, idFrom text: (UInt64) -> String) -> NewJob {
        var job = template
        var seed = lastPosition
        repeat {
            job.id = JobID(derivedFrom: ContentDigest(of: Array(text(seed).utf8)))
            seed += 1
        } while slots.find(job.id, on: board) != nil
        if let group = job.group, groups.find(group, on: board) == nil, groups.count >= limits.groups {
            job.group = nil
            job.isGroupInherited = false
        }
        return job
    }

    /// The job that the hook has posted, as long as it may need the steps.
    func unfinishedHookJob(of slot: Slot) -> Slot? {
        guard let id = slots[slot].workflow?.values.hookJob, format.has(.stepsForHooks) else { return nil }
        return slots.find(id, on: slots[slot].board).flatMap { slots[$0].state == .complete ? nil : $0 }
    }

    func earlierHookJobs(of slot: Slot) -> [Slot] {
        let ids = slots[slot].workflow?.values.hookJobs.earlier ?? []
        return ids.compactMap { slots.find($0, on: slots[slot].board) }.filter { slots[$0].state != .complete }
    }

    /// Whether a hook's job has not been offered yet, and may still be waiting for runs.
    func isBeforeStart(_ hook: Slot) -> Bool {
        let job = slots[hook]
        return job.state == .unclaimed && !job.isReady && job.claimCount == 0
            && now < job.createdOn.adding(milliseconds: limits.windUpMilliseconds)
    }

    /// To be called before a restore changes the job. Its hook's job still needs the steps, and to hear of cancelled children.
    mutating func leaveSteps(of slot: Slot, to hook: Slot) {
        keep(Array(slots[slot].steps), for: hook)
        guard format.has(.attempts), findsRunsBelow(slot) else { return }
        let ids = (earlierHookJobs(of: slot) + [hook]).suffix(HookJobs.maxEarlier).map { slots[$0].id }
        changeWorkflow(of: slot) {
            $0.hookJobs.earlier = ids
            $0.hookJobs.getLateResults = $0.errorRecording != .off
        }
    }

    /// Gives a hook's job its own copy of the steps that it is to undo, unless the job would outgrow a frame.
    mutating func keep(_ steps: [JobStep], for hook: Slot) {
        let bytes = steps.reduce(slots[hook].workflow?.values.entryBytes ?? 0) { $0 + $1.byteCount }
        guard steps.count <= limits.steps, bytes <= limits.undoBytes else { return }
        changeWorkflow(of: hook) { $0.undone = steps }
    }
}

extension JobRecord {
    /// Its compensation may have undone its steps, so only a `StepReset` restores it.
    var hasFiredHook: Bool { workflow?.values.hookJob != nil }
}
