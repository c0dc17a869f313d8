/// Why a workflow is stuck, and what a restore or a purge would do to its relatives.
extension Explainer {
    /// The most failing descendants that an explanation names.
    private static var maxFailing: Int { 3 }
    /// The most reasons that an explanation gives for sleeps and signals.
    private static var maxStepReasons: Int { 16 }

    /// The sleeps, signals and children that a suspended job waits for.
    func workflowReasons(of slot: Slot) -> [WaitReason] {
        if slots[slot].has(.isSetAside) { return [WaitReason(.needsNewerWorker)] }
        guard let values = slots[slot].workflow?.values, let suspension = values.suspension else { return [] }
        let awaited = suspension.awaited.map { values.steps[$0] }
        var reasons = awaited.filter(\.isOpen).prefix(Self.maxStepReasons).map { step in
            WaitReason(attempt: step, among: values.steps)
                ?? WaitReason(step.kind == .sleep ? .sleep : .signal, until: step.until, text: step.signal ?? step.name)
        }
        let children = awaited.compactMap(\.child)
        if !children.isEmpty {
            reasons.append(WaitReason(.children, text: awaited.first { $0.kind == .child }?.name, jobs: children.count))
            reasons[reasons.count - 1].waitsFor = children.prefix(machine.limits.dependencies).map(\.id)
        }
        for index in reasons.indices { reasons[index].since = suspension.since }
        return reasons
    }

    /// What may keep a workflow from ever ending: descendants that keep failing or get no worker, and jobs that wait for each
    /// other.
    func obstacles(of slot: Slot, hasWorker: (Job) -> Bool) -> [WaitReason] {
        let all = descendants(of: slot)
        return reasons(failing: all.filter { slots[$0].trouble != nil }) + unclaimed(among: all, of: slot, hasWorker: hasWorker)
            + (cycle(from: slot).map { [$0] } ?? [])
    }

    /// The jobs that a job waits for, directly or not; the nearest first.
    private func descendants(of slot: Slot) -> [Slot] {
        var all = [slot]
        var seen = Set([slot])
        var next = 0
        var stepsLeft = 2 * machine.limits.steps
        while next < all.count, stepsLeft > 0 {
            stepsLeft -= slots[all[next]].steps.count
            all += machine.pendingChildren(of: all[next]).filter { seen.insert($0).inserted }
            next += 1
        }
        return Array(all.dropFirst())
    }

    /// For each board, the first ready descendant that no worker is about to get. Children on the job's own board are left
    /// out, since its other reasons name them.
    private func unclaimed(among all: [Slot], of slot: Slot, hasWorker: (Job) -> Bool) -> [WaitReason] {
        let children = Set(machine.pendingChildren(of: slot))
        var reasons: [WaitReason] = []
        for child in all where slots[child].isReady && reasons.count < Self.maxFailing {
            let index = slots[child].board
            let board = machine.boardName(of: child)
            let name = slots.name(of: child)
            if index == slots[slot].board && children.contains(child) || reasons.contains(where: { $0.board == board }) {
                continue
            }
            let isPaused = !pauses(of: name, on: index).isEmpty
            guard isPaused || !hasWorker(machine.job(in: child)) else { continue }
            let why = isPaused ? "its claims are paused" : "no worker is waiting for it"
            let text = "\(name) \(slots[child].id) on board \(board) is ready, but \(why)"
            var reason = WaitReason(.descendantUnclaimed, text: text)
            reason.waitsFor = [slots[child].id]
            reason.board = board
            reason.name = name
            reasons.append(reason)
        }
        return reasons
    }

    private func reasons(failing: [Slot]) -> [WaitReason] {
        failing.prefix(Self.maxFailing).compactMap { child in
            let job = slots[child]
            guard let own = job.trouble else { return nil }
            var reason = WaitReason(
                .descendantFailing, until: own.until, failures: own.failures, text: own.text, jobs: failing.count)
            reason.waitsFor = [job.id]
            reason.board = machine.boardName(of: child)
            reason.name = slots.name(of: child)
            return reason
        }
    }

    /// The jobs that must end before an unclaimed job can go on, if nothing else can end its wait.
    private func blockers(of slot: Slot) -> [Slot] {
        guard slots[slot].state == .unclaimed, let extras = slots[slot].extras?.values else { return [] }
        var jobs = extras.after.compactMap { slots.find($0.id, on: slots[slot].board) }
        if let values = extras.workflow?.values, let wait = values.suspension {
            let children = wait.awaited.compactMap { values.steps[$0].child }
            if wait.needsAll || children.count == wait.count { jobs += children.compactMap(machine.slot(of:)) }
        }
        jobs += machine.olderVersions(of: slot).flatMap { [$0] + (machine.unfinishedHookJob(of: $0).map { [$0] } ?? []) }
        guard extras.group != nil, let first = groups.jobAhead(of: slot, in: slots) else { return jobs }
        return jobs + [first]
    }

    /// A chain of jobs that wait for each other in a circle, found by a depth-first search of at most `pageScan` steps.
    private func cycle(from start: Slot) -> WaitReason? {
        var path = [(slot: start, rest: blockers(of: start))]
        var seen = Set([start])
        var onPath = Set([start])
        for _ in 0..<machine.limits.pageScan where !path.isEmpty {
            guard let next = path[path.count - 1].rest.popLast() else {
                onPath.remove(path.removeLast().slot)
                continue
            }
            if onPath.contains(next) {
                let ids = path.drop { $0.slot != next }.prefix(machine.limits.dependencies).map { slots[$0.slot].id }
                let chain = (ids + [slots[next].id]).map(\.description).joined(separator: " waits for ")
                var reason = WaitReason(.cycle, text: "\(chain); cancel one of them")
                reason.waitsFor = ids
                // So that it can be hidden from those who may not see that board.
                let abroad = path.drop { $0.slot != next }.first { slots[$0.slot].board != slots[start].board }
                reason.board = abroad.map { machine.boardName(of: $0.slot) }
                return reason
            }
            guard seen.insert(next).inserted else { continue }
            onPath.insert(next)
            path.append((next, blockers(of: next)))
        }
        return nil
    }

    // MARK: Warnings

    /// Of other boards, warnings name only the jobs that this one's own fields do, since a reader may have no role there.
    func restoreWarnings(of slot: Slot, search: inout FamilySearch) -> [String] {
        ownRestoreWarnings(of: slot) + repeatedWork(of: slot, search: &search)
    }

    private func ownRestoreWarnings(of slot: Slot) -> [String] {
        guard let values = slots[slot].workflow?.values else { return [] }
        var warnings: [String] = []
        if let caller = values.caller.flatMap({ machine.slot(of: $0.link) }), let hook = slots[caller].workflow?.values.hookJob {
            let undoer = slots[caller].board == slots[slot].board ? "job \(hook)" : "its on_trash job"
            warnings.append("its caller \(slots[caller].id) was compensated by \(undoer), which won't undo this job's work")
        }
        if let caller = values.caller, !caller.isDetached, !hasStep(for: slot, caller.link) {
            warnings.append(JobExplanation.replacedWarning)
        }
        let steps = values.steps
        let reopened = machine.stepsToReopen(of: slot)
        let isPassed = values.steps.passedErrors
        if let again = reopened.filter({ steps[$0].kind == .child && steps[$0].hasFailed && isPassed(steps[$0]) }).min() {
            let text = "' calls its child again, although the job has recorded other steps since that child failed"
            if machine.format.has(.sharedChildren), values.errorRecording == .off {
                warnings.append(JobExplanation.stepWarningPrefix + steps[again].name + text)
            }
        }
        if let late = reopened.filter({ steps[$0].kind == .child && steps[$0].isLate }).min() {
            let text = "' calls its child again, although that has returned a result after the cancel"
            warnings.append(JobExplanation.stepWarningPrefix + steps[late].name + text)
        }
        let stays = steps.indices.first { offset in
            let step = steps[offset]
            return !reopened.contains(offset) && (step.isUnhandled || step.state == .timedOut && !isPassed(step))
        }
        guard let stays else { return warnings }
        let what = steps[stays].state == .timedOut ? "its timeout" : "its error"
        return warnings + [
            JobExplanation.stepWarningPrefix + "\(steps[stays].name)' keeps \(what), so the job will get that again; "
                + "to repeat the step, restore the job from it"
        ]
    }

    /// False if the caller has ended, or has dropped the step by a restore or by continuing.
    private func hasStep(for child: Slot, _ caller: JobLink) -> Bool {
        guard let slot = machine.slot(of: caller), slots[slot].state != .complete else { return false }
        let job = slots[child]
        return machine.calls.caller(thatNeeds: job.position, format: machine.format) != nil
            || !machine.format.has(.sharedChildren) && slots[slot].steps.contains { $0.child?.position == job.position }
    }

    func purgeWarnings(of slot: Slot) -> [String] {
        var warnings: [String] = []
        if slots[slot].state == .complete,
            let job = machine.calls.caller(thatNeeds: slots[slot].position, format: machine.format)
                ?? machine.parentIndex.dependant(thatPins: slots[slot])
        {
            let isKnown = slots[job].board == slots[slot].board || machine.caller(of: slot) == job
            let who = isKnown ? "job \(slots[job].id) on board \(machine.boardName(of: job))" : "a job on another board"
            warnings.append("\(who) still needs its result")
        }
        if let hook = machine.unfinishedHookJob(of: slot) {
            warnings.append("its on_trash job \(slots[hook].id) still needs its steps")
        }
        return slots[slot].extras == nil ? warnings : warnings + machine.job(in: slot).warningsOfCopies
    }
}

extension JobRecord {
    /// What has gone wrong since the job's last new step.
    fileprivate var recent: FailureCounts {
        let countsAtLastStep = workflow?.values.countsAtLastStep ?? FailureCounts()
        return FailureCounts(
            failures: failureCount - countsAtLastStep.failures, lostClaims: lostClaimCount - countsAtLastStep.lostClaims)
    }

    /// Why it keeps failing; nil if it doesn't.
    fileprivate var trouble: WaitReason? {
        let next = state == .unclaimed && !isReady ? notBefore : nil
        if let hold = errorRecording.hold {
            return WaitReason(.held, until: next, failures: Int(hold.count), text: "it is held: \(hold.reason)")
        }
        if let values = workflow?.values, let wait = values.suspension {
            return wait.awaited.lazy.compactMap { WaitReason(attempt: values.steps[$0], among: values.steps) }.first
        }
        guard recent != FailureCounts() else { return nil }
        let text = recent.failures > 0 ? lastFailure : "its worker lost the claim"
        return WaitReason(.backoff, until: next, failures: Int(recent.failures) + Int(recent.lostClaims), text: text)
    }
}

extension WaitReason {
    /// Nil unless the step is the sleep after an attempt.
    fileprivate init?(attempt step: JobStep, among steps: StepList) {
        guard let failed = step.attemptOf else { return nil }
        // The libraries record an object with a message.
        let message = JSONMember.all(in: step.value)?.first { $0.name.elementsEqual("message".utf8) }?.value
        let error = String(decoding: (message ?? step.value).prefix(1024), as: UTF8.self)
        self.init(.stepBackoff, until: step.until, failures: steps.failedAttempts(of: failed), text: error)
        name = failed
    }
}
