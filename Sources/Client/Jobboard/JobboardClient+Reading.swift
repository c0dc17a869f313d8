public import BoardRules
import Logging
package import WireFormat

extension JobboardClient {
    /// The job with this id. A consumed job stays in memory for a while, without its details, and then on the nodes' disks.
    /// - Parameter board: the job's board; nil for the client's.
    /// - Throws: `not_found`.
    public func job(
        _ id: JobID, board: String? = nil, consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        guard case .job(let job) = try await read(.job(board: board ?? self.board, id), consistency, timeout) else {
            throw .unexpectedResponse
        }
        return job
    }

    /// A job whose board is not known. Clusters with very many boards refuse to look for it.
    package func findJob(_ id: JobID, consistency: ReadConsistency = .linearizable) async throws(JobboardError) -> Job {
        guard case .job(let job) = try await read(.job(board: nil, id), consistency, nil) else { throw .unexpectedResponse }
        return job
    }

    /// The worker that has claimed the job; nil if it is not claimed.
    /// - Parameter board: the job's board; nil for the client's.
    /// - Throws: `not_found`.
    public func owner(
        of id: JobID, board: String? = nil, consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) async throws(JobboardError) -> String? {
        guard case .owner(let owner) = try await read(.owner(board: board ?? self.board, id), consistency, timeout) else {
            throw .unexpectedResponse
        }
        return owner
    }

    /// A board's jobs, by priority and then posting order.
    /// - Parameters:
    ///   - states: only jobs in these states; empty for the jobs on the board (unclaimed and claimed).
    ///   - owner: only jobs that this worker has claimed.
    ///   - name: only jobs of this name.
    ///   - board: nil for the client's board.
    public func jobs(
        states: JobStates = [], owner: String? = nil, name: String? = nil, board: String? = nil,
        consistency: ReadConsistency = .linearizable
    ) -> JobSequence {
        jobs(
            matching: JobsQuery(board: board ?? self.board, states: states, owner: owner, name: name, limit: 1000),
            consistency: consistency)
    }

    /// A board's jobs that meet a filter, such as `try JobFilter("state=TRASHED failure~timeout")`, by priority and then posting
    /// order. If the filter names no state: the jobs on the board, unclaimed and claimed.
    /// - Parameter board: nil for the board that the filter names, or else the client's.
    public func jobs(
        matching filter: JobFilter, board: String? = nil, consistency: ReadConsistency = .linearizable
    ) -> JobSequence {
        jobs(
            matching: JobsQuery(board: board ?? filter.board ?? self.board, filter: filter, limit: 1000),
            consistency: consistency)
    }

    /// A board's complete jobs in the archive that meet a filter, with their details and results, the most recently consumed
    /// first. `JobSequence.onLostRanges` tells of lost parts of the archive, which it skips.
    /// - Parameter board: nil for the board that the filter names, or else the client's.
    public func storedJobs(matching filter: JobFilter = JobFilter(), board: String? = nil) -> JobSequence {
        var query = JobsQuery(board: board ?? filter.board ?? self.board, filter: filter, limit: 1000)
        query.isStored = true
        return jobs(matching: query)
    }

    /// The jobs that match a query, fetched page by page.
    ///
    /// A search of details logs a warning with the number of jobs whose details it can't read; `page(of:)` returns that number.
    /// - Parameter query: its `limit` is the size of a page, not of the listing.
    public func jobs(matching query: JobsQuery, consistency: ReadConsistency = .linearizable) -> JobSequence {
        JobSequence(query) { query throws(JobboardError) in
            let page = try await self.page(of: query, consistency: consistency)
            if page.unreadable > 0 {
                self.logger?.warning("the search has skipped jobs whose details can't be read: \(page.unreadable)")
            }
            return page
        }
    }

    /// One page of a board's jobs, by priority and then posting order.
    ///
    /// With conditions about details, it examines a bounded number of jobs, so the page may be empty and still have a cursor.
    /// That takes several requests, and `timeout` is for each.
    /// - Throws: `invalid_argument` if the query's `limit` is out of range.
    public func page(
        of query: JobsQuery, consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) async throws(JobboardError) -> JobsPage {
        try await DetailsScan.page(of: query) { (plain: JobsQuery) async throws(JobboardError) -> JobsPage in
            let response = try await self.read(.jobs(plain), consistency, timeout)
            guard case .jobs(let page) = response else { throw JobboardError.unexpectedResponse }
            return page
        }
    }

    /// The exact number of jobs on a board.
    /// - Parameter state: only jobs in this state; nil for the jobs on the board (unclaimed and claimed).
    public func count(
        board: String? = nil, state: JobState? = nil, consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) async throws(JobboardError) -> Int {
        let query = Query.count(board: board ?? self.board, state: state)
        guard case .count(let count) = try await read(query, consistency, timeout) else { throw .unexpectedResponse }
        return Int(count)
    }

    /// The boards from a name on with their counters, in order of their names; at most 1000 in a page.
    package func boards(
        from name: String = "", limit: UInt32 = 1000, consistency: ReadConsistency = .linearizable
    ) async throws(JobboardError) -> BoardsPage {
        guard case .boards(let page) = try await read(.boards(from: name, limit: limit), consistency, nil) else {
            throw .unexpectedResponse
        }
        return page
    }

    /// The status of a node and its view of the cluster.
    /// - Parameter node: the address of the node to ask, whatever its role; nil for the node that the client is connected to.
    package func status(of node: String? = nil, timeout: Duration? = nil) async throws(JobboardError) -> NodeStatus {
        let response: Response
        if let node {
            response = try await ask(node: node, .read(.status, fresh: false), timeout: timeout).response()
        } else {
            response = try await read(.status, .stale, timeout)
        }
        guard case .status(let status) = response else { throw .unexpectedResponse }
        return status
    }

    /// A digest of a node's boards and sessions, and the index of the last entry applied to them. Nodes with the same index have
    /// the same digest. A node computes it at most once a second, so the index may be up to a second old.
    /// - Parameter node: the address of the node to ask, whatever its role.
    package func digest(of node: String, timeout: Duration? = nil) async throws(JobboardError) -> (index: UInt64, digest: UInt64)
    {
        let response = try await ask(node: node, .read(.digest, fresh: false), timeout: timeout).response()
        guard case .digest(let index, let digest) = response else { throw .unexpectedResponse }
        return (index, digest)
    }

    func read(_ query: Query, _ consistency: ReadConsistency, _ timeout: Duration?) async throws(JobboardError)
        -> Response
    {
        let work = Work.read(query, fresh: consistency == .linearizable)
        do throws(JobboardError) {
            return try await ask(work, timeout: timeout).response()
        } catch {
            return try await askOthers(work, after: error, timeout: timeout)
        }
    }
}
