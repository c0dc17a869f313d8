public import BoardRules
import WireFormat

/// The result of a post.
public struct PostedJob: Sendable, Equatable {
    /// The job on the board.
    public let job: Job
    /// True if nothing was posted: the same job was posted before, or another job on the board has the same `key`. `job` is then
    /// that job.
    public let duplicate: Bool

    package init(job: Job, duplicate: Bool) {
        self.job = job
        self.duplicate = duplicate
    }
}

// Each write is durable on a majority of the cluster's disks before the call returns.
extension JobboardClient {
    /// Puts a job on a board. Posting the same job (same id and content) again has no effect.
    /// - Throws: `duplicate` if the id was posted before with other content; `read_only` while the cluster is short of disk space
    ///   or memory; `invalid_argument`, `too_large`, `overloaded`.
    @discardableResult
    public func post(_ job: NewJob, board: String? = nil, timeout: Duration? = nil) async throws(JobboardError) -> PostedJob {
        let outcome = try await outcome(of: .post(board: board ?? self.board, jobs: [job]), timeout: timeout)
        guard case .posted(let jobs, let duplicates) = outcome, jobs.count == 1, duplicates.count == 1 else {
            throw .unexpectedResponse
        }
        return PostedJob(job: jobs[0], duplicate: duplicates[0])
    }

    /// Puts several jobs on a board in one atomic step: all or none.
    /// - Returns: one result for each job, in the same order.
    /// - Throws: the errors of a post of one job; the message says which job caused it.
    @discardableResult
    public func post(
        _ jobs: [NewJob], board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> [PostedJob] {
        guard !jobs.isEmpty else { return [] }
        let outcome = try await outcome(of: .post(board: board ?? self.board, jobs: jobs), timeout: timeout)
        guard case .posted(let jobs, let duplicates) = outcome, jobs.count == duplicates.count else {
            throw .unexpectedResponse
        }
        return zip(jobs, duplicates).map { PostedJob(job: $0, duplicate: $1) }
    }

    /// Claims one particular job.
    /// - Parameters:
    ///   - worker: the name under which the job is claimed; extending, abandoning and consuming it need the same name.
    ///   - lease: how long the claim lasts unless it is extended, from 100 ms to 7 days; nil for the job's own lease or, if it
    ///     has none, 30 s.
    ///   - board: the job's board; nil for the client's. A job on another board is not found.
    /// - Returns: the job with its `fence`, a number larger than every fence given before on its board.
    /// - Throws: `not_found`; `unclaimable` if the job is claimed, delayed, complete or trashed. If it is claimed, the error's
    ///   `owner` names the worker.
    public func claim(
        _ id: JobID, worker: String, lease: Duration? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let command = Command.claim(
            board: board ?? self.board, job: id, who: worker, leaseMilliseconds: Self.lease(lease), stepSupport: stepSupport)
        guard case .claimed(let jobs) = try await outcome(of: command, timeout: timeout), let job = jobs.first else {
            throw .unexpectedResponse
        }
        try checkLease(of: job)
        return job
    }

    /// Renews the lease of a claim; the new lease begins now. A claim that a session owns has none, and stays as it is.
    /// - Parameters:
    ///   - fence: the `fence` of the claimed job. If it is given, the call is refused once the job has been claimed again.
    ///   - lease: as for `claim`.
    ///   - progressJSON: how far the work has come, as JSON text of at most 1 KiB. Everybody can read it in the job, and the next
    ///     owner finds it as `lastProgress` if this claim ends early. Nil leaves it as it is.
    ///   - board: as for `claim`.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`.
    @discardableResult
    public func extend(
        _ id: JobID, worker: String, fence: UInt64? = nil, lease: Duration? = nil, progressJSON: [UInt8]?,
        board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await extend(
            id, worker: worker, fence: fence, lease: lease, progressJSON: progressJSON, checkpoint: nil, board: board,
            timeout: timeout)
    }

    /// Renews the lease of a claim, and stores a checkpoint that later claims of the job get.
    /// - Parameter checkpoint: JSON text of at most 64 KiB. Empty removes the job's checkpoint, and nil leaves it as it is.
    /// - Returns: the job without its checkpoint.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`, `too_large`.
    @discardableResult
    public func extend(
        _ id: JobID, worker: String, fence: UInt64? = nil, lease: Duration? = nil, progressJSON: [UInt8]? = nil,
        checkpoint: [UInt8]?, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let claim = credential(id, worker, fence, board)
        return try await change(
            .extend(claim, leaseMilliseconds: Self.lease(lease), progress: progressJSON, checkpoint: checkpoint), timeout: timeout
        )
    }

    /// Renews the lease of a claim, and leaves the job's progress as it is.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`.
    @discardableResult
    public func extend(
        _ id: JobID, worker: String, fence: UInt64? = nil, lease: Duration? = nil, board: String? = nil,
        timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await extend(id, worker: worker, fence: fence, lease: lease, progressJSON: nil, board: board, timeout: timeout)
    }

    /// Gives a claimed job back to the board, where it keeps its place in the posting order.
    /// - Parameters:
    ///   - fence: as for `extend`.
    ///   - delay: how long the job is not claimable. Nil for none; after a failure, for 1 s that doubles with each failure, up to
    ///     5 min.
    ///   - failure: why the job failed; nil if it did not fail. After `maxFailures` failures the job is trashed.
    ///   - board: as for `claim`.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`.
    @discardableResult
    public func abandon(
        _ id: JobID, worker: String, fence: UInt64? = nil, delay: Duration? = nil, failure: String? = nil, board: String? = nil,
        timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await change(
            .abandon(
                credential(id, worker, fence, board), delayMilliseconds: delay?.clampedMilliseconds, failure: failure),
            timeout: timeout)
    }

    /// Gives back a claimed job whose work has not begun. The claim then does not count in the job's `claims`.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`.
    @discardableResult
    public func abandonUnstarted(
        _ id: JobID, worker: String, fence: UInt64?, delay: Duration? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await change(
            .abandonUnstarted(credential(id, worker, fence, board), delayMilliseconds: delay?.clampedMilliseconds),
            timeout: timeout)
    }

    /// Finishes a claimed job: it leaves the board for good. With its fence the call can be repeated at any time: while the job
    /// is remembered, the answer is the same if the follow-up jobs have the same ids. The first result stays.
    /// - Parameters:
    ///   - fence: as for `extend`.
    ///   - resultJSON: a result to keep with the job, as JSON text of at most 1 MiB.
    ///   - followUps: jobs to post to the same board in the same atomic step.
    ///   - board: as for `claim`.
    /// - Returns: the complete job, whose `followUps` are the ids of the jobs posted with it.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`, and the errors of `post` for the follow-ups.
    @discardableResult
    public func consume(
        _ id: JobID, worker: String, fence: UInt64? = nil, resultJSON: [UInt8]? = nil, followUps: [NewJob] = [],
        board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await change(
            .consume(credential(id, worker, fence, board), result: resultJSON, followUps: followUps), timeout: timeout)
    }

    /// Finishes a claimed job and keeps `result` with it, encoded as JSON.
    /// - Throws: the errors of the method that takes `resultJSON`, and `invalid_argument` if the result can't be encoded.
    @discardableResult
    public func consume(
        _ id: JobID, worker: String, fence: UInt64? = nil, result: some Encodable & Sendable, followUps: [NewJob] = [],
        board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let json = try JSONCoding.encode(result, what: "the result of job \(id)")
        return try await consume(
            id, worker: worker, fence: fence, resultJSON: json, followUps: followUps, board: board, timeout: timeout)
    }

    func credential(_ job: JobID, _ worker: String, _ fence: UInt64?, _ board: String?) -> ClaimCredential {
        ClaimCredential(board: board ?? self.board, job: job, who: worker, fence: fence)
    }

    @inline(__always)
    func change(_ command: Command, timeout: Duration?) async throws(JobboardError) -> Job {
        guard case .changed(let job) = try await outcome(of: command, timeout: timeout) else { throw .unexpectedResponse }
        return job
    }

    @inline(__always)
    func outcome(of command: Command, timeout: Duration?) async throws(JobboardError) -> Outcome {
        try command.checkAgainstHandler()
        return try await ask(.write(command), timeout: timeout).outcome()
    }

    static func lease(_ lease: Duration?) -> UInt32? {
        lease.map { UInt32(clamping: $0.clampedMilliseconds) }
    }
}

extension Reply {
    /// The node's answer.
    /// - Throws: the error that the node answered with, or why there is no answer.
    func response() throws(JobboardError) -> Response {
        switch self {
        case .response(.outcome(.refused(let error))), .failed(let error): throw error.reworded
        case .response(.replayed(let outcome)): return .outcome(outcome)
        case .response(let response): return response
        }
    }

    func outcome() throws(JobboardError) -> Outcome {
        guard case .outcome(let outcome) = try response() else { throw .unexpectedResponse }
        return outcome
    }
}
