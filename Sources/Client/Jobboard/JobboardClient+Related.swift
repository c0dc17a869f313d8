public import BoardRules
import WireFormat

extension JobboardClient {
    /// One page of the jobs that a job was posted after; see `JobBoard`. `parents(of:board:)` reads all pages.
    /// - Throws: `not_found`, with the reason `forgotten` if no node has one of the parents any more.
    public func parentsPage(
        of id: JobID, cursor: String = "", limit: Int = 1000, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> RelatedJobs {
        try await related(.parents(id, from: cursor, limit: UInt32(clamping: limit)), board, timeout)
    }

    /// One page of the jobs that were posted after a job; see `JobBoard`. `dependants(of:board:)` reads all pages.
    /// - Throws: `not_found`.
    public func dependantsPage(
        of id: JobID, cursor: String = "", limit: Int = 1000, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> RelatedJobs {
        try await related(.dependants(id, from: cursor, limit: UInt32(clamping: limit)), board, timeout)
    }

    /// A job with its details, its steps and its last checkpoint, even if it is complete. Those of a complete job come from a
    /// node's disk.
    /// - Throws: `not_found`, with the reason `forgotten` if the job is known but no node has stored it.
    public func storedJob(_ id: JobID, board: String? = nil, timeout: Duration? = nil) async throws(JobboardError) -> Job {
        guard let job = try await related(.stored(id), board, timeout).jobs.first else { throw .unexpectedResponse }
        return job
    }

    func related(_ query: FlowQuery, _ board: String?, _ timeout: Duration?) async throws(JobboardError) -> RelatedJobs {
        guard case .flow(.related(let page)) = try await read(.flow(board: board ?? self.board, query), .linearizable, timeout)
        else { throw .unexpectedResponse }
        return page
    }
}

// Without an archive plan, each node stores finished jobs for itself, so one may lack a job that another has.
extension JobboardClient {
    /// The longest that a node which is down delays the answer.
    private static let otherNodesTimeout = Duration.seconds(2)

    /// Throws `miss`, unless it says to ask the other nodes. Then they are all asked at once, and the first answer counts. A miss
    /// is `unavailable` if a node that may have the job doesn't answer.
    func askOthers(_ work: Work, after miss: JobboardError, timeout: Duration?) async throws(JobboardError) -> Response {
        guard miss.settled.reason != miss.reason else { throw miss }
        let nodes = connection.otherNodes
        let limit = min(timeout ?? configuration.timeouts.call, Self.otherNodesTimeout)
        let reply = await withTaskGroup(of: Reply.self, returning: Reply.self) { group in
            for node in nodes { group.addTask { await self.ask(node: node, work, for: self.caller, timeout: limit) } }
            defer { group.cancelAll() }
            var best = miss.settled
            var isSilent = false
            var isDenied = false
            while let reply = await group.next() {
                guard case .failed(let error) = reply, error.code != .cancelled else { return reply }
                isSilent = isSilent || error.code != .notFound
                guard error.code == .notFound else { continue }
                if error.settled.reason == .forgotten { best = error.settled }
                // That node has no gap, or knows that the job is deleted. One with larger limits may still have it.
                isDenied = isDenied || error.settled.reason == error.reason
            }
            let text = "a node that may have the finished job does not answer; try again shortly"
            return Reply.failed(isSilent && !isDenied ? JobboardError(.unavailable, text, reason: .archive) : best)
        }
        return try reply.response()
    }
}

extension JobboardError {
    /// This error once no node is left to ask.
    fileprivate var settled: JobboardError {
        guard reason == .askOthers || reason == .askOthersForParent else { return self }
        var error = self
        error.reason = reason == .askOthersForParent ? .forgotten : nil
        return error
    }
}
