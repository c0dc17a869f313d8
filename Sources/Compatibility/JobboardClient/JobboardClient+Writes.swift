public import BoardRules
public import Jobboard

extension JobboardClient {
    /// Puts a job on a board.
    @available(*, deprecated, message: "import Jobboard, where this ends when its task is cancelled")
    @_disfavoredOverload @discardableResult
    public func post(_ job: NewJob, board: String? = nil, timeout: Duration? = nil) async throws(JobboardError) -> PostedJob {
        try await ignoringCancellation { () throws(JobboardError) in
            try await self.Jobboard::post(job, board: board, timeout: timeout)
        }
    }

    /// Puts a job on the client's board. Without this overload, the short form in `JobBoard` would be chosen.
    @available(*, deprecated, message: "import Jobboard instead of JobboardClient; there this ends when its task is cancelled")
    @discardableResult
    public func post(_ job: NewJob) async throws(JobboardError) -> PostedJob {
        try await ignoringCancellation { () throws(JobboardError) in
            try await self.Jobboard::post(job, board: nil, timeout: nil)
        }
    }

    /// Puts several jobs on a board: all or none.
    @available(*, deprecated, message: "import Jobboard, where this ends when its task is cancelled")
    @_disfavoredOverload @discardableResult
    public func post(
        _ jobs: [NewJob], board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> [PostedJob] {
        try await ignoringCancellation { () throws(JobboardError) in
            try await self.Jobboard::post(jobs, board: board, timeout: timeout)
        }
    }

    /// Puts a job on a board, with `details` encoded as JSON.
    @available(*, deprecated, message: "import Jobboard instead of JobboardClient, and make the details Sendable")
    @discardableResult
    public func post(
        _ name: String, details: some Encodable, priority: JobPriority = .normal, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> PostedJob {
        let job = try NewJob(name, details: details, priority: priority)
        return try await ignoringCancellation { () throws(JobboardError) in
            try await self.Jobboard::post(job, board: board, timeout: timeout)
        }
    }

    /// Claims one particular job, on any board.
    @available(*, deprecated, message: "use 'claim(_:worker:)', with 'board:' for a job on another board")
    public func claim(
        _ id: JobID, who: String, lease: Duration? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await call(about: id) { board throws(JobboardError) in
            try await self.claim(id, worker: who, lease: lease, board: board, timeout: timeout)
        }
    }

    /// Renews the lease of a claim, on any board.
    @available(*, deprecated, message: "use 'extend(_:worker:)', with 'board:' for a job on another board")
    public func extend(
        _ id: JobID, who: String, fence: UInt64? = nil, lease: Duration? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await withDetails(of: id, timeout: timeout) { board throws(JobboardError) in
            try await self.extend(id, worker: who, fence: fence, lease: lease, board: board, timeout: timeout)
        }
    }

    /// Gives a claimed job back, on any board.
    @available(*, deprecated, message: "use 'abandon(_:worker:)', with 'board:' for a job on another board")
    public func abandon(
        _ id: JobID, who: String, fence: UInt64? = nil, delay: Duration? = nil, failure: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await withDetails(of: id, timeout: timeout) { board throws(JobboardError) in
            try await self.abandon(id, worker: who, fence: fence, delay: delay, failure: failure, board: board, timeout: timeout)
        }
    }

    /// Finishes a claimed job, on any board.
    /// - Returns: the complete job with `result`, which is JSON text.
    @available(*, deprecated, message: "use 'consume(_:worker:resultJSON:)', with 'board:' for a job on another board")
    public func consume(
        _ id: JobID, who: String, fence: UInt64? = nil, result: [UInt8]? = nil, followUps: [NewJob] = [], timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        var job = try await call(about: id) { board throws(JobboardError) in
            try await self.consume(
                id, worker: who, fence: fence, resultJSON: result, followUps: followUps, board: board, timeout: timeout)
        }
        job.changeRare { $0.result = result }
        return job
    }

    /// Adds the job's details to the answer of a write. They are read first, so that a failed read can't hide a successful write.
    private func withDetails(
        of id: JobID, timeout: Duration?, _ write: @escaping @Sendable (_ board: String) async throws(JobboardError) -> Job
    ) async throws(JobboardError) -> Job {
        try await call(about: id) { board throws(JobboardError) in
            let details = try await self.job(id, board: board, timeout: timeout).details
            var job = try await write(board)
            job.details = details
            return job
        }
    }
}
