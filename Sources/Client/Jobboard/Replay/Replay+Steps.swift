import BoardRules

/// The steps that have a function, and versions, which are stored like their results.
extension Replay {
    enum StepAnswer: Sendable {
        /// The stored result, as JSON.
        case replay([UInt8])
        /// The step has a recorded error.
        case failed(JobStep)
        /// Nothing is stored, so the work must be done.
        case run
    }

    /// The handler asks for a step. After `run` comes `beginWork`, or `abandon(step:)` if the outcome could not be stored.
    mutating func step(_ name: String, from origin: Origin) throws(Refusal) -> StepAnswer {
        try checkForm(of: name, hasMembers: false)
        let earlier = try take(name, for: .value)
        unrecorded?.note(step: name, of: claim, in: origin.task)
        if let offset = claim.offset(of: name) {
            progress.offsets[origin.task, default: []].append(offset)
            progress.lastResult = max(progress.lastResult, offset)
        }
        waitCounts.matcher?.note(step: name, in: origin.task)
        // A result may be in the checkpoint although an error or a mark has taken the name.
        if earlier?.state != .done, let stored = claim.checkpoint.result(of: name) { return .replay(stored) }
        do throws(Refusal) {
            let answer = try Self.answer(to: name, recorded: earlier, isMarked: claim.checkpoint.isUnstored(name))
            if case .run = answer { try check(stepName: name) }
            return answer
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
    mutating func beginWork() {
        noteNewWork()
        gate.working += 1
    }

    /// The step's function has ended, and its outcome is stored or given up.
    mutating func endWork() { gate.working -= 1 }

    /// The step ends without an outcome to record, so it needs neither its name nor its space.
    mutating func giveUp(step name: String) {
        abandon(step: name)
        space.add(count: -1, bytes: -StepSpace.bytes(ofMark: name))
    }

    /// The cluster has accepted the outcome of a step's function.
    mutating func recorded(_ step: NewStep) {
        if !JobStep.isInternal(name: step.name) { progress.hasRecorded = true }
    }

    /// The handler gets the step's recorded error.
    mutating func failed(step name: String) {
        gate.hasFailedStep = true
        unrecorded?.failedStep = name
        thrown.groups[name] = [name]
        raise([name])
    }

    // MARK: Posts and signals

    static let adviceOnWrites = "do that inside context.step, or return the job as a follow-up with .consume(followUps:)"

    /// The handler posts or signals outside a step. Returns why it must not; nil for a plain task, which may.
    mutating func refusalOfWrite() -> String? {
        guard claim.hasSteps || progress.hasAsked else {
            progress.hasWritten = true
            return nil
        }
        let reason = "a handler with steps would post or signal again in each run; \(Self.adviceOnWrites)"
        // Its code doesn't expect a refusal, and may take it for a failure of the post.
        if unrecorded != nil { end(with: .hold(reason)) }
        return reason
    }

    // MARK: Versions

    mutating func step(ofVersion name: String) throws(Refusal) -> String {
        try check(stepName: JobStep.versionPrefix + name, "a version's name, with '\(JobStep.versionPrefix)' before it,")
        return JobStep.versionPrefix + name
    }

    /// The handler asks for a version's step. After `run` comes `choosePath`.
    mutating func version(_ step: String) throws(Refusal) -> StepAnswer {
        names.insert(Array(step.utf8))
        if let known = decisions.versions[Array(step.utf8)], known.isStored { return .replay(Array("\(known.answer)".utf8)) }
        let answer: StepAnswer =
            if let stored = claim.checkpoint.result(of: step) { .replay(stored) } else {
                try Self.answer(to: step, recorded: claim[step], isMarked: claim.checkpoint.isUnstored(step))
            }
        if case .replay(let json) = answer, json.elementsEqual("false".utf8) { noteOldPath(of: step) }
        return answer
    }

    /// Decides a version that has no stored answer. The job takes the old path if it has steps that this run doesn't ask for.
    /// - Parameter replayed: how many of the claim's steps the run had asked for at the last call; nil at the first.
    /// - Returns: the step to store; nil if other branches may yet ask for the job's steps, and should get time to.
    mutating func choosePath(_ step: String, from origin: Origin, replayed: inout Int?) -> NewStep? {
        let own: [Int] = progress.offsets[origin.task] ?? []
        let hasPassed =
            claim.steps.hasPassed(besides: names, abandoned: abandoned.steps, own: own, isInner: claim.isInner)
            || claim.checkpoint.handlersSteps.contains { !names.contains(Array($0.utf8)) }
        let count = claim.steps.count { names.contains(Array($0.name.utf8)) }
        if hasPassed, count != replayed {
            replayed = count
            return nil
        }
        // Another branch may be storing its answer.
        let known = decisions.versions[Array(step.utf8)] ?? (answer: !hasPassed, isStored: false)
        decisions.versions[Array(step.utf8)] = known
        if !known.answer { noteOldPath(of: step) }
        return NewStep(version: step, answer: Array("\(known.answer)".utf8))
    }

    mutating func stored(version step: String) { decisions.versions[Array(step.utf8)]?.isStored = true }

    /// Ends the replay, and warns of what may make new work differ from the work of earlier or later runs.
    mutating func noteNewWork() {
        progress.endOfUnreplayed = nil
        // A wait that is recorded stays pending, so it may win its race in a later run.
        if let name = abandoned.waits.first(where: { step(named: $0) != nil }) {
            warn(.cancelledWait, "the wait '\(name)' was cancelled, but a later run may find it settled; race waits with first")
        }
    }
}

extension StepEnvelope {
    /// The names of the steps that are not a library's own.
    var handlersSteps: [String] { stepNames.filter { !JobStep.isInternal(name: $0) } }
}
