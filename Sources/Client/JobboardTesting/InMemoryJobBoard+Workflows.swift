public import Jobboard

extension InMemoryJobBoard {
    /// From now on, the sleeps of workflows end as soon as they begin. Waits for signals keep their timeouts.
    public func skipSleeps() {
        change { $0.skipsSleeps = true }
    }

    /// Moves the board's date ahead, but not `clock`. Sleeps, timeouts, delays and leases that are due then end. Unlike with
    /// `clock.advance`, running workers keep their sessions.
    public func skipTime(_ duration: Duration) {
        change { $0.skip(duration) }
    }

    /// Adds steps to a claimed job; see `JobBoard`.
    @discardableResult
    public func record(
        _ steps: [NewStep], of id: JobID, worker: String, fence: UInt64? = nil, childBoard: String? = nil,
        suspendingFor wait: StepWait? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let claim = ClaimCredential(board: board ?? name, job: id, who: worker, fence: fence)
        return try change(Command.workflow(.record(StepRequest(claim, steps: steps, childBoard: childBoard, wait: wait))))
    }

    /// Sends a signal to a job; see `JobBoard`.
    @discardableResult
    public func signal(
        _ target: SignalTarget, _ name: String, json: [UInt8] = [], board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try change(Command.workflow(.signal(board: board ?? self.name, to: target, name: name, value: json)))
    }

    /// One page of the steps of a job that is not complete; see `JobBoard`.
    public func stepsPage(
        of id: JobID, from offset: Int = 0, limit: Int = 1000, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> StepsPage {
        StepsPage(try related(.steps(id, from: "\(offset)", limit: UInt32(clamping: limit)), on: board ?? name))
    }

    /// Puts a job from the trash back on the board; see `JobboardClient`.
    @discardableResult
    public func restore(_ id: JobID, board: String? = nil) async throws(JobboardError) -> Job {
        try change(Command.restore(board: board ?? name, job: id))
    }

    /// Restores a job, and says what becomes of its steps; see `JobboardClient`.
    @discardableResult
    public func restore(
        _ id: JobID, _ reset: StepReset, withDependants: Bool = false, board: String? = nil
    ) async throws(JobboardError) -> Job {
        try change(Command.workflow(.restore(board: board ?? name, job: id, reset, revives: withDependants)))
    }
}

extension InMemoryJobBoard: WorkerBoard {
    package func unfinishedJobs(on board: String) -> JobSequence { jobs(matching: JobsQuery(board: board)) }
    package func current(_ job: Job) async -> Job? { try? await self.job(job.id, board: job.board) }
    package func group(of job: Job) async -> GroupStatus? { await flowControl(board: job.board).group(of: job) }

    package func claimForWorker(
        _ worker: String, count: Int, wait: Duration, session: JobSession, priorities: JobPriorities, name: String?,
        board: String?
    ) async throws(JobboardError) -> [Job] {
        var want = ClaimNext(
            board: board ?? self.name, who: worker, count: UInt32(clamping: count), priorities: priorities, name: name,
            session: session.secret)
        want.stepSupport = .attempts
        return try await self.wait(for: .claim(want), upTo: wait)
    }

    @discardableResult
    package func perform(_ command: WorkflowCommand, timeout: Duration? = nil) async throws(JobboardError) -> Job {
        try change(Command.workflow(command))
    }

    package func stepsPage(
        of id: JobID, settledAfter order: UInt64, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> StepsPage {
        let query = FlowQuery.steps(id, from: FlowQuery.settledPrefix + "\(order)", limit: UInt32(clamping: limit))
        return StepsPage(try related(query, on: board ?? name))
    }
}
