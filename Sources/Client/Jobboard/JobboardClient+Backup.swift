package import BoardRules
package import WireFormat

extension JobboardClient {
    /// An entry that includes every write that was acknowledged before this call.
    package func confirmedIndex() async throws(JobboardError) -> UInt64 {
        guard case .status(let status) = try await read(.status, .linearizable, nil) else { throw Self.unexpectedResponse }
        return status.applied
    }

    /// Returns the piece that a `read` step asks for, and nothing for the other steps. The steps of one backup must go to one
    /// node; see `pinned(to:)`.
    @discardableResult
    package func backup(_ step: BackupStep, timeout: Duration? = nil) async throws(JobboardError) -> [UInt8] {
        switch try await read(.backup(step), .stale, timeout) {
        case .backup(let piece): piece
        case .ready: []
        default: throw Self.unexpectedResponse
        }
    }
}
