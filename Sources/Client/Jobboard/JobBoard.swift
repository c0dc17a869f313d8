public import BoardRules

/// A board on which jobs are posted and claimed, and from which they are consumed.
///
/// `JobboardClient` is a board in a cluster; `InMemoryJobBoard`, in the library `JobboardTesting`, is one for tests. The
/// interface follows the job boards of OpenStack TaskFlow, with `claimNext` and `extend` added for workers.
///
/// Parameters that several methods share:
/// - `worker`: the name under which a job is claimed. Only the same name can extend, abandon or consume it.
/// - `fence`: the `fence` of the claimed job. If it is given, the call is refused once the job has been claimed again.
/// - `lease`: how long the claim lasts unless it is extended; nil for the job's own lease, or else the board's default.
/// - `board`: the board of the job or jobs; nil for the one that the property `name` gives. A job on another board is not found.
/// - `timeout`: how long to wait for an answer; nil for the implementation's default.
///
/// Besides the errors listed, every method may throw `unavailable`, `closed` and `cancelled`.
public protocol JobBoard: Sendable {
    /// The board that a call uses if it names none.
    var name: String { get }
    /// Whether there is a connection to the board now.
    var isConnected: Bool { get async }
    /// Connects now instead of at the first call.
    /// - Throws: `unavailable` if the board can't be reached in time.
    func connect() async throws(JobboardError)
    /// Closes the connection. Pending calls end with the error `closed`, and so do later ones.
    func close() async

    /// Puts a job on the board. Posting the same job (same id and content) again has no effect.
    /// - Throws: `duplicate` if the id was posted before with other content; `invalid_argument`, `too_large`, `overloaded`.
    func post(_ job: NewJob, board: String?, timeout: Duration?) async throws(JobboardError) -> PostedJob
    /// Claims one particular job.
    /// - Throws: `not_found`; `unclaimable` if the job is claimed, delayed, complete or trashed. If it is claimed, the error's
    ///   `owner` names the worker.
    func claim(
        _ id: JobID, worker: String, lease: Duration?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job
    /// Claims up to `count` jobs, by priority and then posting order. If none is claimable, waits up to `wait` for one.
    /// - Returns: the claimed jobs; empty if none became claimable in time.
    func claimNext(
        worker: String, count: Int, wait: Duration, lease: Duration?, priorities: JobPriorities, name: String?, board: String?,
        timeout: Duration?
    ) async throws(JobboardError) -> [Job]
    /// Opens a session that can own claims, which then need no lease: one heartbeat keeps them all.
    /// - Parameters:
    ///   - worker: a name for people.
    ///   - ttl: how long the session may be silent, from 1 s to 24 h.
    /// - Throws: `invalid_argument`, `overloaded`.
    func openSession(worker: String, ttl: Duration, timeout: Duration?) async throws(JobboardError) -> JobSession
    /// Says that the session lives. If this returns, its claims last at least for its time to live from when the call began.
    /// - Returns: the fences of the claims that the session owns. One that is missing was taken away.
    /// - Throws: `session_expired` if the session has ended: its claims are lost.
    @discardableResult
    func sendHeartbeat(of session: JobSession, timeout: Duration?) async throws(JobboardError) -> [UInt64]
    /// Ends a session and gives all its claims back at once, which does not count as a failure.
    func closeSession(_ session: JobSession, timeout: Duration?) async throws(JobboardError)
    /// Announces a worker, so that people see who is there. It is gone with its session.
    /// - Throws: `session_expired`, `invalid_argument`, `too_large`, `overloaded`.
    func register(_ entity: NewEntity, session: JobSession, timeout: Duration?) async throws(JobboardError)
    /// Claims jobs as the other `claimNext` does, for a session that owns the claims.
    /// - Throws: `session_expired`, and `overloaded` if the session owns too much.
    func claimNext(
        worker: String, count: Int, wait: Duration, session: JobSession, priorities: JobPriorities, name: String?,
        board: String?, timeout: Duration?
    ) async throws(JobboardError) -> [Job]
    /// Renews the lease of a claim; the new lease begins now. A claim that a session owns has none, and stays as it is.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`.
    @discardableResult
    func extend(
        _ id: JobID, worker: String, fence: UInt64?, lease: Duration?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job
    /// Renews the lease of a claim, and stores what the job's later owners need.
    /// - Parameters:
    ///   - progressJSON: JSON text of at most 1 KiB, for people; nil leaves it as it is.
    ///   - checkpoint: JSON text of at most 64 KiB. Empty removes it, and nil leaves it as it is.
    /// - Throws: the errors of the other `extend`, `too_large`, `unsupported`.
    @discardableResult
    func extend(
        _ id: JobID, worker: String, fence: UInt64?, lease: Duration?, progressJSON: [UInt8]?, checkpoint: [UInt8]?,
        board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job
    /// Gives a claimed job back to the board.
    /// - Parameters:
    ///   - delay: how long the job is not claimable; nil for none, or after a failure for the pause that the board chooses.
    ///   - failure: why the job failed; nil if it did not fail. Failures count towards the job's `maxFailures`.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`.
    @discardableResult
    func abandon(
        _ id: JobID, worker: String, fence: UInt64?, delay: Duration?, failure: String?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job
    /// Finishes a claimed job: it leaves the board for good.
    /// - Parameters:
    ///   - resultJSON: a result to keep with the job, as JSON text.
    ///   - followUps: jobs to post to the same board in the same atomic step.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`, and the errors of `post` for the follow-ups.
    @discardableResult
    func consume(
        _ id: JobID, worker: String, fence: UInt64?, resultJSON: [UInt8]?, followUps: [NewJob], board: String?,
        timeout: Duration?
    ) async throws(JobboardError) -> Job
    /// Moves a job to the trash with the failure `cancelled`, whether it waits or runs. Its owner's next call gets `not_claimed`.
    /// - Throws: `not_found`; `unclaimable` with the reason `complete`; `unsupported`.
    @discardableResult
    func cancel(_ id: JobID, board: String?, timeout: Duration?) async throws(JobboardError) -> Job

    /// Adds steps to a claimed job, all or none. A step whose name the job already has is left out.
    /// - Parameters:
    ///   - steps: at most 1,000.
    ///   - childBoard: the board of the children among them; nil for the job's own.
    ///   - wait: ends the claim until these steps are settled.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`, `too_large`, `unsupported`, and the errors of `post` for
    ///   the children; `invalid_argument` if there is neither a step nor a wait.
    @discardableResult
    func record(
        _ steps: [NewStep], of id: JobID, worker: String, fence: UInt64?, childBoard: String?, suspendingFor wait: StepWait?,
        board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job
    /// Sends a signal to a job. The job's oldest pending wait for that name takes it, or else its next one.
    /// - Parameter json: JSON text of at most 64 KiB; empty for none.
    /// - Throws: `not_found`; `unclaimable` if the job has ended; `quota_exceeded` if its inbox is full; `too_large`,
    ///   `unsupported`.
    @discardableResult
    func signal(
        _ target: SignalTarget, _ name: String, json: [UInt8], board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job
    /// One page of a job's steps, with the results of its children however large they are.
    /// - Throws: `not_found`, with the reason `forgotten` if the steps or a result are no longer kept; `unsupported`.
    func stepsPage(
        of id: JobID, from offset: Int, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> StepsPage

    /// Sends a signal to the job that holds this job's key, or else posts the job with the signal, in one atomic step.
    /// - Parameter request: makes the signal a request with this id.
    /// - Throws: the errors of a post and of a signal.
    @discardableResult
    func post(
        _ job: NewJob, withSignal name: String, json: [UInt8], request: String?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> PostedJob
    /// Sends a signal that wants an answer, without waiting for that. A repeat with the same id has no effect.
    /// - Throws: the errors of a signal; `duplicate` if another request has the id.
    @discardableResult
    func signal(
        _ target: SignalTarget, _ name: String, json: [UInt8], request: String, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job
    /// Waits up to `limit` until a request to a job is no longer pending.
    /// - Throws: `not_found` if the request was never made, or is forgotten; `unsupported`.
    func status(ofRequest id: String, board: String?, within limit: Duration) async throws(JobboardError) -> RequestStatus
    /// One page of what a job has emitted after a position. If there is nothing, waits up to `wait` for an entry.
    /// - Throws: `not_found`, `unsupported`.
    func outputPage(
        of id: JobID, topic: String?, after position: UInt64, limit: Int, wait: Duration, board: String?
    ) async throws(JobboardError) -> OutputPage

    /// One page of a job's parents, in any state: the jobs of its `after` in order, then those of its `afterGroup` in posting
    /// order. A follow-up without dependencies has the job that posted it.
    /// - Parameter cursor: from the previous page; empty for the first.
    /// - Throws: `not_found`, with the reason `forgotten` if a parent is no longer kept; `unsupported`.
    func parentsPage(
        of id: JobID, cursor: String, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> RelatedJobs
    /// One page of the jobs in memory that were posted after a job or its group, or as its follow-ups.
    /// - Parameter cursor: from the previous page; empty for the first.
    /// - Throws: `not_found`, `unsupported`.
    func dependantsPage(
        of id: JobID, cursor: String, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> RelatedJobs
    /// The jobs on the board, by priority and then posting order.
    /// - Parameters:
    ///   - unclaimedOnly: leaves out claimed jobs.
    ///   - ensureFresh: true to see every write that was acknowledged before the call; false for a cheaper listing that may be
    ///     stale.
    func jobs(unclaimedOnly: Bool, ensureFresh: Bool) -> JobSequence
    /// The number of jobs on the board, including claimed ones.
    var jobCount: Int { get async throws(JobboardError) }
    /// The worker that has claimed the job; nil if it is not claimed.
    /// - Throws: `not_found`.
    func findOwner(of id: JobID) async throws(JobboardError) -> String?
    /// Waits until the board has a claimable job.
    /// - Returns: false if there was none within `timeout`.
    func wait(timeout: Duration) async throws(JobboardError) -> Bool
}

// Short forms of the calls above.
extension JobBoard {
    /// Puts a job on the board.
    @discardableResult
    public func post(_ job: NewJob) async throws(JobboardError) -> PostedJob {
        try await post(job, board: nil, timeout: nil)
    }

    /// Claims one particular job, for the job's own lease or else the board's default.
    public func claim(_ id: JobID, worker: String) async throws(JobboardError) -> Job {
        try await claim(id, worker: worker, lease: nil, board: nil, timeout: nil)
    }

    /// Claims the first claimable job. If there is none, waits up to `wait` for one.
    /// - Returns: nil if no job became claimable in time.
    public func claimNextJob(worker: String, wait: Duration = .zero) async throws(JobboardError) -> Job? {
        try await claimNext(
            worker: worker, count: 1, wait: wait, lease: nil, priorities: [], name: nil, board: nil, timeout: nil
        ).first
    }

    /// Gives a claimed job back. It is claimable at once, and this does not count as a failure.
    @discardableResult
    public func abandon(_ id: JobID, worker: String) async throws(JobboardError) -> Job {
        try await abandon(id, worker: worker, fence: nil, delay: nil, failure: nil, board: nil, timeout: nil)
    }

    /// Finishes a claimed job: it leaves the board for good.
    @discardableResult
    public func consume(_ id: JobID, worker: String) async throws(JobboardError) -> Job {
        try await consume(id, worker: worker, fence: nil, resultJSON: nil, followUps: [], board: nil, timeout: nil)
    }

    /// All parents of a job, fetched page by page; see `parentsPage`. The sequence throws rather than leave one out.
    public func parents(of id: JobID, board: String? = nil) -> JobSequence {
        JobSequence(related: { cursor throws(JobboardError) in
            try await self.parentsPage(of: id, cursor: cursor, limit: 1000, board: board, timeout: nil)
        })
    }

    /// All dependants of a job, fetched page by page; see `dependantsPage`.
    public func dependants(of id: JobID, board: String? = nil) -> JobSequence {
        JobSequence(related: { cursor throws(JobboardError) in
            try await self.dependantsPage(of: id, cursor: cursor, limit: 1000, board: board, timeout: nil)
        })
    }
}
