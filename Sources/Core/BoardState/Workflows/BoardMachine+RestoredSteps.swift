/// What a restore does with a job's steps.
extension BoardMachine {
    func planRestore(of id: JobID, on board: String, _ reset: StepReset, revives: Bool) throws(JobboardError) -> Plan {
        let slot = try restorable(id, on: board, hasReset: true)
        if case .fromStep(let name) = reset, !stepNames(of: slot).contains(Array(name.utf8)) {
            throw StoredRefusal(.noStep, ["\(id)", name]).error
        }
        if reset != .keepSteps, slots[slot].errorRecording != .off { try checkCompensated(childrenOf: slot) }
        return .restoreSteps(slot, reset, revives: revives)
    }

    /// The order of the job's steps, with those that a worker of 0.3.0 has kept in the checkpoint.
    private func stepNames(of slot: Slot) -> [[UInt8]] {
        let old = CheckpointEnvelope(slots[slot].extras?.values.checkpoint).names
        let known = Set(old)
        return old + slots[slot].steps.map { Array($0.name.utf8) }.filter { !known.contains($0) }
    }

    mutating func restore(_ slot: Slot, _ reset: StepReset, revives: Bool, into events: inout [JobEvent]) -> Job {
        if let hook = unfinishedHookJob(of: slot) { leaveSteps(of: slot, to: hook) }
        if reset != .keepSteps, slots[slot].cancelledRun != nil { changeWorkflow(of: slot) { $0.cancelledRun?.isReset = true } }
        switch reset {
        case .keepSteps: break
        case .fromStep(let name): dropSteps(of: slot, from: Array(name.utf8))
        case .afresh:
            forgetConversation(from: 0, areAll: true, of: slot)
            forgetSteps(of: slot)
            changeExtras(of: slot) { $0.checkpoint = nil }
            changeRare(of: slot) { $0.lastProgress = nil }
        }
        return revives ? revive(slot, into: &events) : restore(slot, into: &events)
    }

    private mutating func dropSteps(of slot: Slot, from name: [UInt8]) {
        var kept = Set(stepNames(of: slot).prefix { $0 != name })
        let steps = slots[slot].steps
        var end = steps.firstIndex { !kept.contains(Array($0.name.utf8)) } ?? steps.count
        if end < steps.count, steps[end].race != 0 { end = Int(steps[end].race) - 1 }
        kept.subtract(steps[end...].map { Array($0.name.utf8) })
        forgetCalls(of: slot, from: end)
        forgetConversation(from: end, areAll: false, of: slot)
        changeWorkflow(of: slot) { $0.steps = StepList(steps[..<end]) }
        var envelope = CheckpointEnvelope(slots[slot].extras?.values.checkpoint)
        if envelope.names.allSatisfy(kept.contains) {
            // With an outcome left, the next run would only report that.
            guard format.has(.droppedOutcomes), envelope.dropOutcome() else { return }
        } else {
            envelope.keep(kept)
        }
        changeExtras(of: slot) { [most = limits.checkpointBytes] in
            $0.checkpoint = envelope.text.count <= most ? envelope.text : nil
        }
    }

    /// To be called before the job loses its steps from an offset on. `areAll`: it starts over.
    mutating func forgetConversation(from offset: Int, areAll: Bool, of slot: Slot) {
        let dropped = slots[slot].steps[offset...]
        closeRequests(takenBy: dropped, of: slot)
        voidOutput(of: dropped, areAll: areAll, in: slot)
    }

    /// Signals that no wait has taken stay.
    mutating func forgetSteps(of slot: Slot) {
        forgetCalls(of: slot, from: 0)
        changeWorkflow(of: slot) {
            $0.steps = StepList()
            $0.hasWaited = false
            $0.errorRecording = .off
        }
    }

    /// The job is back on its board: its hook can fire again, and its next run tries again what it had not handled.
    mutating func restoreWorkflow(of slot: Slot) {
        let steps = slots[slot].steps
        let again = stepsToReopen(of: slot)
        changeWorkflow(of: slot) { [now] values in
            values.hookJob = nil
            values.stepFailures = 0
            values.countsAtLastStep = FailureCounts()
            guard !steps.arePlain else { return }
            values.steps = StepList(
                steps.enumerated().map { offset, step in
                    var step = step
                    step.isUnhandled = false
                    if again.contains(offset) {
                        step.state = .reopened
                        step.order = 0
                    }
                    if step.kind == .child { step.isLate = false }
                    if step.isRepeatedAttempt(among: steps, reopened: again) { step.withdrawAttempt(at: now) }
                    return step
                })
        }
        if slots[slot].rank < JobRecord.awaitedRank {
            setRank(RankedJobs.plainRank(of: slots[slot], isAwaited: calls.isAwaited(slots[slot])), of: slot)
        }
        if let run = unendedRun(of: slot), run.delaysRestore { changeRare(of: slot) { $0.notBefore = run.until } }
    }

    /// Their offsets. A race is run again as a whole.
    func stepsToReopen(of slot: Slot) -> Set<Int> {
        let steps = slots[slot].steps
        guard !steps.arePlain else { return [] }
        let isPassed = steps.passedErrors
        let failed = steps.indices.filter { offset in
            let step = steps[offset]
            if slots[slot].errorRecording != .off { return step.isReopenedUnlessHandled }
            guard step.hasFailed, step.kind != .value else { return false }
            return step.isUnhandled || step.kind == .child && (!format.has(.sharedChildren) || !isPassed(step))
        }
        let races = Set(failed.map { steps[$0].race }).subtracting([0])
        return Set(failed + steps.indices.filter { races.contains(steps[$0].race) })
    }

    /// The children that a trashed job would bring back by calling them again, once it is restored with its steps.
    func callsToRestore(of slot: Slot) -> [(step: JobStep, child: Slot)] {
        let steps = slots[slot].steps
        guard !steps.arePlain else { return [] }
        let reopened = stepsToReopen(of: slot)
        return steps.enumerated().compactMap { offset, step in
            guard reopened.contains(offset) || step.state == .reopened, let child = step.child.flatMap(self.slot(of:)),
                slots[child].state == .trashed, mayCallAgain(child, from: slot)
            else { return nil }
            return (step, child)
        }
    }

    /// Older workers don't say which step's error ends a job, but the error may name the child or the signal. If it doesn't, only
    /// a later wait or call shows that the job has got over a child's failure: a result may come from code that then gives up.
    mutating func markUnhandled(of slot: Slot, namedIn reason: String?) {
        let steps = slots[slot].steps
        guard !steps.arePlain, !slots[slot].ownerSeesRaces, format.has(.sharedChildren) else { return }
        let isPassed = steps.passedErrors
        let lastWait = steps.lazy.filter { $0.kind != .value }.map(\.startedOn).max()
        let failed = steps.indices.filter { steps[$0].hasFailed }
        let named = failed.suffix(64).filter { offset in
            let step = steps[offset]
            let word = step.child.map { "\($0.id)" } ?? (isPassed(step) ? nil : step.signal)
            return word.flatMap { reason?.hasWord($0) } ?? false
        }
        let doubtful = failed.filter { offset in
            let step = steps[offset]
            return step.kind == .child && isPassed(step) && step.endedOn ?? step.startedOn >= lastWait ?? step.startedOn
        }
        changeWorkflow(of: slot) { values in for offset in named + doubtful { values.steps[offset].isUnhandled = true } }
    }
}

extension String {
    /// Goes by bytes, since Unicode's tables differ between versions.
    fileprivate func hasWord(_ word: String) -> Bool {
        func isLetter(_ byte: UInt8?) -> Bool { byte.map { (97...122).contains($0 | 32) || (48...57).contains($0) } ?? false }
        let text = Array(utf8)
        return text.ranges(of: Array(word.utf8)).contains {
            !isLetter(text[..<$0.lowerBound].last) && !isLetter(text[$0.upperBound...].first)
        }
    }
}

extension StepList {
    /// Tells whether the job has recorded another step after a step's error, and so has presumably handled it.
    var passedErrors: (JobStep) -> Bool {
        // Within one millisecond, only the order of results tells.
        let last = lazy.filter { !$0.isInternal && !$0.isLate }.map { ($0.startedOn, $0.kind == .value ? $0.order : 0) }.max(
            by: <)
        return { step in last.map { $0 > (step.endedOn ?? step.startedOn, step.order) } ?? false }
    }
}
