import BoardRules

/// What output, logs and requests need to know about the replay. See `Docs/Design/Conversations.md`.
extension Replay {
    /// Whether the run has neither reached all the steps that earlier runs have finished or tried, nor begun new work.
    mutating func isReplaying(in origin: Origin) -> Bool {
        guard var end = progress.endOfUnreplayed.map({ min($0, claim.steps.count) }) else { return false }
        while end > 0, isReplayed(at: end - 1) { end -= 1 }
        progress.endOfUnreplayed = end
        // What precedes a task's last step is inside its steps, belongs to another task, or is gone from the code.
        return end > progress.offsets[origin.task]?.last ?? 0 || !claim.checkpoint.handlersSteps.allSatisfy(hasAsked)
    }

    private func isReplayed(at offset: Int) -> Bool {
        let step = claim.steps[offset]
        if let attempted = step.attemptOf { return step.state == .withdrawn || hasAsked(attempted) }
        if step.isInternal || !step.isSettled || hasAsked(step.name) { return true }
        // No run asks again for a step inside a finished one. This library gives it no duration.
        return step.kind == .value && step.runMilliseconds == 0 && offset < progress.lastResult
    }

    /// The waits to give back before a consume. One that the job has passed in an earlier run has been read in that run.
    var waitsToGiveBack: [String] {
        unreadWaits.filter { (name: String) -> Bool in
            Self.isRecordable(name) && (hasAsked(name) || claim[name].map(claim.hasPassed) != true)
        }
    }

    /// The handler gets a request of this name. Returns its number.
    mutating func countRequest(_ name: String) -> Int {
        waitCounts.requests[Array(name.utf8), default: 0] += 1
        return waitCounts.requests[Array(name.utf8), default: 0]
    }

    /// The handler answers the request that this wait has taken. Returns whether that is a step, which it must ask for next.
    mutating func answer(_ wait: JobStep, refuses: Bool, from origin: Origin) throws(Refusal) -> Bool {
        let name = wait.nameOfAnswer
        let key = Array(name.utf8)
        // The next attempt of the step around it may come in the same run.
        guard origin.isInsideStep || !names.contains(key) else {
            throw .invalid("the request '\(wait.name)' is answered or refused twice in one run")
        }
        if let id = wait.request, !names.contains(key) { progress.answers[key] = BoardRules.StepAnswer(to: id, refuses: refuses) }
        // A copy of a job may have the answer, but not the id of its request.
        if wait.request != nil || claim[name] != nil { return true }
        names.insert(key)
        return false
    }

    private static let withCheckpoint = "both emit and save a checkpoint outside steps; emit in a step"

    /// The handler saves a checkpoint outside steps. A later run may or may not pass the code before that, so it couldn't tell
    /// which values are new. Returns why it must not.
    mutating func refusalOfCheckpoint() -> String? {
        progress.hasSavedCheckpoint = true
        return progress.emitters.isEmpty ? nil : refusal(ofUncountable: Self.withCheckpoint)
    }

    /// Why this task must not emit to the topic outside steps. Tasks run in another order each time.
    mutating func refusalOfValue(on topic: String, from origin: Origin) -> String? {
        if progress.hasSavedCheckpoint { return refusal(ofUncountable: Self.withCheckpoint) }
        guard let first = progress.emitters[topic], first != origin.task else { return nil }
        return refusal(ofUncountable: "emit to '\(topic)' from two tasks outside steps; emit in a step, or use a topic each")
    }

    /// Holds a job with steps, since the handler may drop the error.
    private mutating func refusal(ofUncountable deed: String) -> String? {
        let reason = "a job with steps can't \(deed)"
        guard claim.hasSteps || progress.hasAsked else {
            progress.barToSteps = reason
            return nil
        }
        end(with: .hold(reason))
        return reason
    }

    /// The run has emitted outside steps, so the cluster adds a mark with these counts to its next step.
    mutating func noteValue(on topic: String, from origin: Origin, countsBytes: Int) {
        progress.emitters[topic] = progress.emitters[topic] ?? origin.task
        let bytes = StepSpace.bytes(ofMark: JobStep.emittedPrefix + "\(UInt64.max)") + countsBytes
        space.add(count: progress.markOfOutputBytes == 0 ? 1 : 0, bytes: bytes - progress.markOfOutputBytes)
        progress.markOfOutputBytes = bytes
    }
}

extension JobStep {
    /// Begins the names of the answers to requests.
    package static let answerPrefix = "$answer:"

    /// The name of the step that answers the request which this wait has taken.
    package var nameOfAnswer: String {
        let whole = Self.answerPrefix + name
        guard whole.utf8.count > Replay.limits.nameBytes else { return whole }
        return "\(Self.answerPrefix)\(Replay.stem(of: name))#\(Self.digest(ofName: name))"
    }
}
