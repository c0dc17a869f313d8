import Consensus
import PeerProtocol
import Synchronization
import WireFormat

/// Remembers which peers have the same membership as this node. If the cluster files of two nodes differ, this shows which one is
/// wrong.
final class MembershipAgreement: Sendable {
    private let agreeing = Mutex<Set<NodeID>>([])
    private let latest = Atomic<UInt64>(0)

    /// The latest generation of a peer that was refused for its generation; 0 for none.
    var otherGeneration: UInt64 { latest.load(ordering: .relaxed) }

    /// Why a peer is refused, in one line; nil if its membership is the same. If a majority of the listed nodes has this node's
    /// membership, the line says that the peer's file is the wrong one. `own` is this node.
    func refusal(of peer: NodeID, _ theirs: PeerFacts, own: NodeID, _ ours: PeerFacts) -> String? {
        if theirs.generation != ours.generation, theirs.members == ours.members, ours.members.contains(peer.rawValue) {
            return refusal(of: peer, theirs, ofOtherGeneration: ours)
        }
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

    private func refusal(of peer: NodeID, _ theirs: PeerFacts, ofOtherGeneration ours: PeerFacts) -> String? {
        let isNewer = theirs.generation > ours.generation
        let (older, newer) = isNewer ? (ours, theirs) : (theirs, ours)
        let (old, new) = isNewer ? ("this node", "node \(peer)") : ("node \(peer)", "this node")
        if !theirs.isCheck { _ = latest.max(theirs.generation, ordering: .relaxed) }
        guard !older.isEmpty else {
            return older.isCheck ? nil : "\(old) has an empty data folder, and reconnects in generation \(newer.generation)"
        }
        let restored = "\(new) was restored from a backup (generation \(newer.generation))"
        // Only a majority knows which side is the cluster, and wrong advice would destroy its data.
        guard agreeing.withLock({ $0.subtracting([peer]).count }) + 1 > ours.members.count / 2 else {
            return "\(restored), but \(old) has older data (generation \(older.generation)); "
                + "all nodes of one restore need the same --generation"
        }
        return (isNewer ? "\(restored) without the majority" : "\(restored), but \(old) has older data")
            + "; start node \(peer) with an empty data folder and a current version, and it fetches everything from the others"
    }

    private static func words(_ members: [UInt64]) -> String {
        (members.count == 1 ? "node " : "nodes ") + members.map { "\($0)" }.joined(separator: ", ")
    }
}
