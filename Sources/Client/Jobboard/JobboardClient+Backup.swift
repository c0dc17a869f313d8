package import BoardRules
package import WireFormat

extension JobboardClient {
    /// The status of a node that has applied every write that was acknowledged before this call.
    package func confirmedStatus() async throws(JobboardError) -> NodeStatus {
        // A repairing node answers a request for its status without a quorum. This read moves the client to another node.
        _ = try await count()
        guard case .status(let status) = try await read(.status, .linearizable, nil) else { throw .unexpectedResponse }
        guard status.role != .repairing else { throw JobboardError(.unavailable, "node \(status.node) has started a repair") }
        return status
    }

    /// Returns the piece that a `read` or `archive` step asks for, and nothing for the others. The steps of one backup must go
    /// to one node; see `pinned(to:)`.
    @discardableResult
    package func backup(_ step: BackupStep, timeout: Duration? = nil) async throws(JobboardError) -> [UInt8] {
        switch try await read(.backup(step), .stale, timeout) {
        case .backup(let piece): piece
        case .ready: []
        default: throw .unexpectedResponse
        }
    }
}
