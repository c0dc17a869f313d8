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

    /// Returns false if the step must be repeated in a moment.
    package func maintain(_ step: MaintenanceStep) async throws(JobboardError) -> Bool {
        try Self.isReady(try await ask(.read(.maintenance(step), fresh: false), timeout: nil).response())
    }

    /// The status of a leader that has just confirmed its quorum, relayed by one of its followers. If that follows another leader
    /// by now, the status is its own.
    package func status(ofLeader leader: String, through node: String, timeout: Duration) async throws(JobboardError)
        -> NodeStatus
    {
        let client = try pinned(to: node, relayingTo: leader)
        let reply = await client.ask(.read(.status, fresh: true), timeout: timeout)
        await client.shutdown()
        guard case .status(let status) = try reply.response() else { throw .unexpectedResponse }
        return status
    }

    private static func isReady(_ response: Response) throws(JobboardError) -> Bool {
        guard case .ready(let isReady) = response else { throw .unexpectedResponse }
        return isReady
    }
}
