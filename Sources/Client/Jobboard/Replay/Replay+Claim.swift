import BoardRules

extension Replay {
    /// What the claim has shown.
    struct Claim: Sendable {
        let steps: StepList
        /// Without the steps that are recorded as done, which a claim may show there too.
        let checkpoint: StepEnvelope
        /// Whether the handler has come to a step in an earlier run.
        let hasSteps: Bool
        /// The offset of the last mark of acceptance, or -1. The lists below leave out the steps before it.
        let accepted: Int
        /// The offset from which on all inner steps have their marks.
        let startOfInnerMarks: Int
        /// The offsets of the versions, except for those inside steps.
        private(set) var versions: [Int] = []
        /// The offset of the first mark of a skipped version.
        private(set) var skippedVersion: Int?
        /// The waits that have or may get a signal, and after which the job has recorded no step.
        private(set) var unpassedWaits: [String] = []
        /// The offsets of the waits that a run has skipped.
        private(set) var skippedWaits: [Int] = []
        private let offsets: [[UInt8]: Int]

        init(_ steps: StepList, checkpoint stored: StepEnvelope) {
            var offsets: [[UInt8]: Int] = [:]
            for (offset, step) in steps.enumerated() { offsets[Array(step.name.utf8)] = offset }
            var checkpoint = stored
            checkpoint.removeSteps { (name: String) -> Bool in offsets[Array(name.utf8)].map { steps[$0].state } == .done }
            self.steps = steps
            self.checkpoint = checkpoint
            self.offsets = offsets
            hasSteps = steps.contains(where: \.showsProgress) || !checkpoint.handlersSteps.isEmpty
            accepted = steps.lastIndex { Mark.accepted.begins($0.name) } ?? -1
            startOfInnerMarks = steps.firstIndex { $0.runMilliseconds > 1 && $0.isVersion } ?? steps.count
            findDecisions()
        }

        private mutating func findDecisions() {
            let markOfVersion = Mark.skipped.name(for: JobStep.versionPrefix)
            for offset in (accepted + 1)..<steps.count {
                let step = steps[offset]
                if step.mayHaveSignal {
                    if !hasPassed(step) { unpassedWaits.append(step.name) }
                    if self[Mark.skipped.name(for: step.name)] != nil { skippedWaits.append(offset) }
                } else if step.isVersion, !isInner(step.name) {
                    versions.append(offset)
                } else if skippedVersion == nil, step.name.utf8.starts(with: markOfVersion.utf8) {
                    skippedVersion = offset
                }
            }
        }

        func offset(of name: String) -> Int? { offsets[Array(name.utf8)] }

        subscript(name: String) -> JobStep? { offset(of: name).map { steps[$0] } }

        /// The steps `NAME[0]`, `NAME[1]` and so on, as far as they are recorded.
        func members(of name: String) -> [JobStep] {
            var members: [JobStep] = []
            while let next = self["\(name)[\(members.count)]"] { members.append(next) }
            return members
        }

        /// Whether the job has this step, and no operator has accepted other code since.
        func isBinding(_ name: String) -> Bool { offset(of: name) ?? -1 > accepted }

        func isInner(_ name: String) -> Bool { offset(of: Mark.inner.name(for: name)) != nil }

        /// Whether the job has recorded another step after this one was settled.
        func hasPassed(_ settled: JobStep) -> Bool { hasStep(after: settled, where: \.showsProgress) }

        /// Whether the job may not have passed a wait for a signal. Only a later such wait or race shows that it has: changed
        /// code can record any other step without asking for this one.
        func mayStand(at wait: JobStep) -> Bool {
            guard isBinding(wait.name) else { return false }
            guard wait.isSettled else { return wait.state == .pending }
            return !hasStep(after: wait) { ($0.kind == .signal || $0.race != 0) && $0.state != .reopened }
        }

        private func hasStep(after settled: JobStep, where counts: (JobStep) -> Bool) -> Bool {
            guard settled.isSettled, let end = settled.endedOn, let start = offset(of: settled.name) else { return false }
            return (start + 1..<steps.count).reversed().contains { (offset: Int) -> Bool in
                let step = steps[offset]
                guard counts(step), step.race == 0 || step.race != settled.race else { return false }
                // Several things may happen in one millisecond.
                return step.startedOn > end || step.startedOn == end && (step.order == 0 || step.order > settled.order)
            }
        }
    }
}
