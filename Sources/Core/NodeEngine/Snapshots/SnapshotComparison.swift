import Consensus

/// Compares this node's snapshots with those of its peers.
///
/// Nodes that applied the same log must have the same state. If two snapshots of one entry differ, a bug, faulty memory or a
/// faulty processor has changed the state of a node.
struct SnapshotComparison: Sendable {
    enum Difference: Sendable, Equatable {
        /// Another node has another state, and no majority agrees on one that differs from ours.
        case undecided(peer: NodeID, index: LogIndex)
        /// A majority of the cluster agrees on another state, so this node's is wrong.
        case outvoted(own: SnapshotReference, majority: SnapshotReference)
    }

    private struct PeerSnapshot: Sendable {
        let node: NodeID
        let snapshot: SnapshotReference
    }

    /// Snapshots remembered for each node.
    private static let remembered = 8

    /// This node's newest ones, in order.
    private var own: [SnapshotReference]
    private var peers: [PeerSnapshot] = []

    init(own: [SnapshotReference] = []) { self.own = own }

    /// The newest snapshot of this node that reaches no further than `index`.
    func newestOwn(through index: LogIndex) -> SnapshotReference? { own.last { $0.index <= index } }
    func own(at index: LogIndex) -> SnapshotReference? { own.last { $0.index == index } }

    mutating func addOwn(_ snapshot: SnapshotReference) {
        own.append(snapshot)
        if own.count > Self.remembered { own.removeFirst() }
    }

    mutating func add(_ snapshot: SnapshotReference, of node: NodeID, members: Int) {
        peers.append(PeerSnapshot(node: node, snapshot: snapshot))
        if peers.count > Self.remembered * members { peers.removeFirst() }
    }

    /// Only voters can outvote this node, since a single faulty learner would otherwise halt a cluster of one voter.
    func differences(in configuration: Configuration) -> [Difference] {
        own.compactMap { own in
            let others = peers.filter { $0.snapshot.index == own.index && $0.snapshot != own }
            guard let other = others.first else { return nil }
            let agreed = others.map(\.snapshot).first { snapshot in
                configuration.isQuorum { node in others.contains { $0.node == node && $0.snapshot == snapshot } }
            }
            return agreed.map { .outvoted(own: own, majority: $0) } ?? .undecided(peer: other.node, index: own.index)
        }
    }
}
