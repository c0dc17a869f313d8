/// Recording steps, and suspending a job until some of them are settled. See `Docs/Design/Workflows.md`.
extension BoardMachine {
    /// What a request adds to its job.
    struct Recording {
        let slot: Slot
        let want: StepRequest
        /// The steps that the job lacks, each with the offset of the reopened step that it replaces.
        var steps: [(new: NewStep, offset: Int?)] = []
        var calls = Calls()
        /// The size of the job's steps and signals afterwards, without copies of children's results.
        var bytes = 0
    }

    func plan(_ command: WorkflowCommand) throws(JobboardError) -> Plan {
        switch command {
        case .record(let want): try plan(want)
        case .signal(let board, let target, let name, let value):
            try plan(JobSignal(name, value: value, sentOn: now), to: target, on: board)
        case .restore(let board, let id, let reset, let revives): try planRestore(of: id, on: board, reset, revives: revives)
        }
    }

    private func plan(_ want: StepRequest) throws(JobboardError) -> Plan {
        var recording = Recording(slot: try held(want.claim), want: want)
        let old = slots[recording.slot].workflow?.values ?? JobWorkflow.Values()
        for step in want.steps {
            let offset = old.steps.offset(of: step.name)
            if offset.map({ old.steps[$0].state == .reopened }) ?? true { recording.steps.append((step, offset)) }
        }
        if let wait = want.wait {
            let given = Set(want.steps.map { Array($0.name.utf8) })
            for name in wait.names where !given.contains(Array(name.utf8)) {
                if let offset = old.steps.offset(of: name), old.steps[offset].state != .reopened { continue }
                throw StoredRefusal(.noStep, ["\(want.claim.job)", name]).error
            }
        } else if recording.steps.isEmpty {
            return .noOp(.changed(job(in: recording.slot).withoutBody))
        }
        recording.bytes = try checkRoom(for: recording, in: old)
        recording.calls = try planCalls(of: recording)
        return .record(recording)
    }

    private func checkRoom(for recording: Recording, in old: JobWorkflow.Values) throws(JobboardError) -> Int {
        var (count, bytes, open) = (old.entryCount, old.entryBytes, old.steps.open.count)
        for (new, offset) in recording.steps {
            if let offset { bytes -= old.steps[offset].byteCount } else { count += 1 }
            bytes += StateCost.step + new.name.utf8.count + new.value.count + (new.signal?.utf8.count ?? 0)
            if new.child != nil { bytes += recording.want.boardOfChildren.utf8.count }
            if new.signal != nil || new.deadline != nil { open += 1 }
        }
        let id = "\(recording.want.claim.job)"
        guard count <= limits.steps, bytes <= limits.stepBytes else {
            throw StoredRefusal(.stepsFull, [id, "\(limits.steps)", "\(limits.stepBytes)"]).error
        }
        guard open <= limits.stepsAtOnce else { throw StoredRefusal(.tooManyWaits, [id, "\(limits.stepsAtOnce)"]).error }
        return bytes
    }

    mutating func record(_ recording: Recording, into events: inout [JobEvent]) -> Job {
        let (slot, now) = (recording.slot, now)
        var children = carryOut(recording.calls, of: slot, on: recording.want.boardOfChildren, into: &events)[...]
        var (values, bytes) = (slots[slot].workflow?.values ?? JobWorkflow.Values(), recording.bytes)
        for (new, reopened) in recording.steps {
            var step = Self.step(new, at: now, inbox: &values.inbox)
            if step.kind == .child, let child = children.popFirst() {
                step = self.step(step, calling: child, besides: bytes)
                bytes += step.value.count
            }
            let offset = reopened ?? values.steps.count
            if reopened == nil { values.steps.append(step) } else { values.steps[offset] = step }
            if step.kind != .value { values.hasWaited = true }
            calls.list(step, at: offset, of: slots[slot], in: slot, true)
        }
        changeWorkflow(of: slot) { $0 = values }
        if let wait = recording.want.wait {
            suspend(slot, for: wait, into: &events)
        } else {
            slots[slot].lastModified = now
            emit(.extended, slot, owner: slots.owner(of: slot), fence: slots[slot].fence, into: &events)
        }
        return job(in: slot).withoutBody
    }

    private static func step(_ new: NewStep, at now: JobTimestamp, inbox: inout [JobSignal]) -> JobStep {
        var step = JobStep(new.name, new.kind, startedOn: now)
        step.until = new.deadline?.moment(at: now)
        switch new.action {
        case .value(let json): step.settle(as: .done, value: json, at: now)
        case .error(let json): step.settle(as: .failed, value: json, at: now)
        case .unstored: step.settle(as: .unstored, at: now)
        case .signal(let name, _):
            step.subject = .signal(name)
            guard let oldest = inbox.firstIndex(where: { $0.name.hasSameBytes(as: name) }) else { break }
            step.settle(as: .done, value: inbox.remove(at: oldest).value, at: now)
        case .sleep, .child: break
        }
        _ = step.settleIfDue(at: now)
        return step
    }

    // MARK: Suspension

    private mutating func suspend(_ slot: Slot, for wait: StepWait, into events: inout [JobEvent]) {
        let (owner, fence, now) = (slots.owner(of: slot), slots[slot].fence, now)
        // The next claim continues this attempt.
        slots[slot].uncountClaim()
        endClaim(slot, to: .unclaimed)
        // A job that has begun to run does not expire.
        disarmExpiry(slot)
        if slots[slot].expiresOn != nil { changeRare(of: slot) { $0.expiresOn = nil } }
        changeWorkflow(of: slot) { values in
            let offsets = Set(wait.names.compactMap(values.steps.offset(of:)))
            let pending = offsets.filter { values.steps[$0].state == .pending }.sorted()
            values.hasWaited = true
            guard wait.needsAll || pending.count == offsets.count else { return }
            values.suspension = JobSuspension(for: pending, of: values.steps, needsAll: wait.needsAll, since: now)
        }
        emit(.suspended, slot, owner: owner, fence: fence, into: &events)
        if !slots[slot].isSuspended { wake(slot, into: &events) }
    }

    private mutating func wake(_ slot: Slot, into events: inout [JobEvent]) {
        slots[slot].lastModified = now
        becomeReadyOrWait(slot)
        emit(.woken, slot, into: &events)
    }

    /// Stores steps that were pending, and wakes the job if it has waited for them.
    mutating func settle(_ steps: [(step: JobStep, offset: Int)], of slot: Slot, into events: inout [JobEvent]) {
        let wasSuspended = slots[slot].isSuspended
        changeWorkflow(of: slot) { values in
            for (step, offset) in steps { values.settle(step, at: offset) }
        }
        if wasSuspended, !slots[slot].isSuspended { wake(slot, into: &events) }
    }

    /// Ends the job's sleeps and waits that are due. Returns their number.
    mutating func settleDueSteps(of slot: Slot, into events: inout [JobEvent]) -> Int {
        let steps = slots[slot].steps
        let due: [(step: JobStep, offset: Int)] = steps.open.compactMap { offset in
            var step = steps[offset]
            return step.settleIfDue(at: now) ? (step, offset) : nil
        }
        settle(due, of: slot, into: &events)
        return due.count
    }

    // MARK: Bookkeeping

    /// Keeps the job's timer and its board's count up to date, but not `calls`.
    mutating func changeWorkflow(of slot: Slot, _ change: (inout JobWorkflow.Values) -> Void) {
        let (old, wasSuspended) = (slots[slot].stepDeadline, slots[slot].isSuspended)
        changeExtras(of: slot) { $0.workflow = JobWorkflow.changing($0.workflow, change) }
        boards[slots[slot].board].flow.suspended += (slots[slot].isSuspended ? 1 : 0) - (wasSuspended ? 1 : 0)
        let new = slots[slot].stepDeadline
        guard new != old, slots[slot].isOnBoard else { return }
        if let old { timers.remove(timer(.step, old, of: slot)) }
        if let new { timers.insert(timer(.step, new, of: slot)) }
    }

    /// Follows a change of state of a job with a workflow. `old` is nil for a new job, `new` for one that is purged.
    mutating func moveInWorkflow(_ slot: Slot, from old: JobState?, to new: JobState?) {
        let (wasLive, isLive) = (old == .unclaimed || old == .claimed, new == .unclaimed || new == .claimed)
        if wasLive != isLive {
            calls.list(child: slots[slot], in: slot, isLive)
            if let due = slots[slot].stepDeadline.map({ timer(.step, $0, of: slot) }) {
                if isLive { timers.insert(due) } else { timers.remove(due) }
            }
        }
        if old == nil {
            if slots[slot].isSuspended { boards[slots[slot].board].flow.suspended += 1 }
            for (offset, step) in slots[slot].steps.enumerated() { calls.list(step, at: offset, of: slots[slot], in: slot, true) }
        } else if new == nil || new == .complete {
            forgetCalls(of: slot, from: 0)
        }
    }
}

extension JobRecord {
    var workflow: JobWorkflow? { extras?.values.workflow }
    var steps: StepList { workflow?.values.steps ?? StepList() }
    var isSuspended: Bool { workflow?.values.suspension != nil }
    /// Whether it counts as running although it may be unclaimed.
    var hasWaited: Bool { workflow?.values.hasWaited ?? false }
    /// A job on a board has a timer for it.
    var stepDeadline: JobTimestamp? { workflow?.values.steps.firstDeadline }
}

extension JobStep {
    fileprivate mutating func settleIfDue(at now: JobTimestamp) -> Bool {
        guard state == .pending, let until, until <= now else { return false }
        settle(as: kind == .sleep ? .done : .timedOut, at: now)
        return true
    }
}

extension NewStep {
    fileprivate var kind: JobStep.Kind {
        switch action {
        case .value, .error, .unstored: .value
        case .sleep: .sleep
        case .signal: .signal
        case .child: .child
        }
    }
}

extension StepDeadline {
    fileprivate func moment(at now: JobTimestamp) -> JobTimestamp {
        switch self {
        case .after(let milliseconds): now.adding(milliseconds: Int64(clamping: milliseconds))
        case .at(let time): time
        }
    }
}
