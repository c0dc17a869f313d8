package import BoardRules

/// A board on which a worker can look up why its claim has ended, and its job's callers and group.
package protocol ReadableJobBoard: JobBoard {
    /// The job as it is now; nil if that can't be found out soon.
    func current(_ job: Job) async -> Job?
    func job(_ id: JobID, board: String?) async throws(JobboardError) -> Job
    /// The status of the job's group; nil if that can't be found out soon.
    func group(of job: Job) async -> GroupStatus?
}

extension JobboardClient: ReadableJobBoard {
    package func current(_ job: Job) async -> Job? { try? await self.job(job.id, board: job.board, timeout: .seconds(1)) }

    package func job(_ id: JobID, board: String?) async throws(JobboardError) -> Job {
        try await job(id, board: board, timeout: nil)
    }

    package func group(of job: Job) async -> GroupStatus? {
        await flowControl(board: job.board, timeout: .seconds(1)).group(of: job)
    }
}

extension FlowControl {
    package func group(of job: Job) async -> GroupStatus? {
        guard let name = job.group else { return nil }
        return try? await groups(matching: name, limit: 1).groups.first { $0.name == name }
    }
}
