extension InvariantChecker {
    /// Recounts the indexes of calls and of jobs that are set aside, and checks that no wake-up was lost.
    func checkWorkflows(_ special: [Slot]) throws(BrokenInvariant) {
        var aside: [SetAsideJob] = []
        for slot in special where slots[slot].extras != nil {
            let job = slots[slot]
            if job.has(.isSetAside) { aside.append(machine.entryAside(slot)) }
            guard let values = job.workflow?.values else { continue }
            try require(values.steps.areRacesSound, "\(job.id) has a race with two winners, or one that goes on after it was won")
            for step in values.steps {
                guard isWhole, step.state == .pending, let child = step.child else { continue }
                try require(
                    machine.slot(of: child).map { slots[$0].isOnBoard } == true, "\(job.id) waits for a child that has ended")
            }
            let awaited = Set(values.steps.open.compactMap { values.steps[$0].signal }.map { Array($0.utf8) })
            try require(!values.inbox.contains { awaited.contains(Array($0.name.utf8)) }, "\(job.id) has missed a signal")
            try require(values.suspension == nil || job.state == .unclaimed && !job.isReady, "\(job.id) is suspended and active")
            try require(values.isSuspensionSound, "\(job.id) waits for steps that are not pending")
            try require(job.isErrorRecordingSound, "\(job.id) has attempts or a hold that don't fit its state")
        }
        try require(machine.knownRuns.below == nil, "the runs below jobs are remembered beyond a command")
        try machine.calls.check(against: special, in: slots)
        try machine.ranked.check(against: special, in: slots)
        try require(machine.setAside.all == aside.sorted(), "the jobs that are set aside differ from a recount")
    }
}

extension StepList {
    fileprivate var areRacesSound: Bool {
        Dictionary(grouping: lazy.filter { $0.race != 0 && $0.state != .reopened }, by: \.race).values.allSatisfy { race in
            race.allSatisfy { $0.state == .pending } || race.count { $0.state != .withdrawn } <= 1
        }
    }
}

extension JobRecord {
    fileprivate var isErrorRecordingSound: Bool { workflow?.values.isErrorRecordingSound(in: state) ?? true }
}

extension JobWorkflow.Values {
    func isErrorRecordingSound(in state: JobState) -> Bool {
        let mayBeHeld = (state == .unclaimed || state == .claimed) && suspension == nil
        let needsAttempts = steps.contains { $0.attemptOf != nil || $0.kind == .value && $0.state == .reopened }
        let hasLateChild = steps.contains { $0.isLate && $0.kind == .child }
        return (errorRecording.hold == nil || mayBeHeld) && (!needsAttempts || errorRecording.isRequired)
            && (!hasLateChild || state == .trashed && errorRecording != .off) && (state != .complete || errorRecording == .off)
    }

    var isSuspensionSound: Bool {
        guard let suspension else { return true }
        let awaited = suspension.awaited
        guard hasWaited, zip(awaited, awaited.dropFirst()).allSatisfy(<),
            awaited.allSatisfy({ steps.indices.contains($0) && steps[$0].state == .pending })
        else { return false }
        return suspension == JobSuspension(for: awaited, of: steps, needsAll: suspension.needsAll, since: suspension.since)
    }
}

extension Mixer {
    /// Without the hook, which is part of the post.
    mutating func combine(_ workflow: JobWorkflow) {
        let values = workflow.values
        combine(UInt64(values.steps.count) << 32 | UInt64(values.inbox.count) << 1 | (values.hasWaited ? 1 : 0))
        for step in values.steps { combine(step) }
        for signal in values.inbox {
            combine(signal.name)
            combine(signal.value)
            combine(signal.sentOn)
            combine(signal.origin)
            if let post = signal.post { combine(post.content(on: "")) }
        }
        combine(values.suspension?.since)
        for offset in values.suspension?.awaited ?? [] {
            combine(UInt64(offset) << 1 | (values.suspension?.needsAll == true ? 1 : 0))
        }
        combine(values.caller.map { UInt64($0.lead) << 1 | ($0.isDetached ? 1 : 0) })
        if let caller = values.caller { combine(caller.link) }
        if let id = values.hookJob { combine(id) }
        // What format 5 has added counts only if it is there.
        let marks = UInt64(values.lostSignals) << 16 | UInt64(values.rank) << 1 | (values.needsRaces ? 1 : 0)
        if marks != 0 { combine(marks) }
        if values.countsAtLastStep != FailureCounts() {
            combine(UInt64(values.countsAtLastStep.failures) << 32 | UInt64(values.countsAtLastStep.lostClaims))
        }
        let counts = UInt64(values.stepFailures) << 32 | UInt64(values.startingSignals)
        if counts != 0 { combine(counts) }
        if let post = values.lastPost { combine(post.content(on: "")) }
        if values.errorRecording != .off { combine((values.errorRecording.isRequired ? 2 : 1) as UInt64) }
        if let hold = values.errorRecording.hold {
            combine(hold.reason)
            combine(hold.since)
            combine(UInt64(hold.count))
        }
        for id in values.hookJobs.earlier { combine(id) }
        if values.hookJobs.getLateResults { combine(1 as UInt64) }
        if let undone = values.undone { combine(UInt64(undone.count)) }
        for step in values.undone ?? [] { combine(step) }
        guard let run = values.cancelledRun else { return }
        combine(run.owner)
        combine(run.fence << 2 | (run.delaysRestore ? 2 : 0) | (run.isReset ? 1 : 0))
        combine(run.until)
        if let id = run.hookJob { combine(id) }
    }
}
