package import BoardRules

/// A board on which a worker can look up why its claim has ended, and its job's callers.
package protocol ReadableJobBoard: JobBoard {
    /// The job as it is now; nil if that can't be found out soon.
    func current(_ job: Job) async -> Job?
    func job(_ id: JobID, board: String?) async throws(JobboardError) -> Job
}

extension JobboardClient: ReadableJobBoard {
    package func current(_ job: Job) async -> Job? { try? await self.job(job.id, board: job.board, timeout: .seconds(1)) }

    package func job(_ id: JobID, board: String?) async throws(JobboardError) -> Job {
        try await job(id, board: board, timeout: nil)
    }
}
