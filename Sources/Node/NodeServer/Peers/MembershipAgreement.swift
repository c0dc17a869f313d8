import Consensus
import PeerProtocol
import Synchronization
import WireFormat

/// Remembers which peers have the same membership as this node. If the cluster files of two nodes differ, this shows which one is
/// wrong.
final class MembershipAgreement: Sendable {
    private let agreeing = Mutex<Set<NodeID>>([])

    /// Why a peer is refused, in one line; nil if its membership is the same. If a majority of the listed nodes has this node's
    /// membership, the line says that the peer's file is the wrong one. `own` is this node.
    func refusal(of peer: NodeID, _ theirs: PeerFacts, own: NodeID, _ ours: PeerFacts) -> String? {
        guard theirs.membership != ours.membership || !ours.members.contains(peer.rawValue) else {
            _ = agreeing.withLock { $0.insert(peer) }
            return nil
        }
        let others = agreeing.withLock { agreeing in
            agreeing.remove(peer)
            return agreeing
        }
        let lists = "node \(peer) lists \(Self.words(theirs.members)), this node lists \(Self.words(ours.members))"
        guard !others.isEmpty, others.count + 1 > ours.members.count / 2 else {
            return "the cluster files of node \(peer) and this node (\(own)) differ: \(lists); use the same file on all nodes"
        }
        return "the cluster file of node \(peer) differs from the majority's: \(lists); copy the majority's file to node \(peer)"
    }

    private static func words(_ members: [UInt64]) -> String {
        (members.count == 1 ? "node " : "nodes ") + members.map { "\($0)" }.joined(separator: ", ")
    }
}
