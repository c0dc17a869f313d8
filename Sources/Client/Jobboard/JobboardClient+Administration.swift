package import BoardRules
package import WireFormat

extension JobboardClient {
    /// Asks the leader to raise the cluster's format. Returns false until that is committed.
    package func raiseFormat(to number: UInt16) async throws(JobboardError) -> Bool {
        try Self.isReady(try await ask(.raiseFormat(number), timeout: nil).response())
    }

    /// Asks the leader to begin a change of members. Returns false if it must be asked again in a moment.
    package func changeMembers(_ change: MemberChange) async throws(JobboardError) -> Bool {
        try Self.isReady(try await ask(.changeMembers(change), timeout: nil).response())
    }

    private static func isReady(_ response: Response) throws(JobboardError) -> Bool {
        guard case .ready(let isReady) = response else { throw unexpectedResponse }
        return isReady
    }
}
