/// A signal settles the oldest pending wait for its name, or else goes into the job's inbox.
extension BoardMachine {
    func plan(_ signal: JobSignal, to target: SignalTarget, on board: String) throws(JobboardError) -> Plan {
        let slot = try find(target, on: board)
        let id = "\(slots[slot].id)"
        guard slots[slot].isOnBoard else {
            throw StoredRefusal(slots[slot].state == .complete ? .signalComplete : .signalTrashed, [id]).error
        }
        let values = slots[slot].workflow?.values ?? JobWorkflow.Values()
        let wait = values.steps.open.first { values.steps[$0].signal?.hasSameBytes(as: signal.name) == true }
        let (count, bytes) = wait == nil ? (1, signal.byteCount) : (0, signal.value.count)
        let inboxFits =
            values.inbox.count < limits.inboxSignals && values.entryBytes - values.steps.bytes + bytes <= limits.inboxBytes
        guard wait != nil || inboxFits else {
            throw StoredRefusal(.inboxFull, [id, "\(limits.inboxSignals)", "\(limits.inboxBytes)"]).error
        }
        let room = min(limits.stepBytes, limits.undoBytes - values.undoneBytes)
        // A step that is running must still find room, at least for the mark that it has run.
        guard count == 0 || values.entryCount + count <= limits.steps - limits.steps / 64,
            bytes == 0 || values.entryBytes + bytes <= room - limits.stepBytes / 64
        else { throw StoredRefusal(.stepsFull, [id, "\(limits.steps)", "\(limits.stepBytes)"]).error }
        return .signal(slot, signal, wait: wait)
    }

    private func find(_ target: SignalTarget, on board: String) throws(JobboardError) -> Slot {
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
            step.settle(as: .done, value: signal.value, at: now)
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
}
