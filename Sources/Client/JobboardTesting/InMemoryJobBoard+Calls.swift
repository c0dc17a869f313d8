import BoardState
public import Jobboard
import Synchronization

extension InMemoryJobBoard {
    /// Puts a job on a board; see `JobBoard`.
    @discardableResult
    public func post(_ job: NewJob, board: String?, timeout: Duration?) async throws(JobboardError) -> PostedJob {
        guard case .posted(let jobs, let duplicates) = try run(.post(board: board ?? name, jobs: [job])) else {
            preconditionFailure("unexpected response to a post")
        }
        return PostedJob(job: jobs[0], duplicate: duplicates[0])
    }

    /// Claims a job; see `JobBoard`.
    public func claim(
        _ id: JobID, worker: String, lease: Duration?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job {
        let claim = Command.claim(board: board ?? name, job: id, who: worker, leaseMilliseconds: milliseconds(lease))
        guard case .claimed(let jobs) = try run(claim) else {
            preconditionFailure("unexpected response to a claim")
        }
        return jobs[0]
    }

    /// Claims jobs by priority and then posting order, and waits for the first one; see `JobBoard`.
    public func claimNext(
        worker: String, count: Int, wait: Duration, lease: Duration?, priorities: JobPriorities, name: String?, board: String?,
        timeout: Duration?
    ) async throws(JobboardError) -> [Job] {
        let want = ClaimNext(
            board: board ?? self.name, who: worker, count: UInt32(clamping: count), leaseMilliseconds: milliseconds(lease),
            priorities: priorities, name: name)
        return try await self.wait(for: .claim(want), upTo: wait)
    }

    /// Claims jobs for a session that owns the claims; see `JobBoard`.
    public func claimNext(
        worker: String, count: Int, wait: Duration, session: JobSession, priorities: JobPriorities, name: String?,
        board: String?, timeout: Duration?
    ) async throws(JobboardError) -> [Job] {
        let want = ClaimNext(
            board: board ?? self.name, who: worker, count: UInt32(clamping: count), priorities: priorities, name: name,
            session: session.secret)
        return try await self.wait(for: .claim(want), upTo: wait)
    }

    /// Renews the lease of a claim; see `JobBoard`.
    @discardableResult
    public func extend(
        _ id: JobID, worker: String, fence: UInt64?, lease: Duration?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job {
        let credential = ClaimCredential(board: board ?? name, job: id, who: worker, fence: fence)
        return try change(.extend(credential, leaseMilliseconds: milliseconds(lease)))
    }

    /// Renews the lease of a claim, and stores progress or a checkpoint; see `JobBoard`.
    @discardableResult
    public func extend(
        _ id: JobID, worker: String, fence: UInt64? = nil, lease: Duration? = nil, progressJSON: [UInt8]? = nil,
        checkpoint: [UInt8]?, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let claim = ClaimCredential(board: board ?? name, job: id, who: worker, fence: fence)
        return try change(.extend(claim, leaseMilliseconds: milliseconds(lease), progress: progressJSON, checkpoint: checkpoint))
    }

    /// Moves a job to the trash, whether it waits or runs; see `JobBoard`.
    @discardableResult
    public func cancel(_ id: JobID, board: String? = nil, timeout: Duration? = nil) async throws(JobboardError) -> Job {
        try change(Command.cancel(board: board ?? name, job: id))
    }

    /// Gives a claimed job back; see `JobBoard`.
    @discardableResult
    public func abandon(
        _ id: JobID, worker: String, fence: UInt64?, delay: Duration?, failure: String?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job {
        let credential = ClaimCredential(board: board ?? name, job: id, who: worker, fence: fence)
        return try change(.abandon(credential, delayMilliseconds: delay?.clampedMilliseconds, failure: failure))
    }

    /// Gives back a claimed job whose work has not begun; see `JobboardClient`.
    @discardableResult
    public func abandonUnstarted(
        _ id: JobID, worker: String, fence: UInt64?, delay: Duration? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let credential = ClaimCredential(board: board ?? name, job: id, who: worker, fence: fence)
        return try change(.abandonUnstarted(credential, delayMilliseconds: delay?.clampedMilliseconds))
    }

    /// Finishes a claimed job; see `JobBoard`.
    @discardableResult
    public func consume(
        _ id: JobID, worker: String, fence: UInt64?, resultJSON: [UInt8]?, followUps: [NewJob], board: String?,
        timeout: Duration?
    ) async throws(JobboardError) -> Job {
        let credential = ClaimCredential(board: board ?? name, job: id, who: worker, fence: fence)
        return try change(.consume(credential, result: resultJSON, followUps: followUps))
    }

    /// The job with this id. A consumed job is remembered for a while, without its details.
    /// - Parameter board: the job's board; nil for the one that `name` gives.
    /// - Throws: `not_found`.
    public func job(_ id: JobID, board: String? = nil) async throws(JobboardError) -> Job {
        let board = board ?? name
        let job = try state.withLock { state throws(JobboardError) in
            try state.read { machine throws(JobboardError) in machine.job(id, on: board) }
        }
        guard let job else { throw BoardMachine.noJob(id, on: board) }
        return job.showingSteps(BoardLimits())
    }

    /// What happened to one job, oldest first.
    /// - Parameter board: the job's board; nil for the one that `name` gives.
    /// - Throws: `not_found`.
    public func history(of id: JobID, board: String? = nil) async throws(JobboardError) -> JobHistory {
        let job = try await job(id, board: board)
        return state.withLock { $0.history(of: job) }
    }

    /// The jobs on the board, by priority and then posting order.
    public func jobs(unclaimedOnly: Bool, ensureFresh: Bool) -> JobSequence {
        jobs(matching: JobsQuery(board: name, states: unclaimedOnly ? [.unclaimed] : []))
    }

    func jobs(matching query: JobsQuery) -> JobSequence {
        JobSequence(query) { [self] query throws(JobboardError) in
            try await DetailsScan.page(of: query) { [self] (plain: JobsQuery) async throws(JobboardError) -> JobsPage in
                try state.withLock { state throws(JobboardError) in
                    try state.read { machine throws(JobboardError) in try machine.jobs(plain) }
                }
            }
        }
    }

    /// The number of jobs on the board, including claimed ones.
    public var jobCount: Int {
        get async throws(JobboardError) {
            try state.withLock { state throws(JobboardError) in
                try state.read { machine throws(JobboardError) in machine.count(board: name, state: nil) }
            }
        }
    }

    /// The worker that has claimed the job; nil if it is not claimed.
    public func findOwner(of id: JobID) async throws(JobboardError) -> String? {
        let job = try await job(id)
        return job.state == .claimed ? job.owner : nil
    }

    /// Waits until the board has a claimable job; false if there was none before the clock advanced by `timeout`.
    public func wait(timeout: Duration) async throws(JobboardError) -> Bool {
        try await !wait(for: .claimable(name), upTo: timeout).isEmpty
    }

    /// Every event of the board, exactly once and in order.
    /// - Parameter position: the position of the first event wanted; nil for events from now on.
    public func events(from position: UInt64?) -> JobEventSequence {
        let (stream, continuation) = AsyncThrowingStream.makeStream(of: JobEvent.self)
        change { [name] in $0.watch(name, from: position, continuation) }
        return JobEventSequence(stream)
    }

    func run(_ command: Command) throws(JobboardError) -> Outcome {
        try command.checkAgainstHandler()
        return try change { $0.run(command) }.get()
    }

    func change(_ command: Command) throws(JobboardError) -> Job {
        guard case .changed(let job) = try run(command) else { preconditionFailure("unexpected response to a change") }
        return job
    }

    private func milliseconds(_ lease: Duration?) -> UInt32? {
        lease.map { UInt32(clamping: $0.clampedMilliseconds) }
    }

    func wait(for query: InMemoryState.Waiting.Query, upTo limit: Duration) async throws(JobboardError) -> [Job] {
        guard !Task.isCancelled else { throw JobboardError(.cancelled, "the calling task was cancelled") }
        let deadline = clock.now.elapsed + limit
        let ticket = UInt64.random(in: 1 ... .max)
        let answer = await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Result<[Job], JobboardError>, Never>) in
                change { state in
                    state.wait(.init(ticket: ticket, query: query, deadline: deadline) { continuation.resume(returning: $0) })
                }
                // If the task was cancelled before this point, the handler found no call to cancel.
                if Task.isCancelled { change { $0.cancel(ticket: ticket) } }
            }
        } onCancel: {
            change { $0.cancel(ticket: ticket) }
        }
        return try answer.get()
    }
}
