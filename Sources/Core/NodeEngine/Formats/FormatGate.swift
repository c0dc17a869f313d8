import Consensus

/// What a node knows about raising the cluster's format.
struct FormatGate: Sendable {
    /// The newest format that each peer offered in its last handshake. A peer is heard only after a handshake of its current run,
    /// so this is current for every peer that was heard lately. Never iterated.
    var offers: [NodeID: DataFormat] = [:]
    /// The node started with an empty log. Only then can it be the first leader of a new cluster.
    let startedEmpty: Bool
    /// The random mark that the cluster gets if this node raises it to format 3.
    var mark: UInt64 = 0
}
