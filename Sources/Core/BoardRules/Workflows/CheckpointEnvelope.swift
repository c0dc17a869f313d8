/// A checkpoint in the form in which workers of 0.3.0 keep their steps: `{"$steps": {NAME: RESULT}, "$checkpoint": VALUE}`.
package struct CheckpointEnvelope {
    private static let stepsKey = Array("$steps".utf8)
    private static let valueKey = Array("$checkpoint".utf8)

    private var steps: [JSONMember] = []
    /// The task's own value, and whatever else a library keeps there.
    private var others: [JSONMember] = []

    /// Any checkpoint without `$steps` is the task's own value.
    package init(_ checkpoint: [UInt8]?) {
        guard let checkpoint else { return }
        let members = JSONMember.all(in: checkpoint) ?? []
        if let found = members.last(where: { $0.name == Self.stepsKey }).flatMap({ JSONMember.all(in: $0.value) }) {
            steps = found
            others = members.filter { $0.name != Self.stepsKey }
        } else {
            others = [JSONMember(name: Self.valueKey, value: checkpoint)]
        }
    }

    package var text: [UInt8] { JSONMember.object([JSONMember(name: Self.stepsKey, value: JSONMember.object(steps))] + others) }

    /// The names of its steps, in order.
    package var names: [[UInt8]] { steps.map(\.name) }

    /// Adds the steps that it lacks.
    mutating func add(_ list: StepList) {
        let known = Set(names)
        for step in list where !known.contains(Array(step.name.utf8)) {
            steps.append(JSONMember(name: Array(step.name.utf8), value: step.value.isEmpty ? Array("null".utf8) : step.value))
        }
    }

    /// Returns false if it has none.
    package mutating func dropOutcome() -> Bool {
        let count = others.count
        others.removeAll { $0.name.elementsEqual("$outcome".utf8) }
        return others.count < count
    }

    /// Keeps only these steps, and the task's own value.
    package mutating func keep(_ names: Set<[UInt8]>) {
        steps.removeAll { !names.contains($0.name) }
        others.removeAll { $0.name != Self.valueKey }
    }
}

extension JobExtras {
    /// Whether `shownCheckpoint` is worth trying.
    private func mayShowSteps(in most: Int) -> Bool {
        guard let workflow = values.workflow?.values, !workflow.hasWaited, workflow.steps.arePlain else { return false }
        return !workflow.steps.isEmpty && workflow.steps.bytes - workflow.steps.count * (StateCost.step - 4) <= most
    }

    /// The checkpoint with the job's steps in it; nil if there are none, or if they don't fit into `most` bytes or its form.
    package func shownCheckpoint(most: Int) -> [UInt8]? {
        guard mayShowSteps(in: most), let steps = values.workflow?.values.steps else { return nil }
        var envelope = CheckpointEnvelope(values.checkpoint)
        envelope.add(steps)
        let text = envelope.text
        return text.count <= most && JSONSyntax.isValid(text) ? text : nil
    }

    /// The most bytes that `shownCheckpoint` adds.
    package func shownBytes(most: Int) -> Int {
        mayShowSteps(in: most) ? min(most, 2 * (values.workflow?.values.steps.bytes ?? 0)) : 0
    }

    /// Whether a worker that knows only checkpoints would miss steps of the job.
    package func hidesSteps(most: Int) -> Bool {
        guard let workflow = values.workflow?.values else { return false }
        return workflow.hasWaited || !workflow.steps.isEmpty && shownCheckpoint(most: most) == nil
    }
}

extension Job {
    /// The job as a list gives it.
    package func listed(_ limits: BoardLimits) -> Job {
        guard let values = workflow?.values else { return self }
        var job = showingSteps(limits).withoutSteps
        if !values.inbox.isEmpty || extras?.hidesSteps(most: limits.checkpointBytes) == true {
            job.changeWorkflow { $0.omitted = values.entryCount }
        }
        return job
    }

    /// The job as a claim or a read gives it: with its steps in the checkpoint too, if that can show them.
    package func showingSteps(_ limits: BoardLimits) -> Job {
        guard let shown = extras?.shownCheckpoint(most: limits.checkpointBytes) else { return self }
        var job = self
        job.changeRare { $0.extras = JobExtras.changing($0.extras) { $0.checkpoint = shown } }
        return job
    }
}
