import Consensus
import EventLog
import PeerProtocol
import Synchronization
import WireFormat

/// Decides whether a peer that has proved its identity belongs to this node's cluster, and remembers what the handshakes have
/// shown. If the cluster files of two nodes differ, that tells which one is wrong.
final class MembershipAgreement: Sendable {
    private struct State {
        var agreeing: Set<NodeID> = []
        var removed: Set<NodeID> = []
        var otherCluster: Membership?
        var isOwnRemoved = false
    }

    private let state = Mutex(State())

    /// Of the refused peers whose clusters have format 2, the one with the latest generation. An empty folder adopts it.
    var otherCluster: Membership? { state.withLock { $0.otherCluster } }
    /// A peer has said that this node was removed.
    var isOwnRemoved: Bool { state.withLock { $0.isOwnRemoved } }

    func noteRemoved(_ nodes: Set<NodeID>) { state.withLock { $0.removed = nodes } }
    func wasRemoved(_ peer: NodeID) -> Bool { state.withLock { $0.removed.contains(peer) } }

    /// Why a peer is refused, in one line; nil if it is not. If a majority of the `listed` nodes has this node's membership,
    /// the line says that the peer's file is the wrong one. `own` is this node.
    func refusal(of peer: NodeID, _ theirs: PeerFacts, own: NodeID, _ ours: PeerFacts, listed: Int) -> String? {
        guard theirs.membership != ours.membership else {
            state.withLock { state in
                state.agreeing.insert(peer)
                if theirs.isReceiverRemoved, !theirs.isCheck { state.isOwnRemoved = true }
            }
            if theirs.isReceiverRemoved { return "this node was removed from the cluster" }
            return wasRemoved(peer) ? "node \(peer) was removed from the cluster" : nil
        }
        // A restore that doesn't list this node may be a rehearsal, which an empty folder must not join.
        let mayBeRehearsal = theirs.generation > 0 && theirs.receiverEntry.isMissing && !ours.isCheck
        if theirs.knowsFounders, !theirs.isCheck, !theirs.members.isEmpty, !mayBeRehearsal {
            state.withLock { state in
                guard theirs.generation >= state.otherCluster?.generation ?? 0 else { return }
                state.otherCluster = Membership(voters: theirs.members, generation: theirs.generation)
            }
        }
        guard theirs.generation == ours.generation else {
            return refusal(of: peer, theirs, ofOtherGeneration: ours, listed: listed)
        }
        for (name, empty, other) in [("this node", ours, theirs), ("node \(peer)", theirs, ours)]
        where empty.isEmpty && !empty.knowsFounders && other.knowsFounders {
            return empty.isCheck ? nil : "\(name) has an empty data folder, and reconnects as part of the running cluster"
        }
        let others = state.withLock { state in
            state.agreeing.remove(peer)
            return state.agreeing
        }
        guard !theirs.knowsFounders, !ours.knowsFounders else {
            return "the data folder of node \(peer) belongs to a cluster founded by \(theirs.members.asNodes), and this "
                + "node to one founded by \(ours.members.asNodes); a node that is to be added must start with a new data folder"
        }
        let lists = "node \(peer) lists \(theirs.members.asNodes), this node lists \(ours.members.asNodes)"
        guard !others.isEmpty, others.count + 1 > listed / 2 else {
            return "the cluster files of node \(peer) and this node (\(own)) differ: \(lists); use the same file on all nodes"
        }
        return "the cluster file of node \(peer) differs from the majority's: \(lists); copy the majority's file to node \(peer)"
    }

    private func refusal(of peer: NodeID, _ theirs: PeerFacts, ofOtherGeneration ours: PeerFacts, listed: Int) -> String? {
        let isNewer = theirs.generation > ours.generation
        let (older, newer) = isNewer ? (ours, theirs) : (theirs, ours)
        let (old, new) = isNewer ? ("this node", "node \(peer)") : ("node \(peer)", "this node")
        guard !older.isEmpty else {
            return older.isCheck ? nil : "\(old) has an empty data folder, and reconnects in generation \(newer.generation)"
        }
        let restored = "\(new) was restored from a backup (generation \(newer.generation))"
        // Only a majority knows which side is the cluster, and wrong advice would destroy its data.
        guard state.withLock({ $0.agreeing.subtracting([peer]).count }) + 1 > listed / 2 else {
            return "\(restored), but \(old) has older data (generation \(older.generation)); "
                + "all nodes of one restore need the same --generation"
        }
        guard !isNewer else {
            return "\(restored) without the majority; stop the side that is not meant to serve, and keep its data folders"
        }
        return "\(restored), but \(old) has older data; move its folder away and start node \(peer) with an empty data folder "
            + "and a current version, and it fetches everything from the others"
    }
}
