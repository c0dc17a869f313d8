/// What a workflow adds to the way into the trash and back.
extension BoardMachine {
    /// To be called after the TRASHED event.
    mutating func finishTrashing(_ slot: Slot, into events: inout [JobEvent]) {
        if calls.hasPending { settleCalls(of: slot, into: &events) }
        guard let values = slots[slot].workflow?.values else { return }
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
        var (job, seed) = (hook, lastPosition)
        repeat {
            job.id = JobID(derivedFrom: ContentDigest(of: Array("on_trash \(slots[slot].id) \(seed)".utf8)))
            seed += 1
        } while slots.find(job.id, on: board) != nil
        job.traceparent = slots[slot].rare?.values.traceparent
        if let group = job.group, groups.find(group, on: board) == nil, groups.count >= limits.groups { job.group = nil }
        changeWorkflow(of: slot) { [id = job.id] in $0.hookJob = id }
        _ = insert(job, on: board, poster: slot, events: &events)
    }

    // MARK: Restoring

    func planRestore(of id: JobID, on board: String, _ reset: StepReset, revives: Bool) throws(JobboardError) -> Plan {
        let slot = try restorable(id, on: board, hasReset: true)
        if case .fromStep(let name) = reset, !stepNames(of: slot).contains(Array(name.utf8)) {
            throw StoredRefusal(.noStep, ["\(id)", name]).error
        }
        return .restoreSteps(slot, reset, revives: revives)
    }

    /// The order of the job's steps, with those that a worker of 0.3.0 has kept in the checkpoint.
    private func stepNames(of slot: Slot) -> [[UInt8]] {
        let old = CheckpointEnvelope(slots[slot].extras?.values.checkpoint).names
        let known = Set(old)
        return old + slots[slot].steps.map { Array($0.name.utf8) }.filter { !known.contains($0) }
    }

    mutating func restore(_ slot: Slot, _ reset: StepReset, revives: Bool, into events: inout [JobEvent]) -> Job {
        switch reset {
        case .keepSteps: break
        case .fromStep(let name): dropSteps(of: slot, from: Array(name.utf8))
        case .afresh:
            forgetSteps(of: slot)
            changeExtras(of: slot) { $0.checkpoint = nil }
            changeRare(of: slot) { $0.lastProgress = nil }
        }
        return revives ? revive(slot, into: &events) : restore(slot, into: &events)
    }

    private mutating func dropSteps(of slot: Slot, from name: [UInt8]) {
        var kept = Set(stepNames(of: slot).prefix { $0 != name })
        let steps = slots[slot].steps
        let end = steps.firstIndex { !kept.contains(Array($0.name.utf8)) } ?? steps.count
        kept.subtract(steps[end...].map { Array($0.name.utf8) })
        forgetCalls(of: slot, from: end)
        changeWorkflow(of: slot) { $0.steps = StepList(steps[..<end]) }
        var envelope = CheckpointEnvelope(slots[slot].extras?.values.checkpoint)
        guard !envelope.names.allSatisfy(kept.contains) else { return }
        envelope.keep(kept)
        changeExtras(of: slot) { [most = limits.checkpointBytes] in
            $0.checkpoint = envelope.text.count <= most ? envelope.text : nil
        }
    }

    /// Signals that no wait has taken stay.
    mutating func forgetSteps(of slot: Slot) {
        forgetCalls(of: slot, from: 0)
        changeWorkflow(of: slot) { ($0.steps, $0.hasWaited) = (StepList(), false) }
    }

    /// The job is back on its board: its hook can fire again, and its next run calls its failed children again.
    mutating func restoreWorkflow(of slot: Slot) {
        changeWorkflow(of: slot) { values in
            values.hookJob = nil
            guard !values.steps.arePlain else { return }
            values.steps = StepList(
                values.steps.map { step in
                    var step = step
                    if step.kind == .child, step.state == .failed { step.state = .reopened }
                    return step
                })
        }
    }
}

extension JobRecord {
    /// Its compensation may have undone its steps, so only a `StepReset` restores it.
    var hasFiredHook: Bool { workflow?.values.hookJob != nil }
}
