import Consensus
import BoardRules
import PeerProtocol
import WireFormat

/// Corrupt snapshots of this node are fetched from its peers, as a lagging node fetches one.
extension Engine {
    /// Not urgent: if another fetch is in progress or an attempt has just failed, the scrubber will report the snapshot again.
    /// `known`: nil if the snapshot's identity is unreadable.
    mutating func repairSnapshot(_ index: LogIndex, _ known: SnapshotReference?) {
        snapshots.corrupt = max(snapshots.corrupt, index)
        guard snapshots.fetch == nil, snapshots.repair.mayStart(now: turn.now.monotonic), let first = replica.peers.first else {
            return
        }
        if let snapshot = known ?? snapshots.comparison.own(at: index) {
            return startSnapshotRepair(snapshot, from: first)
        }
        snapshots.repair.identify(index)
        requestSnapshotIdentity()
    }

    private mutating func startSnapshotRepair(_ snapshot: SnapshotReference, from first: NodeID) {
        snapshots.repair.start(snapshot)
        var actions: [SnapshotFetch.Action] = []
        snapshots.fetch = SnapshotFetch(snapshot, peers: replica.peers, first: first, now: turn.now.monotonic, &actions)
        perform(actions)
    }

    /// Asks all peers for the identity of a snapshot, again and again until it is known or the snapshot is no longer kept.
    mutating func requestSnapshotIdentity() {
        guard snapshots.fetch == nil, let index = snapshots.repair.nextQuestion(now: turn.now.monotonic) else { return }
        for peer in replica.peers {
            effects.append(.transfer(to: peer, .askContentsAt(index)))
        }
    }

    /// `snapshot`: the peer's snapshot of that entry; nil if it has none. Ignored if the peer's entry is not the one in our log.
    mutating func receivedSnapshotIdentity(_ snapshot: SnapshotReference?, from peer: NodeID) {
        guard snapshots.fetch == nil, let index = snapshots.repair.unidentifiedIndex else { return }
        if let snapshot {
            guard snapshot.index == index, replica.log.summary(at: index) == snapshot.last else { return }
        }
        guard let (name, giver) = snapshots.repair.answered(snapshot, by: peer, among: replica.peers, in: replica.configuration)
        else { return }
        startSnapshotRepair(name, from: giver)
    }

    /// The node works without the snapshot; but as leader it may have no other to offer to a lagging node, see
    /// `proposeMarkWhenDue`.
    mutating func snapshotRepairFailed(isLost: Bool) {
        guard let lost = snapshots.repair.fail(isLost: isLost, now: turn.now.monotonic) else { return }
        effects.append(.notice(.snapshotLost(index: lost.index)))
    }

    mutating func snapshotRepaired(_ snapshot: SnapshotReference) {
        guard snapshots.fetch?.snapshot == snapshot, snapshots.repair.isRepairing(snapshot) else { return }
        snapshots.fetch = nil
        snapshots.repair.finish(snapshot)
        effects.append(.notice(.snapshotRepaired(index: snapshot.index)))
    }
}
