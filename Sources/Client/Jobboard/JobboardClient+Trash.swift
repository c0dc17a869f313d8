public import BoardRules

// For people and tools that look after a board. Each write is durable on a majority of the cluster's disks before the call
// returns.
extension JobboardClient {
    /// Moves a job to the trash, from where it can be restored: an unclaimed job, or one that `worker` has claimed.
    /// - Parameters:
    ///   - fence: as for `extend`; only for a claimed job.
    ///   - reason: kept as the job's `lastFailure`.
    ///   - board: as for `claim`.
    /// - Throws: `not_found`, `not_owner`, `stale_fence`; `not_claimed` if the job is trashed or complete already.
    @discardableResult
    public func trash(
        _ id: JobID, worker: String, fence: UInt64? = nil, reason: String? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await change(.trash(credential(id, worker, fence, board), reason: reason), timeout: timeout)
    }

    /// Moves a job to the trash, whether it waits or runs; see `JobBoard`. Repeating it succeeds.
    /// - Throws: `not_found`; `unclaimable` with the reason `complete`.
    @discardableResult
    public func cancel(_ id: JobID, board: String? = nil, timeout: Duration? = nil) async throws(JobboardError) -> Job {
        let board = board ?? self.board
        do throws(JobboardError) {
            return try await change(.cancel(board: board, job: id), timeout: timeout)
        } catch {
            // The rules don't see the jobs that are only on disk.
            guard error.code == .notFound, (try? await job(id, board: board, timeout: timeout))?.state == .complete else {
                throw error
            }
            throw StoredRefusal(.cancelComplete, ["\(id)"]).error
        }
    }

    /// Puts a job from the trash back on the board, at its old place and claimable at once. Its failures and lost claims are
    /// counted from 0 again, and it no longer expires.
    /// - Throws: `not_found`, `not_trashed`; `duplicate` if another job on the board has its key by now.
    @discardableResult
    public func restore(_ id: JobID, board: String? = nil, timeout: Duration? = nil) async throws(JobboardError) -> Job {
        try await change(.restore(board: board ?? self.board, job: id), timeout: timeout)
    }

    /// Deletes a trashed or complete job for good.
    /// - Returns: the job as it was, without details and result.
    /// - Throws: `not_found`; `not_trashed` if the job is on the board.
    @discardableResult
    public func purge(_ id: JobID, board: String? = nil, timeout: Duration? = nil) async throws(JobboardError) -> Job {
        let board = board ?? self.board
        do throws(JobboardError) {
            return try await change(.purge(board: board, job: id), timeout: timeout)
        } catch {
            // The leader looks only on its own disk.
            guard error.code == .notFound, let found = try? await job(id, board: board, timeout: timeout),
                found.state == .complete
            else { throw error }
            let finished = FinishedJob(found, consumed: 0).outline
            return try await change(.purgeFinished(board: board, finished), timeout: timeout)
        }
    }

    /// Changes an unclaimed job.
    /// - Throws: `not_found`; `unclaimable` if the job is claimed, trashed or complete; `invalid_argument`.
    @discardableResult
    public func set(
        _ id: JobID, _ changes: JobChanges, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await change(.set(board: board ?? self.board, job: id, changes), timeout: timeout)
    }

    /// Takes the claim of a job away from its owner. The job can be claimed again at once, and what the former
    /// owner still sends is refused. A worker that runs on is not stopped by this: protect what it writes to with the fence.
    /// - Parameters:
    ///   - reason: told to everybody who watches the board.
    ///   - toTrash: moves the job to the trash instead.
    /// - Throws: `not_found`, `not_claimed`.
    @discardableResult
    public func release(
        _ id: JobID, reason: String, toTrash: Bool = false, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await change(
            .release(board: board ?? self.board, job: id, reason: reason, toTrash: toTrash), timeout: timeout)
    }
}
