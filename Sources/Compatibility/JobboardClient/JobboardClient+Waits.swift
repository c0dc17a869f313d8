public import BoardRules
public import Jobboard

extension JobboardClient {
    /// Claims the first claimable jobs. If there is none, waits up to `wait` for one.
    /// - Throws: `JobboardError` or `CancellationError`.
    @available(*, deprecated, message: "use 'claimNext(worker:)'")
    public func claimNext(
        who: String, count: Int = 1, wait: Duration = .zero, lease: Duration? = nil, priorities: [JobPriority] = [],
        name: String? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws -> [Job] {
        try await throwingCancellation {
            try await claimNext(
                worker: who, count: count, wait: wait, lease: lease, priorities: JobPriorities(priorities), name: name,
                board: board, timeout: timeout)
        }
    }

    /// Waits until a board has a claimable job; false if there was none within `limit`.
    /// - Throws: `JobboardError` or `CancellationError`.
    @available(*, deprecated, renamed: "waitForClaimableJob(board:within:)")
    public func waitForClaimable(board: String? = nil, upTo limit: Duration) async throws -> Bool {
        try await throwingCancellation { try await waitForClaimableJob(board: board, within: limit) }
    }

    /// Waits until a job, on any board, is complete or trashed.
    /// - Returns: the job; in another state if `limit` has passed.
    /// - Throws: `JobboardError` or `CancellationError`.
    @available(*, deprecated, message: "use 'finishedJob(_:board:within:)', which returns nil when the time is up")
    public func waitForEnd(of id: JobID, upTo limit: Duration) async throws -> Job {
        try await throwingCancellation {
            try await onBoard(of: id) { board throws(JobboardError) in
                if let finished = try await finishedJob(id, board: board, within: limit) { return finished }
                return try await job(id, board: board)
            }
        }
    }
}
