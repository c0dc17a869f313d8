/// `jobboard accept`: a mark, after which the libraries no longer hold a job for the steps before it.
extension BoardMachine {
    /// Only for a held job, or the mark would excuse a later deployment unseen.
    func planAccept(of slot: Slot) throws(JobboardError) -> Plan {
        guard let values = slots[slot].workflow?.values, values.errorRecording.hold != nil else {
            throw StoredRefusal(.acceptsUnheldJob, ["\(slots[slot].id)"]).error
        }
        // A worker can record any name.
        var number = values.steps.count
        while values.steps.offset(of: "\(JobStep.acceptedPrefix):\(number)") != nil { number += 1 }
        let mark = NewStep("\(JobStep.acceptedPrefix):\(number)", .value(Array("true".utf8)))
        let claim = ClaimCredential(board: boardName(of: slot), job: slots[slot].id, who: "", fence: nil)
        let recording = Recording(slot: slot, want: StepRequest(claim, steps: [mark]), steps: [(mark, nil)])
        _ = try checkRoom(for: recording, in: values)
        return .accept(slot, mark)
    }

    mutating func accept(_ slot: Slot, with mark: NewStep, into events: inout [JobEvent]) -> Job {
        let step = numbered(JobStep(mark, at: now), among: slots[slot].steps)
        let waitsOutHold = slots[slot].state == .unclaimed && !slots[slot].isReady
        changeWorkflow(of: slot) { $0.steps.append(step) }
        liftHold(of: slot)
        if waitsOutHold { reschedule(slot, to: nil) }
        emit(.signalled, slot, failure: JobStep.acceptedPrefix, into: &events)
        return job(in: slot).withoutOwnerOrBody
    }
}
