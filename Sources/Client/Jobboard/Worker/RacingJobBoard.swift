package import BoardRules

/// A board that has the calls of format 5. On other boards a worker claims as one of 0.4.0 does, and gets no job that needs them.
package protocol RacingJobBoard: JobBoard {
    /// As `claimNext`, for a worker that knows races, or more.
    func claimSeeingRaces(
        worker: String, count: Int, wait: Duration, session: JobSession, priorities: JobPriorities, name: String?, board: String?,
        support: StepSupport
    ) async throws(JobboardError) -> [Job]

    @discardableResult
    func perform(_ command: WorkflowCommand, timeout: Duration?) async throws(JobboardError) -> Job

    func stepsPage(
        of id: JobID, settledAfter order: UInt64, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> StepsPage
}

extension JobboardClient: RacingJobBoard {
    package func claimSeeingRaces(
        worker: String, count: Int, wait: Duration, session: JobSession, priorities: JobPriorities, name: String?, board: String?,
        support: StepSupport
    ) async throws(JobboardError) -> [Job] {
        try await JobboardClient(sharing: self, idempotencyKey: idempotencyKey, stepSupport: support).claimNext(
            worker: worker, count: count, wait: wait, session: session, priorities: priorities, name: name, board: board,
            timeout: nil)
    }
}
