public import BoardRules
import WireFormat

extension JobboardClient {
    /// What happened to one job, oldest first.
    ///
    /// Each node keeps old events for itself, for a limited time. So the history can be incomplete (`isComplete`), and more
    /// complete at another node.
    /// - Parameters:
    ///   - limit: the maximum number of events. If there are more, the newest are returned.
    ///   - board: the job's board; nil for the client's.
    /// - Throws: `not_found` if neither the board nor the node's old events know the job; `invalid_argument`.
    public func history(
        of id: JobID, limit: Int = 1000, board: String? = nil, consistency: ReadConsistency = .linearizable,
        timeout: Duration? = nil
    ) async throws(JobboardError) -> JobHistory {
        try await history(of: id, limit: limit, textBytes: .max, board: board, consistency: consistency, timeout: timeout)
    }

    /// `textBytes`: no older events are asked for once the texts of those found are this long.
    package func history(
        of id: JobID, limit: Int, textBytes: Int, board: String?, consistency: ReadConsistency, timeout: Duration?
    ) async throws(JobboardError) -> JobHistory {
        guard limit > 0 else { throw JobboardError(.invalidArgument, "limit must be at least 1") }
        var query = HistoryQuery(board: board ?? self.board, job: id, limit: 0)
        var newestFirst: [JobEvent] = []
        var bytes = 0
        var mayBeOutdated = false
        while true {
            query.limit = UInt32(clamping: limit - newestFirst.count)
            guard case .history(let page) = try await read(.history(query), consistency, timeout) else {
                throw .unexpectedResponse
            }
            newestFirst += page.events.reversed()
            mayBeOutdated = mayBeOutdated || page.mayBeOutdated
            for event in page.events { bytes += event.textBytes }
            guard !page.isLast, newestFirst.count < limit, bytes < textBytes, let next = page.events.first?.previous else {
                return JobHistory(events: newestFirst.reversed(), mayBeOutdated: mayBeOutdated)
            }
            query.from = next
        }
    }
}
