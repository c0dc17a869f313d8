import BoardRules
import NIOConcurrencyHelpers

/// How far the run has replayed, and what follows from that for code that has changed.
extension StepStore {
    /// Whether other tasks may be on their way to a step.
    var mayHaveBranches: Bool {
        let (branches, names) = state.withLockedValue { ($0.branches, $0.names) }
        return branches.isConcurrent || claimed.hasUnasked(besides: names, reached: branches.reached)
    }

    func version(_ name: String) async throws -> Bool {
        let (step, task) = (JobStep.versionPrefix + name, Branches.current)
        let key = Array(step.utf8)
        try Self.check(step, "a version's name, with '\(JobStep.versionPrefix)' before it,")
        try gate.enter()
        defer { gate.leave() }
        let known = state.withLockedValue { (state: inout State) -> (answer: Bool, isStored: Bool)? in
            state.branches.note(task)
            state.names.insert(key)
            return state.versions[key]
        }
        if let known, known.isStored { return known.answer }
        if let json = try checkpoints.result(of: step) ?? claimed[named: step].map(result(of:)) {
            return json.elementsEqual("true".utf8)
        }
        let isNew = try await !hasPassed(task)
        let answer = state.withLockedValue { (state: inout State) -> Bool in
            if state.versions[key] == nil { state.versions[key] = (isNew, false) }
            return state.versions[key]?.answer ?? isNew
        }
        // A true step would keep the job from the claims of any other board.
        let mayRecord = loop.board is any RacingJobBoard
        if !mayRecord { try await checkpoints.prepare(step) }
        let isRecorded = mayRecord ? try await prepare(step, keepsError: false) : false
        try await store(step, isRecorded: isRecorded) { NewStep(step, .value(Array("\(answer)".utf8))) }
        state.withLockedValue { $0.versions[key] = (answer, true) }
        return answer
    }

    /// Whether the job has steps that this run doesn't ask for, even when its other tasks have had time to.
    private func hasPassed(_ task: Int) async throws -> Bool {
        var earlierCount: Int?
        while true {
            let (branches, names) = state.withLockedValue { ($0.branches, $0.names) }
            let hasUnasked =
                claimed.hasPassed(besides: names, own: branches.offsets[task] ?? [], isConcurrent: branches.isConcurrent)
                || checkpoints.stepNames.contains { !JobStep.isInternal(name: $0) && !names.contains(Array($0.utf8)) }
            let count = claimed.count { names.contains(Array($0.name.utf8)) }
            guard hasUnasked, count != earlierCount else { return hasUnasked }
            earlierCount = count
            // A wrong answer would be for good, so this takes longer than a suspension.
            try await Task.sleep(for: SuspensionGate.quietTime * 5)
        }
    }

    func warnBeforeNewWork() {
        warnOfCancelledWaits()
        let names = state.withLockedValue { (state: inout State) -> Set<[UInt8]>? in
            versions.contains { !state.names.contains($0) } ? state.names : nil
        }
        if let names, let skipped = claimed.skippedVersion(besides: names) { warn(skipped.warningOfOlderCode) }
    }

    /// A wait that is recorded stays pending, so it may win its race in a later run.
    private func warnOfCancelledWaits() {
        for name in state.withLockedValue({ $0.cancelledWaits }) where step(named: name) != nil {
            return warn("the wait '\(name)' was cancelled, but a later run may find it settled; race waits with first")
        }
    }
}
