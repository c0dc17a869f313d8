package import BoardRules

/// A board that a `JobboardWorker` can run on. These calls take the cluster's own commands, so they can't be public.
package protocol WorkerBoard: TrashingJobBoard {
    /// As `claimNext`, for a worker that records attempts and errors.
    func claimForWorker(
        _ worker: String, count: Int, wait: Duration, session: JobSession, priorities: JobPriorities, name: String?,
        board: String?
    ) async throws(JobboardError) -> [Job]

    @discardableResult
    func abandonUnstarted(
        _ id: JobID, worker: String, fence: UInt64?, delay: Duration?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job

    @discardableResult
    func perform(_ command: WorkflowCommand, timeout: Duration?) async throws(JobboardError) -> Job

    func emit(_ want: EmitRequest, timeout: Duration?) async throws(JobboardError)

    func stepsPage(
        of id: JobID, settledAfter order: UInt64, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> StepsPage

    func job(_ id: JobID, board: String?) async throws(JobboardError) -> Job
    /// The job as it is now; nil if that can't be found out soon.
    func current(_ job: Job) async -> Job?
    /// The status of the job's group; nil if that can't be found out soon.
    func group(of job: Job) async -> GroupStatus?
    func unfinishedJobs(on board: String) -> JobSequence
}

extension JobboardClient: WorkerBoard {
    package func claimForWorker(
        _ worker: String, count: Int, wait: Duration, session: JobSession, priorities: JobPriorities, name: String?,
        board: String?
    ) async throws(JobboardError) -> [Job] {
        try await JobboardClient(sharing: self, idempotencyKey: idempotencyKey, stepSupport: .attempts).claimNext(
            worker: worker, count: count, wait: wait, session: session, priorities: priorities, name: name, board: board,
            timeout: nil)
    }

    package func job(_ id: JobID, board: String?) async throws(JobboardError) -> Job {
        try await job(id, board: board, timeout: nil)
    }

    package func current(_ job: Job) async -> Job? { try? await self.job(job.id, board: job.board, timeout: .seconds(1)) }

    package func group(of job: Job) async -> GroupStatus? {
        await flowControl(board: job.board, timeout: .seconds(1)).group(of: job)
    }

    package func unfinishedJobs(on board: String) -> JobSequence { jobs(board: board) }
}

extension FlowControl {
    package func group(of job: Job) async -> GroupStatus? {
        guard let name = job.group else { return nil }
        return try? await groups(matching: name, limit: 1).groups.first { $0.name == name }
    }
}
