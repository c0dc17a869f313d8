extension BoardRestorer {
    /// Checks what format 4 has added to the extras of a job, before the job is added to any index.
    func checkWorkflow(of saved: SavedJob) throws(BrokenInvariant) {
        let (job, limits) = (saved.job, machine.limits)
        let isAside = job.extras?.values.marks.contains(.isSetAside) == true
        let isIdle = job.state == .unclaimed && !saved.isReady
        guard let values = job.workflow?.values else { return try require(!isAside, "\(job.id) is set aside without steps") }
        try require(!machine.follows(.hasNoWorkflows), "\(job.id) is of a later format")
        try require(values.entryCount <= limits.steps && values.entryBytes <= limits.stepBytes, "\(job.id) has too many steps")
        let isBounded = values.steps.open.count <= limits.stepsAtOnce && values.inbox.count <= limits.inboxSignals
        try require(isBounded, "\(job.id) has too many waits or signals")
        try require(values.omitted == 0, "\(job.id) lacks its steps")
        try require(job.state != .complete || values.entryCount == 0, "\(job.id) is complete and has steps")
        try require(values.isSuspensionSound && (isIdle || values.suspension == nil), "\(job.id) has an impossible suspension")
        let mayBeAside = isIdle && values.suspension == nil && job.extras?.values.isWaiting == false
        try require(!isAside || mayBeAside, "\(job.id) is set aside and not ready")
        try require(Set(values.steps.map { Array($0.name.utf8) }).count == values.steps.count, "\(job.id) has a step twice")
        for step in values.steps { try require(isPossible(step), "\(job.id) has an impossible step") }
        if let caller = values.caller {
            let isEarlier = caller.link.position >= 1 && caller.link.position < job.position
            try require(isEarlier && caller.lead <= JobCaller.longestLead, "\(job.id) has an impossible caller")
        }
        guard let hook = values.hook else { return }
        try Self.accept { [machine] () throws(JobboardError) in try machine.check(hook: hook) }
    }

    private func isPossible(_ step: JobStep) -> Bool {
        let states: [JobStep.State] =
            switch step.kind {
            case .value: [.done, .failed, .unstored]
            case .sleep: step.until == nil ? [] : [.pending, .done]
            case .signal: [.pending, .done, .timedOut]
            case .child: [.pending, .done, .failed, .reopened]
            }
        return states.contains(step.state) && (step.signal != nil) == (step.kind == .signal)
            && (step.child != nil) == (step.kind == .child) && (!step.isReferenced || step.kind == .child && step.state == .done)
            && step.child.map { $0.position >= 1 && $0.position <= machine.lastPosition } ?? true
            && step.until?.milliseconds ?? 0 < .max
    }
}

extension TimeRewind {
    func moved(_ workflow: JobWorkflow?) -> JobWorkflow? {
        JobWorkflow.changing(workflow) { values in
            values.steps = StepList(values.steps.map(moved))
            for index in values.inbox.indices { values.inbox[index].sentOn = moved(values.inbox[index].sentOn) }
            guard let old = values.suspension else { return }
            values.suspension = JobSuspension(for: old.awaited, of: values.steps, needsAll: old.needsAll, since: moved(old.since))
        }
    }

    private func moved(_ old: JobStep) -> JobStep {
        var step = old
        (step.startedOn, step.endedOn) = (moved(old.startedOn), old.endedOn.map { moved($0) })
        if old.startedOn > right { step.until = old.until.map { moved($0) } }
        return step
    }
}
