import BoardRules

extension JobLoop {
    /// Replays a job without claiming it. Returns why a run would hold or break it; nil if it wouldn't.
    func check(_ job: Job) async throws -> String? {
        let context = JobboardWorker.Context(job, loop: self)
        guard context.steps.hasRecord, context.steps.savedOutcome == nil else { return nil }
        var thrown: (any Error)?
        do {
            if case .consume = try await context.run(handler) { await context.steps.checkCompletion() }
        } catch {
            thrown = error
        }
        try Task.checkCancellation()
        if let error = context.steps.failedRead {
            guard error.reason == .forgotten else { throw error }
            return "the result of a child is gone: \(error.message)"
        }
        if case .held(let reason) = context.steps.interruption ?? thrown.map(Self.report(of:)) { return reason }
        guard let thrown, context.steps.interruption == nil, !(thrown is JobboardWorker.Retry) else { return nil }
        // The old code gets a recorded error too, which may keep other branches from their steps.
        if let error = thrown as? any StepError, job.steps.contains(where: { $0.name == error.step && !$0.isHandled }) {
            return nil
        }
        return context.steps.withReplay { $0.firstUnreached }.map { "it fails before the step '\($0)': \(thrown)" }
    }
}

extension Replay {
    /// Leaves out a settled step before a replayed result: it may be inside that step, where no replay asks for it.
    fileprivate var firstUnreached: String? {
        var first = nil as String?
        var isBeforeResult = false
        for step in claim.steps.reversed() where !step.isLate && step.state != .reopened && step.state != .withdrawn {
            guard let name = step.attemptOf ?? (step.isInternal ? nil : step.name) else { continue }
            if names.contains(Array(name.utf8)) {
                isBeforeResult = isBeforeResult || step.kind == .value
            } else if step.state == .pending || !isBeforeResult {
                first = name
            }
        }
        return first
    }
}
