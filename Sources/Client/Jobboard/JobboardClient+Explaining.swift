public import BoardRules
import WireFormat

extension JobboardClient {
    /// Why a job is not running: every reason that holds, how many jobs are claimed before it, and how many claims wait for it.
    /// - Parameter board: the job's board; nil for the client's.
    /// - Throws: `not_found`.
    public func explain(
        _ id: JobID, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> JobExplanation {
        let query = Query.explain(board: board ?? self.board, id)
        guard case .explanation(let explanation) = try await ask(.read(query, fresh: true), timeout: timeout).response() else {
            throw .unexpectedResponse
        }
        return explanation
    }

    /// What `claimNext` with the same arguments would get now, and if nothing, why. Claims nothing.
    /// - Parameters:
    ///   - worker: the name of the worker that would claim.
    ///   - priorities: only jobs of these priorities; empty for all.
    ///   - name: only jobs of this name.
    ///   - board: nil for the client's board.
    /// - Throws: `invalid_argument`.
    public func explainClaim(
        worker: String, priorities: JobPriorities = [], name: String? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> ClaimExplanation {
        let claim = ClaimNext(board: board ?? self.board, who: worker, priorities: priorities, name: name)
        let response = try await ask(.read(.explainClaim(claim), fresh: true), timeout: timeout).response()
        guard case .claimExplanation(let explanation) = response else { throw .unexpectedResponse }
        return explanation
    }
}
