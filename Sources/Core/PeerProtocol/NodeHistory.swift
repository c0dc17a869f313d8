package import Consensus
package import WireFormat

/// Where a node with a log stands in its cluster's history. Nodes compare theirs in each handshake.
package struct NodeHistory: Sendable, Equatable {
    package var history: ClusterHistory
    /// The index of the newest configuration in the log, and its voters.
    package var latest: LogIndex
    package var voters: [NodeID]
    /// False for a restored folder whose cluster has not run yet.
    package var hasCommitted = false
    package var hasLeader = false
    /// Known only of this node itself.
    private var isCommittedVoter = true

    package init(history: ClusterHistory, latest: LogIndex, voters: [NodeID]) {
        self.history = history
        self.latest = latest
        self.voters = voters
    }

    package init(_ logged: LoggedConfigurations, cluster: String, generation: UInt64) {
        let committed = logged.committed
        let latest = logged.latest
        self.init(
            history: ClusterHistory(
                cluster: cluster, began: committed.began, mark: committed.mark, generation: generation,
                configuration: committed.index, voters: committed.voters.count),
            latest: latest.index, voters: latest.members.filter(latest.isVoter))
    }

    /// Nil while the replica's log is empty.
    package init?(_ replica: borrowing Replica, cluster: String, generation: UInt64) {
        guard replica.log.lastIndex > 0 else { return nil }
        self.init(replica.members.logged, cluster: cluster, generation: generation)
        // A restore sets the configuration without an entry of that kind.
        hasCommitted = replica.commit > history.configuration || replica.log.summary(at: replica.commit)?.kind == .configuration
        hasLeader = replica.leader != nil
        isCommittedVoter = replica.members.logged.committed.isVoter(replica.id)
    }

    /// What this node tells its clients. A new member passes through configurations that are long gone, so it tells nothing
    /// until it votes and knows that the cluster has grown.
    package func history(of node: NodeID) -> ClusterHistory? {
        voters.contains(node) && (history.voters > 1 || isCommittedVoter) ? history : nil
    }

    func write(to writer: inout ByteWriter) {
        writer.string(history.description)
        writer.varint((hasCommitted ? 1 : 0) | (hasLeader ? 2 : 0))
        writer.varint(latest)
        writer.varint(UInt64(voters.count))
        for voter in voters { writer.varint(voter.rawValue) }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        guard let history = ClusterHistory(try reader.string()) else { throw WireError("its greeting has an invalid history") }
        let flags = try reader.varint()
        self.init(history: history, latest: try reader.varint(), voters: [])
        hasCommitted = flags & 1 != 0
        hasLeader = flags & 2 != 0
        for _ in 0..<(try reader.count(minimumSize: 1, maximum: PeerFacts.maxMembers)) {
            voters.append(NodeID(try reader.varint()))
        }
    }
}
