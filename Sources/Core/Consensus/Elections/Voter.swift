/// A node as one of the voters of its cluster.
package struct Voter: Sendable {
    package let id: NodeID
    package let configuration: Configuration
    /// All other voters.
    package let peers: [NodeID]

    init(_ id: NodeID, in configuration: Configuration) {
        invariant(configuration.contains(id), "node \(id) is not a voter")
        self.id = id
        self.configuration = configuration
        peers = configuration.voters.filter { $0 != id }
    }
}
