public import Jobboard

extension InMemoryJobBoard: TrashingJobBoard {
    /// Moves a job to the trash; see `TrashingJobBoard`.
    @discardableResult
    public func trash(
        _ id: JobID, worker: String, fence: UInt64? = nil, reason: String? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let credential = ClaimCredential(board: board ?? name, job: id, who: worker, fence: fence)
        guard case .changed(let job) = try run(Command.trash(credential, reason: reason)) else {
            preconditionFailure("unexpected response to a trash")
        }
        return job
    }
}
