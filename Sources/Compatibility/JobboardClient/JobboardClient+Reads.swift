public import BoardRules
public import Jobboard

// `job(id)` and `owner(of: id)` also fit the methods of `Jobboard`. These win, since they have fewer parameters.
extension JobboardClient {
    /// The job with this id, on any board.
    @available(*, deprecated, message: "use 'job(_:board:consistency:)'")
    public func job(_ id: JobID, fresh: Bool = true, timeout: Duration? = nil) async throws(JobboardError) -> Job {
        let consistency = ReadConsistency(fresh: fresh)
        return try await call(about: id, consistency: consistency) { board throws(JobboardError) in
            try await self.job(id, board: board, consistency: consistency, timeout: timeout)
        }
    }

    /// The worker that has claimed the job, on any board.
    @available(*, deprecated, message: "use 'owner(of:board:consistency:)'")
    public func owner(of id: JobID, fresh: Bool = true, timeout: Duration? = nil) async throws(JobboardError) -> String? {
        let consistency = ReadConsistency(fresh: fresh)
        return try await call(about: id, consistency: consistency) { board throws(JobboardError) in
            try await self.owner(of: id, board: board, consistency: consistency, timeout: timeout)
        }
    }

    /// The number of jobs on a board.
    @available(*, deprecated, message: "use 'count(board:state:consistency:)', which returns an Int")
    @_disfavoredOverload
    public func count(
        board: String? = nil, state: JobState? = nil, fresh: Bool = true, timeout: Duration? = nil
    ) async throws(JobboardError) -> UInt64 {
        let number: Int = try await ignoringCancellation { () throws(JobboardError) in
            try await self.count(board: board, state: state, consistency: ReadConsistency(fresh: fresh), timeout: timeout)
        }
        return UInt64(number)
    }

    /// The number of jobs on a board. The longer overload is disfavoured, since its calls would be ambiguous; this one wins.
    @available(*, deprecated, message: "use 'count(board:state:consistency:)', which returns an Int")
    public func count(board: String? = nil, state: JobState? = nil) async throws(JobboardError) -> UInt64 {
        try await count(board: board, state: state, fresh: true)
    }

    /// One page of a board's jobs.
    @available(*, deprecated, message: "use 'page(of:consistency:)'")
    public func jobs(_ query: JobsQuery, fresh: Bool = true, timeout: Duration? = nil) async throws(JobboardError) -> JobsPage {
        try await ignoringCancellation { () throws(JobboardError) in
            try await self.page(of: query, consistency: ReadConsistency(fresh: fresh), timeout: timeout)
        }
    }

    /// The jobs that match a query, fetched page by page.
    @available(*, deprecated, message: "use 'jobs(matching:consistency:)'")
    public func allJobs(_ query: JobsQuery, fresh: Bool = true) -> JobSequence {
        JobSequence(query) { page throws(JobboardError) in try await self.jobs(page, fresh: fresh) }
    }
}

extension ReadConsistency {
    fileprivate init(fresh: Bool) {
        self = fresh ? .linearizable : .stale
    }
}
