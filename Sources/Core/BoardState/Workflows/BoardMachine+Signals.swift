/// A signal settles the oldest pending wait for its name, or else goes into the job's inbox.
extension BoardMachine {
    func plan(_ signal: JobSignal, to target: SignalTarget, on board: String) throws(JobboardError) -> Plan {
        let slot = try find(target, on: board)
        let accepts = signal.name.hasSameBytes(as: JobStep.acceptedPrefix) && format.has(.acceptedSteps)
        if accepts, slots[slot].isOnBoard { return try planAccept(of: slot) }
        return .signal(slot, signal, wait: try admit(signal, to: slot))
    }

    /// Returns the offset of the step that takes the signal; nil if it goes into the inbox.
    func admit(_ signal: JobSignal, to slot: Slot) throws(JobboardError) -> Int? {
        let id = "\(slots[slot].id)"
        guard slots[slot].isOnBoard else {
            throw StoredRefusal(slots[slot].state == .complete ? .signalComplete : .signalTrashed, [id]).error
        }
        let values = slots[slot].workflow?.values ?? JobWorkflow.Values()
        let wait = values.steps.firstWait(for: signal.name)
        let bytes = signal.byteCount - (wait == nil ? 0 : StateCost.step + signal.name.utf8.count)
        guard wait != nil || values.inbox.count < limits.inboxSignals && values.inboxBytes + bytes <= limits.inboxBytes else {
            throw StoredRefusal(.inboxFull, [id, "\(limits.inboxSignals)", "\(limits.inboxBytes)"]).error
        }
        guard hasRoom(forSignals: wait == nil ? 1 : 0, bytes: bytes, in: values) else {
            throw StoredRefusal(.stepsFull, [id, "\(limits.steps)", "\(limits.stepBytes)"]).error
        }
        return wait
    }

    /// A step that is running must still find room, at least for the mark that it has run.
    func hasRoom(forSignals count: Int, bytes: Int, in values: JobWorkflow.Values) -> Bool {
        let room = min(limits.stepBytes, limits.undoBytes - values.undoneBytes)
        return (count == 0 || values.entryCount + count <= limits.steps - limits.steps / 64)
            && (bytes == 0 || values.entryBytes + bytes <= room - limits.stepBytes / 64)
    }

    func find(_ target: SignalTarget, on board: String) throws(JobboardError) -> Slot {
        switch target {
        case .job(let id): return try find(id, on: board)
        case .key(let key):
            if case .job(let slot)? = boards.indexes[board].flatMap({ holder(of: key, on: $0) }) { return slot }
            throw StoredRefusal(.noKeyHolder, [board, key]).error
        }
    }

    /// `wait`: the offset of the step that takes it.
    mutating func deliver(_ signal: JobSignal, to slot: Slot, wait: Int?, into events: inout [JobEvent]) -> Job {
        emit(.signalled, slot, failure: signal.name, into: &events)
        if let wait {
            var step = slots[slot].steps[wait]
            step.take(signal, at: now)
            if let post = signal.post { changeWorkflow(of: slot) { $0.lastPost = post } }
            settle([(step, wait)], of: slot, into: &events)
        } else {
            changeWorkflow(of: slot) { $0.inbox.append(signal) }
        }
        return job(in: slot).withoutOwnerOrBody
    }

    /// The number of signals that would be ahead of this one in the job's inbox; nil if a wait takes it, or it is refused.
    package func unreadSignals(before name: String, to target: SignalTarget, on board: String) -> Int? {
        guard case .signal(let slot, _, wait: nil)? = try? plan(JobSignal(name, value: [], sentOn: now), to: target, on: board)
        else { return nil }
        return slots[slot].workflow?.values.inbox.count ?? 0
    }

    // MARK: Signals that a run has not read

    /// A full job must not lose them, so they may take it beyond its limits once.
    func planReturn(_ unread: [String], of slot: Slot) throws(JobboardError) -> Plan {
        let values = slots[slot].workflow?.values ?? JobWorkflow.Values()
        guard
            values.entryCount <= limits.steps && values.entryBytes <= limits.stepBytes
                || values.steps.signals(takenBy: unread).isEmpty
        else { throw StoredRefusal(.stepsFull, ["\(slots[slot].id)", "\(limits.steps)", "\(limits.stepBytes)"]).error }
        return .returnSignals(slot, unread: unread)
    }

    /// The waits are reopened, so that they wait again if the job should get another run.
    mutating func returnSignals(_ unread: [String], of slot: Slot) -> Job {
        let steps = slots[slot].steps
        let taken = unread.compactMap(steps.offset(of:)).filter { steps[$0].kind == .signal && steps[$0].state == .done }
        let waits = Set(taken + steps.open.filter { steps[$0].kind == .signal })
        let races = Set(waits.map { steps[$0].race }).subtracting([0])
        changeWorkflow(of: slot) { values in
            values.inbox = steps.signals(takenBy: unread) + values.inbox
            values.steps = StepList(
                steps.enumerated().map { offset, step in
                    guard waits.contains(offset) || races.contains(step.race) && step.kind != .child else { return step }
                    var step = step
                    step.state = .reopened
                    step.order = 0
                    step.value = []
                    step.origin = SignalOrigin()
                    return step
                })
        }
        return job(in: slot).withoutBody
    }
}

extension StepList {
    /// The signals that these steps have taken, in the order in which they came.
    func signals(takenBy names: [String]) -> [JobSignal] {
        let taken = Set(names.compactMap(offset(of:))).filter { self[$0].state == .done }
        return taken.sorted { (self[$0].order, $0) < (self[$1].order, $1) }.map { self[$0] }.compactMap { step in
            var signal = step.signal.map { JobSignal($0, value: step.value, sentOn: step.endedOn ?? step.startedOn) }
            signal?.origin = step.origin
            return signal
        }
    }
}
