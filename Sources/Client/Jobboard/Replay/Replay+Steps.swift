import BoardRules

/// The steps that have a function, and versions, which are stored like their results.
extension Replay {
    enum StepAnswer: Sendable {
        /// The stored result, as JSON.
        case replay([UInt8])
        /// The step has a kept error.
        case failed(JobStep)
        /// Nothing is stored, so the work must be done.
        case run
    }

    /// The handler asks for a step. After `run` comes `beginWork`, or `abandon(step:)` if the outcome could not be stored.
    mutating func step(_ name: String, in branch: Branches.ID, checkpoint: StepEnvelope) throws(Refusal) -> StepAnswer {
        let failed = branch == branches.root && !isStrict ? branches.failedStep : nil
        if let failed, failed != name, thrown.groups[failed] == nil, claim[name] == nil, checkpoint.result(of: name) == nil {
            warnings.hint = "a step has begun after another step's error was caught, and a later run may take the other path too"
        }
        branches.note(branch, running: name, recordedAt: claim.offset(of: name))
        try checkForm(of: name, hasMembers: false)
        let earlier = try take(name, for: .value, checkpoint: checkpoint)
        // The Python worker keeps a result in the checkpoint if an error or a mark has taken the name.
        if earlier?.state != .done, let stored = checkpoint.result(of: name) { return .replay(stored) }
        do {
            return try Self.answer(to: name, recorded: earlier, isMarked: checkpoint.isUnstored(name))
        } catch {
            abandon(step: name)
            throw error
        }
    }

    /// - Parameter isMarked: the checkpoint says that the result could not be stored.
    private static func answer(to name: String, recorded: JobStep?, isMarked: Bool) throws(Refusal) -> StepAnswer {
        if recorded.map({ $0.state == .unstored }) ?? isMarked { throw .unstored(step: name) }
        guard let recorded, recorded.state != .reopened else { return .run }
        return recorded.state == .failed ? .failed(recorded) : .replay(recorded.value)
    }

    /// Frees the name for another try in this run.
    mutating func abandon(step name: String) {
        names.remove(Array(name.utf8))
        abandoned.steps.insert(Array(name.utf8))
    }

    /// The step's function is about to run.
    mutating func beginWork(in branch: Branches.ID) {
        warnBeforeNewWork()
        working.append(branch)
    }

    /// The step's function has ended, and its outcome is stored or given up.
    mutating func endWork(in branch: Branches.ID) {
        if let index = working.firstIndex(of: branch) { working.remove(at: index) }
    }

    /// The step's function has thrown. Returns whether the error is to be recorded.
    /// - Parameters:
    ///   - isAboutRun: the error is about the run, as a cancellation is, and not about the step's work.
    ///   - hasMark: space for the step is reserved.
    mutating func raised(in name: String, keepsError: Bool, isAboutRun: Bool, hasMark: Bool) -> Bool {
        if keepsError, !isAboutRun { return true }
        abandon(step: name)
        if hasMark { space.add(count: -1, bytes: -StepSpace.bytes(ofMark: name)) }
        return false
    }

    /// The cluster has accepted the outcome of a step's function.
    mutating func recorded(_ step: NewStep) {
        if !JobStep.isInternal(name: step.name) { progress.hasRecorded = true }
    }

    /// The handler gets the step's result, or this error.
    mutating func ended(step name: String, in branch: Branches.ID, error: (any Error)?, isKept: Bool) {
        gate.failures[name] = error
        if error != nil { branches.note(branch, failing: name) }
        guard isKept else { return }
        thrown.groups[name] = [name]
        raise([name])
    }

    /// The handler posts or signals. That is a repeat if earlier runs have got further.
    mutating func noteWriteOutsideStep() {
        guard claim.steps.hasUnasked(besides: names, reached: branches.reached) else { return }
        warnings.hint = "a handler posts or signals between steps, which it repeats whenever its job resumes"
    }

    // MARK: Versions

    static func step(ofVersion name: String) throws(Refusal) -> String {
        try check(JobStep.versionPrefix + name, "a version's name, with '\(JobStep.versionPrefix)' before it,")
        return JobStep.versionPrefix + name
    }

    /// The handler asks for a version's step. After `run` comes `choosePath`.
    /// - Parameter mayRecord: false if the board keeps all versions in the checkpoint.
    mutating func version(_ step: String, in branch: Branches.ID, checkpoint: StepEnvelope, mayRecord: Bool) throws(Refusal)
        -> StepAnswer
    {
        branches.note(branch)
        names.insert(Array(step.utf8))
        if let known = versions[Array(step.utf8)], known.isStored { return .replay(Array("\(known.answer)".utf8)) }
        if let stored = checkpoint.result(of: step) { return .replay(stored) }
        return try Self.answer(to: step, recorded: claim[step], isMarked: mayRecord && checkpoint.isUnstored(step))
    }

    /// Decides a version that has no stored answer. The job takes the old path if it has steps that this run doesn't ask for.
    /// - Parameter replayed: how many of the claim's steps the run had asked for at the last call; nil at the first.
    /// - Returns: the step to store; nil if other branches may yet ask for the job's steps, and should get time to.
    mutating func choosePath(_ step: String, in branch: Branches.ID, checkpoint: StepEnvelope, replayed: inout Int?) -> NewStep? {
        // A strict run doesn't tell branches apart.
        let own: [Int] = isStrict ? [] : branches.offsets[branch] ?? []
        let hasPassed =
            claim.steps.hasPassed(besides: names, abandoned: abandoned.steps, own: own, isConcurrent: branches.isConcurrent)
            || checkpoint.stepNames.contains { !JobStep.isInternal(name: $0) && !names.contains(Array($0.utf8)) }
        let count = claim.steps.count { names.contains(Array($0.name.utf8)) }
        if hasPassed, count != replayed {
            replayed = count
            return nil
        }
        // Another branch may be storing its answer.
        let known = versions[Array(step.utf8)] ?? (answer: !hasPassed, isStored: false)
        versions[Array(step.utf8)] = known
        return NewStep(step, .value(Array("\(known.answer)".utf8)))
    }

    mutating func stored(version step: String) { versions[Array(step.utf8)]?.isStored = true }

    /// Warns of what may make new work differ from the work of earlier or later runs.
    mutating func warnBeforeNewWork() {
        // A wait that is recorded stays pending, so it may win its race in a later run.
        if let name = abandoned.waits.first(where: { step(named: $0) != nil }) {
            warn(.cancelledWait, "the wait '\(name)' was cancelled, but a later run may find it settled; race waits with first")
        }
        guard !claim.trueVersions.allSatisfy(names.contains) else { return }
        if let skipped = claim.steps.skippedVersion(besides: names) { warn(.olderCode, skipped.warningOfOlderCode) }
    }
}
