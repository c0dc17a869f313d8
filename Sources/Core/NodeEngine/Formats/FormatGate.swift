import Consensus

/// What a node knows about raising the cluster's format.
struct FormatGate: Sendable {
    /// The newest format that each peer offered in its last handshake. A peer is heard only after a handshake of its current run,
    /// so this is current for every peer that was heard lately. Never iterated.
    var offers: [NodeID: DataFormat] = [:]
    /// The random mark that the cluster gets if this node raises it from format 1 or 2.
    var mark: UInt64 = 0
    /// What the node last said about a format that it doesn't serve, and when it looks again.
    var reported: Notice?
    var nextReport: UInt64?
}
