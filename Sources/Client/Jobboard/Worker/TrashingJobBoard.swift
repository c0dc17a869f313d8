public import BoardRules

/// A board on which a job that must not run again can be trashed.
public protocol TrashingJobBoard: JobBoard {
    /// Moves a job to the trash: an unclaimed job, or one that `worker` has claimed.
    /// - Parameter reason: kept as the job's `lastFailure`.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`.
    @discardableResult
    func trash(
        _ id: JobID, worker: String, fence: UInt64?, reason: String?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job
}

extension JobboardClient: TrashingJobBoard {}
