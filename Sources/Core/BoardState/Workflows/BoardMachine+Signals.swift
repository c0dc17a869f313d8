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
        // A step that is running must still find room, at least for the mark that it has run.
        guard count == 0 || values.entryCount + count <= limits.steps - limits.steps / 64,
            bytes == 0 || values.entryBytes + bytes <= limits.stepBytes - limits.stepBytes / 64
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
        // The claim is not the sender's, so a repeated answer could not name its owner.
        var job = job(in: slot).withoutBody
        (job.owner, job.fence, job.claimEnd) = (nil, nil, nil)
        return job
    }
}
