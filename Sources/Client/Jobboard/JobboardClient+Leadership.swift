package import BoardRules
import WireFormat

extension JobboardClient {
    /// Asks the leader of `term` to transfer its leadership, and returns without waiting for the next leader. Does nothing if
    /// that term is over.
    /// - Parameter node: the id of the next leader; nil for the best follower.
    package func beginLeadershipTransfer(of term: UInt64, to node: UInt64?) async throws(JobboardError) {
        guard case .ready = try await ask(.transferLeadership(term: term, to: node), timeout: nil).response() else {
            throw .unexpectedResponse
        }
    }
}
