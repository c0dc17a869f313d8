package import BoardRules
import WireFormat

extension JobboardClient {
    /// Asks the leader to raise the cluster's format. Returns false until that is committed.
    package func raiseFormat(to number: UInt16) async throws(JobboardError) -> Bool {
        guard case .ready(let isDone) = try await ask(.raiseFormat(number), timeout: nil).response() else {
            throw Self.unexpectedResponse
        }
        return isDone
    }
}
