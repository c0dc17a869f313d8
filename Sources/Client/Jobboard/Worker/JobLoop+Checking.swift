import BoardRules

extension JobLoop {
    /// Replays a job without claiming it. Returns why a strict run would hold it; nil if it wouldn't.
    func check(_ job: Job) async throws -> String? {
        var job = job
        job.ownerSeesRaces = true
        let context = JobboardWorker.Context(job, loop: self)
        guard isStrict(job), context.steps.hasRecord, context.checkpoints.outcome ?? context.steps.refusedOutcome == nil else {
            return nil
        }
        var report: Report?
        do { _ = try await context.run(handler) } catch { report = Self.report(of: error) }
        try Task.checkCancellation()
        if let error = context.steps.failedRead { throw error }
        guard case .held(let reason) = context.steps.interruption ?? report else { return nil }
        return reason
    }
}
