extension BoardMachine {
    /// Recounts the indexes of calls and of jobs that are set aside, and checks that no wake-up was lost.
    func checkWorkflows(isWhole: Bool) throws(BrokenInvariant) {
        var (expected, aside) = (CallIndex(), [SetAsideJob]())
        for slot in slots.indices where slots[slot].extras != nil {
            let job = slots[slot]
            if job.has(.isSetAside) { aside.append(entryAside(slot)) }
            guard let values = job.workflow?.values else { continue }
            if job.isOnBoard { expected.list(child: job, in: slot, true) }
            for (offset, step) in values.steps.enumerated() {
                expected.list(step, at: offset, of: job, in: slot, true)
                guard isWhole, step.state == .pending, let child = step.child else { continue }
                try require(
                    self.slot(of: child).map { slots[$0].isOnBoard } == true, "\(job.id) waits for a child that has ended")
            }
            let awaited = Set(values.steps.open.compactMap { values.steps[$0].signal }.map { Array($0.utf8) })
            try require(!values.inbox.contains { awaited.contains(Array($0.name.utf8)) }, "\(job.id) has missed a signal")
            try require(values.suspension == nil || job.state == .unclaimed && !job.isReady, "\(job.id) is suspended and active")
            try require(values.isSuspensionSound, "\(job.id) waits for steps that are not pending")
        }
        try require(calls.isEqual(to: expected), "the calls differ from a recount")
        try require(setAside.all == aside.sorted(), "the jobs that are set aside differ from a recount")
    }
}

extension JobWorkflow.Values {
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
        for step in values.steps {
            combine(UInt64(step.kind.rawValue) << 16 | UInt64(step.state.rawValue) << 8 | (step.isReferenced ? 1 : 0))
            for text in [step.name, step.signal] { combine(text) }
            for time in [step.startedOn, step.endedOn, step.until] { combine(time) }
            combine(step.value)
            if let child = step.child { combine(child) }
        }
        for signal in values.inbox {
            combine(signal.name)
            combine(signal.value)
            combine(signal.sentOn)
        }
        combine(values.suspension?.since)
        for offset in values.suspension?.awaited ?? [] {
            combine(UInt64(offset) << 1 | (values.suspension?.needsAll == true ? 1 : 0))
        }
        combine(values.caller.map { UInt64($0.lead) << 1 | ($0.isDetached ? 1 : 0) })
        if let caller = values.caller { combine(caller.link) }
        if let id = values.hookJob { combine(id) }
    }

    private mutating func combine(_ link: JobLink) {
        combine(link.board)
        combine(link.id)
        combine(link.position)
    }
}
