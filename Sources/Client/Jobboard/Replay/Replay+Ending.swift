import BoardRules

/// How a run ends.
extension Replay {
    /// What becomes of a run that has unwound.
    enum Interruption: Sendable {
        case suspend(SuspensionPlan)
        /// `unread`: the waits whose signals go back to the inbox.
        case continueWith(details: [UInt8], unread: [String])
        case ending(Ending)
    }

    /// Whether other branches may be on their way to a step, so that the run should not unwind at once.
    var mayHaveBranches: Bool { branches.isConcurrent || claim.steps.hasUnasked(besides: names, reached: branches.reached) }

    var hasSteps: Bool { !claim.steps.isEmpty || progress.hasBegun }

    /// The handler asks to start again. The request then halts at the gate, and nothing releases it.
    mutating func requestContinuation(from origin: Origin) throws(Refusal) {
        guard !origin.isInsideStep else { throw .invalid("continueWith can't be called inside a step") }
        guard claim.hasRaces else { throw .unsupported(request: "continueWith") }
        branches.note(origin.branch)
    }

    /// Nil unless the run has unwound.
    var interruption: Interruption? {
        if let ending = strict?.ending { return .ending(ending) }
        guard let halts = gate.finalHalts else { return nil }
        for case .continuing(let details) in halts { return .continueWith(details: details, unread: unreadWaits) }
        if let reason = skippedWait { return .ending(.hold(reason)) }
        return .suspend(plan(for: halts.compactMap(\.wait)))
    }

    /// The waits for signals whose values the handler has not got.
    var unreadWaits: [String] {
        let unasked = claim.steps.filter { $0.mayHaveSignal && !names.contains(Array($0.name.utf8)) }.map { Array($0.name.utf8) }
        return unread.union(unasked).map { String(decoding: $0, as: UTF8.self) }.sorted()
    }

    /// For a run that is about to consume its job.
    mutating func warnOfSignals(takenBy waits: [String]) {
        guard let name = waits.first(where: { step(named: $0)?.state == .done }) else { return }
        warn(
            .unreadSignal,
            "a signal was not received, since the handler didn't stay for its wait '\(name)'; race waits with first")
    }

    /// For a run that trashes its job: a failed child that a restore won't call again, since the job has waited or called since.
    /// The job may only have reported that failure. Nil if the run ends with the error of a step.
    var childThatStaysFailed: String? {
        guard claim.hasRaces, !isStrict, !thrown.hasUnhandled else { return nil }
        guard let last = claim.steps.last(where: { $0.kind != .value }) else { return nil }
        return claim.steps.first { (step: JobStep) -> Bool in
            guard step.kind == .child, step.state == .failed, !step.isUnhandled, let end = step.endedOn else { return false }
            return end < last.startedOn
        }?.name
    }
}
