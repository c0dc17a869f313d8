import Primitives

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
        /// The index of the step that wins the request's race at once, so that no child is posted.
        var winner: Int?
    }

    func plan(_ command: WorkflowCommand) throws(JobboardError) -> Plan {
        switch command {
        case .record(let want): try want.unread.isEmpty ? plan(want) : planReturn(want.unread, of: try held(want.claim))
        case .signal(let board, let target, let name, let value):
            try plan(JobSignal(name, value: value, sentOn: now), to: target, on: board)
        case .send(let want): try plan(want)
        case .emit(let want): try plan(want)
        case .restore(let board, let id, let reset, let revives): try planRestore(of: id, on: board, reset, revives: revives)
        case .continueWith(let claim, let details, let unread, let recordsErrors):
            .continueWith(
                try continuable(claim, recordsErrors: recordsErrors), details: details, unread: unread,
                recordsErrors: recordsErrors)
        case .atMostOnce(let claim, let lease, let progress, let checkpoint):
            .atMostOnce(try held(claim), leaseMilliseconds: lease, progress: progress, checkpoint: checkpoint)
        case .windUp(let claim, let steps, let hasEnded, let result):
            .windUp(try cancelledJob(of: claim), try lateSteps(steps, of: claim), hasEnded: hasEnded, result: result)
        }
    }

    private func plan(_ want: StepRequest) throws(JobboardError) -> Plan {
        var recording = Recording(slot: try held(want.claim), want: want)
        if want.wait != nil || want.hold != nil { try checkMayRunAgain(recording.slot) }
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
        } else if recording.steps.isEmpty, !want.hasMarks {
            return .noOp(.changed(job(in: recording.slot).withoutBody))
        }
        recording.bytes = try checkRoom(for: recording, in: old)
        if want.isRace { recording.winner = immediateWinner(among: recording.steps.map(\.new), inbox: old.inbox) }
        if recording.winner == nil { recording.calls = try planCalls(of: recording) }
        if want.recordsErrors, !recording.calls.all.isEmpty { try checkCompensated(childrenOf: recording.slot) }
        return .record(recording)
    }

    func checkRoom(for recording: Recording, in old: JobWorkflow.Values) throws(JobboardError) -> Int {
        var count = old.entryCount
        var bytes = old.entryBytes
        var open = old.steps.open.count
        for (new, offset) in recording.steps {
            if let offset { bytes -= old.steps[offset].byteCount } else { count += 1 }
            bytes += StateCost.step + new.name.utf8.count + new.value.count + ((new.signal ?? new.attemptOf)?.utf8.count ?? 0)
            if new.child != nil { bytes += recording.want.boardOfChildren.utf8.count }
            if new.signal != nil || new.deadline != nil { open += 1 }
        }
        let id = "\(recording.want.claim.job)"
        guard count <= limits.steps, bytes <= min(limits.stepBytes, limits.undoBytes - old.undoneBytes) else {
            throw StoredRefusal(.stepsFull, [id, "\(limits.steps)", "\(limits.stepBytes)"]).error
        }
        guard open <= limits.stepsAtOnce else { throw StoredRefusal(.tooManyWaits, [id, "\(limits.stepsAtOnce)"]).error }
        return bytes
    }

    mutating func record(_ planned: Recording, into events: inout [JobEvent]) -> Job {
        var recording = planned
        let slot = recording.slot
        let want = recording.want
        let children = carryOut(recording.calls, of: slot, on: want.boardOfChildren, into: &events)
        var values = slots[slot].workflow?.values ?? JobWorkflow.Values()
        if format.has(.attempts) { values.noteErrorRecording(of: want) }
        if hasOutput(slot), let mark = settleOutput(by: recording) {
            values.steps.append(numbered(mark, among: values.steps))
            recording.bytes += mark.byteCount
        }
        var made = steps(of: recording, calling: children[...], in: &values)
        if want.isRace { race(&made, from: recording.steps.compactMap(\.offset).min() ?? values.steps.count) }
        for (step, reopened) in zip(made, recording.steps.map(\.offset)) {
            let step = numbered(step, among: values.steps)
            let offset = reopened ?? values.steps.count
            if reopened == nil {
                values.steps.append(step)
            } else {
                forgetCall(values.steps[offset], at: offset, of: slot)
                values.steps[offset] = step
            }
            if step.kind != .value { values.hasWaited = true }
            calls.add(step, at: offset, of: slots[slot], in: slot)
        }
        if format.has(.limitsSinceProgress) { noteProgress(made, by: want, of: slots[slot], in: &values) }
        changeWorkflow(of: slot) { $0 = values }
        if !made.isEmpty, slots[slot].rank == 0 { setRank(1, of: slot) }
        if format.has(.stepFailures) { noteFailures(among: made, of: slot, into: &events) }
        for (new, _) in recording.steps {
            if let answer = new.answer {
                close(answer.request, of: slot, as: answer.refuses ? .refused : .answered, value: new.value)
            }
        }
        if let wait = want.wait {
            suspend(slot, for: wait, into: &events)
        } else if let reason = want.hold {
            hold(slot, because: reason, into: &events)
        } else {
            touchClaim(of: slot)
            let names = summary(of: made.map(\.name))
            emit(.extended, slot, owner: slots.owner(of: slot), fence: slots[slot].fence, failure: names, into: &events)
        }
        return job(in: slot).withoutBody
    }

    /// The new steps, settled as far as they can be.
    private func steps(of recording: Recording, calling children: ArraySlice<Child>, in values: inout JobWorkflow.Values)
        -> [JobStep]
    {
        var children = children
        var bytes = recording.bytes + excessOfUndoneSteps(of: recording.slot)
        return recording.steps.enumerated().map { index, entry in
            var step = JobStep(entry.new, at: now)
            if case .attempt(let name, _, nil) = entry.new.action { step.until = endOfBackoff(of: name, in: recording.slot) }
            guard recording.winner ?? index == index else { return step }
            if let name = step.signal, let oldest = values.inbox.firstIndex(where: { $0.name.hasSameBytes(as: name) }) {
                let signal = values.inbox.remove(at: oldest)
                step.take(signal, at: now)
                values.lastPost = signal.post ?? values.lastPost
            } else if step.kind == .child, let child = children.popFirst() {
                step = self.step(step, calling: child, besides: bytes)
                bytes += step.value.count
            }
            _ = step.settleIfDue(at: now)
            return step
        }
    }

    /// The step with the next number, if it is settled and has not lost a race.
    func numbered(_ step: JobStep, among steps: StepList) -> JobStep {
        var step = step
        if step.state != .pending, step.state != .withdrawn, format.has(.stepOrder) { step.order = steps.lastOrder &+ 1 }
        return step
    }

    private func noteProgress(_ steps: [JobStep], by want: StepRequest, of job: JobRecord, in values: inout JobWorkflow.Values) {
        if want.isRace || steps.contains(where: \.isNewVersion) { values.needsRaces = true }
        if steps.contains(where: { !$0.isInternal }) {
            values.countsAtLastStep = FailureCounts(failures: job.failureCount, lostClaims: job.lostClaimCount)
            // The job has gone on after those errors.
            for offset in values.steps.indices where values.steps.unhandled > 0 && values.steps[offset].isUnhandled {
                values.steps[offset].isUnhandled = false
            }
        }
        for offset in want.unhandled.compactMap(values.steps.offset(of:)) where values.steps[offset].hasFailed {
            values.steps[offset].isUnhandled = true
        }
    }

    /// Names steps in an event.
    func summary(of names: [String]) -> String? {
        guard !names.isEmpty, format.has(.stepOrder) else { return nil }
        return names.count <= 3 ? names.joined(separator: ", ") : "\(names[0]), \(names[1]) and \(names.count - 2) more"
    }

    // MARK: Suspension

    private mutating func suspend(_ slot: Slot, for wait: StepWait, into events: inout [JobEvent]) {
        let owner = slots.owner(of: slot)
        let fence = slots[slot].fence
        let now = now
        endAttemptEarly(slot)
        changeWorkflow(of: slot) { values in
            let offsets = Set(wait.names.compactMap(values.steps.offset(of:)))
            let pending = offsets.filter { values.steps[$0].state == .pending }.sorted()
            values.hasWaited = true
            guard wait.needsAll || pending.count == offsets.count else { return }
            values.suspension = JobSuspension(for: pending, of: values.steps, needsAll: wait.needsAll, since: now)
        }
        if slots[slot].rank == 0 { setRank(1, of: slot) }
        emit(.suspended, slot, owner: owner, fence: fence, failure: summary(of: wait.names), into: &events)
        if !slots[slot].isSuspended { wake(slot, by: [], into: &events) }
    }

    /// Ends a claim whose attempt the next one continues.
    mutating func endAttemptEarly(_ slot: Slot) {
        slots[slot].uncountClaim()
        endClaim(slot, to: .unclaimed)
        // A job that has begun to run does not expire.
        disarmExpiry(slot)
        if slots[slot].expiresOn != nil { changeRare(of: slot) { $0.expiresOn = nil } }
    }

    private mutating func wake(_ slot: Slot, by names: [String], into events: inout [JobEvent]) {
        slots[slot].lastModified = now
        becomeReadyOrWait(slot)
        emit(.woken, slot, failure: summary(of: names), into: &events)
    }

    /// Stores steps that were pending, and wakes the job if it has waited for them.
    mutating func settle(_ steps: [(step: JobStep, offset: Int)], of slot: Slot, into events: inout [JobEvent]) {
        let wasSuspended = slots[slot].isSuspended
        var values = slots[slot].workflow?.values ?? JobWorkflow.Values()
        var names = [String]()
        for (step, offset) in steps where values.steps[offset].state == .pending {
            store(numbered(step, among: values.steps), at: offset, of: slot, in: &values)
            if step.race != 0 { withdraw(race: step.race, of: slot, in: &values) }
            names.append(step.name)
        }
        changeWorkflow(of: slot) { $0 = values }
        if wasSuspended, !slots[slot].isSuspended { wake(slot, by: names, into: &events) }
    }

    /// Replaces a pending step.
    mutating func store(_ step: JobStep, at offset: Int, of slot: Slot, in values: inout JobWorkflow.Values) {
        calls.replace(values.steps[offset], with: step, at: offset, of: slots[slot], in: slot)
        values.settle(step, at: offset)
    }

    /// Ends the job's sleeps and waits that are due. Returns their number.
    mutating func settleDueSteps(of slot: Slot, into events: inout [JobEvent]) -> Int {
        let steps = slots[slot].steps
        let due: [(step: JobStep, offset: Int)] = steps.open.compactMap { offset in
            var step = steps[offset]
            return step.settleIfDue(at: now) ? (step, offset) : nil
        }
        settle(due.sorted { ($0.step.until ?? now, $0.offset) < ($1.step.until ?? now, $1.offset) }, of: slot, into: &events)
        return due.count
    }

    // MARK: Bookkeeping

    /// Keeps the job's timer and its board's count up to date, but not `calls`.
    mutating func changeWorkflow(of slot: Slot, _ change: (inout JobWorkflow.Values) -> Void) {
        let old = slots[slot].stepDeadline
        let wasSuspended = slots[slot].isSuspended
        let wasHeld = slots[slot].errorRecording.hold != nil
        changeExtras(of: slot) { $0.workflow = JobWorkflow.changing($0.workflow, change) }
        boards[slots[slot].board].flow.suspended += (slots[slot].isSuspended ? 1 : 0) - (wasSuspended ? 1 : 0)
        boards[slots[slot].board].flow.held += (slots[slot].errorRecording.hold != nil ? 1 : 0) - (wasHeld ? 1 : 0)
        let new = slots[slot].stepDeadline
        guard new != old, slots[slot].isOnBoard else { return }
        if let old { timers.remove(timer(.step, old, of: slot)) }
        if let new { timers.insert(timer(.step, new, of: slot)) }
    }

    /// Follows a change of state of a job with a workflow. `old` is nil for a new job, `new` for one that is purged.
    mutating func moveInWorkflow(_ slot: Slot, from old: JobState?, to new: JobState?) {
        let wasLive = old == .unclaimed || old == .claimed
        let isLive = new == .unclaimed || new == .claimed
        ranked.countClaim(of: slots[slot], (new == .claimed ? 1 : 0) - (old == .claimed ? 1 : 0))
        calls.move(slots[slot], in: slot, from: old, to: new)
        if wasLive != isLive, let due = slots[slot].stepDeadline.map({ timer(.step, $0, of: slot) }) {
            if isLive { timers.insert(due) } else { timers.remove(due) }
        }
        if old == nil {
            if slots[slot].isSuspended { boards[slots[slot].board].flow.suspended += 1 }
            if slots[slot].errorRecording.hold != nil { boards[slots[slot].board].flow.held += 1 }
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
    var needsRaces: Bool { workflow?.values.needsRaces ?? false }
    var errorRecording: ErrorRecording { workflow?.values.errorRecording ?? .off }
    var cancelledRun: CancelledRun? { workflow?.values.cancelledRun }
    /// A job on a board has a timer for it.
    var stepDeadline: JobTimestamp? { workflow?.values.steps.firstDeadline }
}
