import Primitives

extension BoardRestorer {
    /// Checks what format 4 has added to the extras of a job, before the job is added to any index.
    func checkWorkflow(of saved: SavedJob) throws(BrokenInvariant) {
        let job = saved.job
        let limits = machine.limits
        let isAside = job.extras?.values.marks.contains(.isSetAside) == true
        let isIdle = job.state == .unclaimed && !saved.isReady
        guard let values = job.workflow?.values else { return try require(!isAside, "\(job.id) is set aside without steps") }
        try require(machine.format.has(.workflows), "\(job.id) is of a later format")
        // Signals that have come back to the inbox count beside their steps.
        let returned = machine.format.has(.conversations) ? min(values.inbox.count, values.steps.count) : 0
        // A new job gets its first signal, and a successor its copy of the post, whatever their sizes.
        let first = values.inbox.first.flatMap { $0.origin.hasStartedJob ? $0.byteCount : nil }
        let unchecked = (first ?? 0) + (values.lastPost?.templateBytes ?? 0)
        let bytes = values.entryBytes - unchecked - returned * (StateCost.step + limits.nameBytes)
        try require(values.entryCount - returned <= limits.steps && bytes <= limits.stepBytes, "\(job.id) has too many steps")
        // A job that continues gets its unread signals back.
        let maxSignals = machine.format.has(.races) ? limits.steps : limits.inboxSignals
        let isBounded = values.steps.open.count <= limits.stepsAtOnce && values.inbox.count <= maxSignals
        try require(isBounded, "\(job.id) has too many waits or signals")
        try require(values.omitted == 0, "\(job.id) lacks its steps")
        try require(job.state != .complete || values.entryCount == 0, "\(job.id) is complete and has steps")
        try require(values.isSuspensionSound && (isIdle || values.suspension == nil), "\(job.id) has an impossible suspension")
        let mayBeAside = isIdle && values.suspension == nil && job.extras?.values.isWaiting == false
        try require(!isAside || mayBeAside, "\(job.id) is set aside and not ready")
        try require(Set(values.steps.map { Array($0.name.utf8) }).count == values.steps.count, "\(job.id) has a step twice")
        for step in values.steps { try require(isPossible(step), "\(job.id) has an impossible step") }
        try checkFormatFive(of: job, values)
        let isKnown = values.errorRecording == .off && values.hookJobs.earlier.isEmpty || machine.format.has(.attempts)
        let fits = values.errorRecording.hold?.reason.utf8.count ?? 0 <= limits.failureBytes
        try require(isKnown && fits && values.isErrorRecordingSound(in: job.state), "\(job.id) has an impossible hold or attempt")
        if let caller = values.caller {
            let isEarlier = caller.link.position >= 1 && caller.link.position < job.position
            try require(isEarlier && caller.lead <= JobCaller.longestLead, "\(job.id) has an impossible caller")
        }
        try checkFormatSeven(of: job, values)
        guard let hook = values.hook else { return }
        try Self.accept { [machine] () throws(JobboardError) in try machine.validator.check(hook: hook) }
    }

    private func checkFormatFive(of job: Job, _ values: JobWorkflow.Values) throws(BrokenInvariant) {
        let limits = machine.limits
        let undone = values.undone ?? []
        let isRanked = values.rank <= (job.state == .complete ? 0 : JobRecord.highestRank)
        let isCounted =
            values.countsAtLastStep.failures <= job.failureCount && values.countsAtLastStep.lostClaims <= job.lostClaimCount
        try require(isRanked && isCounted, "\(job.id) has an impossible rank, or has overcome more than went wrong")
        let racesFit = values.steps.enumerated().allSatisfy { Int($0.element.race) <= $0.offset + 1 }
        let copyFits = undone.count <= limits.steps && values.undoneBytes <= limits.undoBytes && undone.allSatisfy(isPossible)
        try require(racesFit && copyFits, "\(job.id) has an impossible race, or impossible steps to undo")
        let isIdle = job.state == .unclaimed || job.state == .trashed
        // If errors are recorded, a late step may stand in the place of a reopened one.
        let rest = values.steps.drop { !$0.isLate || $0.kind == .child }
        let late: [JobStep] = rest.filter { !values.errorRecording.isRequired || $0.isLate && $0.kind != .child }
        try require(
            late.isEmpty || isIdle && machine.format.has(.cancelledRuns) && late.allSatisfy { $0.isLate && $0.kind == .value },
            "\(job.id) has an impossible late step")
        guard let run = values.cancelledRun else { return }
        let isPossible = run.owner.utf8.count <= limits.nameBytes && run.until.milliseconds < .max
        try require(isIdle && isPossible && machine.format.has(.cancelledRuns), "\(job.id) has an impossible cancelled run")
    }

    private func checkFormatSeven(of job: Job, _ values: JobWorkflow.Values) throws(BrokenInvariant) {
        let origins = values.steps.map(\.origin) + values.inbox.map(\.origin)
        let posts = values.inbox.compactMap(\.post) + [values.lastPost].compactMap(\.self)
        let isOld = origins.allSatisfy(\.isPlain) && posts.isEmpty && values.stepFailures == 0 && values.startingSignals == 0
        guard !isOld else { return }
        try require(machine.format.has(.conversations), "\(job.id) is of a later format")
        let havePosts = values.lastPost != nil || values.inbox.allSatisfy { $0.origin.isPosted == ($0.post != nil) }
        try require(havePosts, "\(job.id) has a signal that lacks its post")
        try Self.accept { [machine] () throws(JobboardError) in
            for post in posts { try machine.validator.check(postWithSignal: post) }
            for case let id? in origins.map(\.request) { try machine.validator.check(request: id) }
        }
    }

    private func isPossible(_ step: JobStep) -> Bool {
        let states: [JobStep.State] =
            switch step.kind {
            case .value: [.done, .failed, .unstored, .reopened]
            case .sleep: step.until == nil ? [] : [.pending, .done]
            case .signal: [.pending, .done, .timedOut]
            case .child: step.isLate ? [.done, .unstored] : [.pending, .done, .failed, .reopened]
            }
        // A race that was won at once has posted no children.
        let isOpenedLater = machine.format.has(.races) && step.kind != .value && [.withdrawn, .reopened].contains(step.state)
        let hasChild = step.child != nil ? step.kind == .child : step.kind != .child || isOpenedLater
        return (states.contains(step.state) || isOpenedLater) && (step.signal != nil) == (step.kind == .signal)
            && hasChild && (!step.isReferenced || step.kind == .child && step.state == .done)
            && step.child.map { $0.position >= 1 && $0.position <= machine.lastPosition } ?? true
            && step.until?.milliseconds ?? 0 < .max && (step.attemptOf == nil || step.kind == .sleep)
    }
}

extension TimeRewind {
    func moved(_ workflow: JobWorkflow?) -> JobWorkflow? {
        JobWorkflow.changing(workflow) { values in
            values.steps = StepList(values.steps.map(moved))
            for index in values.inbox.indices { values.inbox[index].sentOn = moved(values.inbox[index].sentOn) }
            values.undone = values.undone?.map(moved)
            if let run = values.cancelledRun { values.cancelledRun?.until = moved(run.until) }
            if var hold = values.errorRecording.hold {
                hold.since = moved(hold.since)
                values.errorRecording = .held(hold)
            }
            guard let old = values.suspension else { return }
            values.suspension = JobSuspension(for: old.awaited, of: values.steps, needsAll: old.needsAll, since: moved(old.since))
        }
    }

    private func moved(_ old: JobStep) -> JobStep {
        var step = old
        step.startedOn = moved(old.startedOn)
        step.endedOn = old.endedOn.map { moved($0) }
        if old.startedOn > right { step.until = old.until.map { moved($0) } }
        return step
    }
}
