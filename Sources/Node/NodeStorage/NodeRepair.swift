package import Consensus
import NodeEngine
package import PeerProtocol
package import WireFormat

/// Decides how a node's damaged log or snapshots are repaired with the help of its peers, before the node starts. If the node's
/// log is empty, it also finds out from the peers why (`EmptyLog`).
///
/// During repair the node answers only its clients' `status` and its peers' requests for data. It neither votes nor
/// acknowledges entries, so no entry that it lost can count towards a quorum, and Raft's rules don't have to consider missing
/// blocks.
///
/// The node requests missing blocks from all peers in turn, by the digests that their successors name. It requests a snapshot
/// if its own are damaged, or if peers have the blocks only as part of a snapshot. No leader is needed, so nodes that are
/// damaged in different places can repair each other. If the digests of missing blocks or the node's vote are lost too, or if
/// no peer has a missing block, the node asks all peers for their log ends (`PeerLogEnds`).
///
/// Once nothing is missing, the folder is opened again and the node starts normally.
///
/// A cluster begins in two steps. When all peers have said that nothing has happened at any node, this node notes durably that
/// the cluster is new. It takes part once each of the others has said that it has noted that too, or that something has happened
/// since. Otherwise two nodes could elect a leader before the third has heard from both: that one would find an election that it
/// knows nothing of, and take itself for a node that has lost its disk. So:
///
/// - No node of a new cluster takes itself for one that has lost its log. Something can happen only at nodes that take part.
///   When the first one does, all have noted that the cluster is new, and a node that has noted it no longer asks why its log
///   is empty.
/// - A node that has lost its log is still recognised. The note is lost with the log, and a peer that has an entry or a term says
///   so. If no node has one, all have lost everything or the cluster is new, and these are the same.
///
/// A value without I/O: it receives messages, the results of disk operations and the time, and returns what to do next.
/// `FolderRepair` does it.
package struct NodeRepair: Sendable {
    /// At most one action of a list needs an answer, and it is the last one: what follows depends on the answer.
    package enum Action: Sendable, Equatable {
        case send(NodeID, Transfer)
        /// Combine these copies of the block with the log's own, off the event loop; `combined` answers.
        case combine(MissingBlock, [BlockCopy])
        /// Store a block that a peer sent, if it is missing; `stored` answers.
        case storeBlock([UInt8])
        /// Prepare for the chunks that this table of contents lists; `opened` or `canNotOpenSnapshot` answers.
        case openSnapshot(SnapshotReference, table: [UInt8])
        /// `storedChunk` answers.
        case storeChunk(SnapshotReference, number: UInt32, [UInt8])
        /// All chunks are stored: complete the snapshot. `finished` answers.
        case finishSnapshot(SnapshotReference)
        /// Empty the log, so that it continues after the snapshot; `continues` answers.
        case continueLog(after: SnapshotReference, LogWrite)
        /// The log is empty because the cluster is new: record that. `notedNewCluster` answers.
        case noteNewCluster
        /// The log is empty because its content was lost: record that. `declaredLost` answers.
        case declareLost
        /// The log is empty because the node was just added to the cluster: record that. `joined` answers.
        case join
        /// All nodes in the cluster file are new, but their number does not allow a cluster. The node must end.
        case refuseToFound
        /// Make this the last entry of the log; `endAdopted` answers.
        case adopt(end: EntrySummary, HardState)
        /// Let the log begin with the first entry; `rebased` answers.
        case rebaseToFirstEntry
    }

    /// Why the folder must be opened again, if not because of a new log end or an old copy.
    enum Reopening: Sendable {
        /// The empty folder has become part of a cluster that was restored or has changed its members.
        case adoptedCluster
        case joined
        /// No peer has a snapshot of the log's compacted beginning, so the log now begins with the first entry.
        case rebased
    }

    /// The other nodes in the cluster file.
    let peers: [NodeID]
    /// The log as it is now. `FolderRepair` replaces this after each change of the log.
    package var log: DamagedLog
    /// Why the node needs a repair.
    package internal(set) var reason: String
    /// The beginning of the log was compacted, and no intact snapshot here contains it.
    var lacksState: Bool
    /// The log is empty, and the node doesn't take part before it knows why.
    package internal(set) var isUnexplained: Bool
    /// It is empty because the cluster is new, which the folder remembers. Perhaps not all peers know that yet.
    package internal(set) var isClusterNew: Bool
    /// An opening of the folder that a peer has recorded and the folder does not know. The log must then be opened again, as an
    /// old copy.
    package var lacking: OpeningMark?
    var reopening: Reopening?
    var blocks: BlockRepair
    var snapshots: SnapshotSearch
    /// The last snapshot that was fetched.
    var covering: SnapshotReference?
    var logEnd: LogEndSearch
    var repaired = (blocks: 0, snapshots: 0)

    /// `seed`: for random numbers that no other repair has used.
    package init(
        _ log: DamagedLog, of node: NodeID, founders: [NodeID], peers: [NodeID], reason: String, lacksState: Bool = false,
        isUnexplained: Bool = false, isClusterNew: Bool = false, seed: UInt64
    ) {
        var random = SplitMix64(seed: seed)
        self.log = log
        self.peers = peers
        self.reason = reason
        self.lacksState = lacksState
        self.isUnexplained = isUnexplained
        self.isClusterNew = isUnexplained && isClusterNew
        blocks = BlockRepair(peers: peers)
        snapshots = SnapshotSearch(peers: peers)
        // A term is always written before its first entry, so a later term in the log means that the hard state was lost.
        let isVoteLost = log.isHardStateLost || log.hardState.term < log.last.term
        logEnd = LogEndSearch(of: node, founders: Configuration(voters: founders), isVoteLost: isVoteLost, random: &random)
        listMissing()
    }

    // MARK: How far it is

    /// Nothing is missing any more, or more is known about what is missing. The log must then be closed, and the folder opened
    /// again.
    package var isDone: Bool {
        if lacking != nil || reopening != nil { return true }
        guard !isUnexplained else { return isBeginning }
        return adoptedEnd != nil || ((log.missing == nil || isCovered) && !lacksState && !isLost)
    }

    /// The cluster is new, and no node is left that could take this for a loss.
    package var isBeginning: Bool {
        lacking == nil && reopening == nil && isClusterNew && logEnd.peers.peersToLearnOfBeginning.isEmpty
    }

    /// The node was added to the cluster, and starts with its empty log.
    package var hasJoined: Bool { reopening == .joined }

    /// The log is empty, and nothing has named this node as a member so far.
    package var mayBeOutside: Bool { log.isEmpty && !logEnd.peers.isMember }

    /// The node has found a running cluster, and has to wait until an operator adds it.
    package var isOutside: Bool { mayBeOutside && logEnd.peers.knowsMembers }

    /// In format 2 the founders may be long gone, so what follows from them alone is nothing to tell an operator.
    private var awaitsMembers: Bool {
        log.format > .one && !logEnd.peers.knowsMembers && !peers.allSatisfy(logEnd.peers.hasAnswered)
    }

    /// The log end that follows from the peers' answers, while it is being written.
    package var adoptingEnd: EntrySummary? { logEnd.adopting }
    /// The log end that follows from the peers' answers, once it is durable. The log must then be opened again.
    package var adoptedEnd: EntrySummary? { logEnd.adopted }
    /// The node may have voted without having a record of it.
    package var isVoteLost: Bool { logEnd.isVoteLost }

    /// The end of the log or the node's vote is lost, so the node does not know what it has acknowledged.
    var isLost: Bool { log.isEndLost || isVoteLost }

    /// A snapshot that was fetched contains everything that is missing, and the log continues after it.
    var isCovered: Bool {
        guard let covering, let missing = log.missing, let last = missing.indexes.last else { return false }
        return last <= covering.index && missing.summary(at: covering.index) == covering.last
    }

    // MARK: For the operator

    /// The result of the repair, once `isDone`.
    package var outcome: String {
        if reopening == .adoptedCluster { return "the cluster was restored or has changed its members: adopting its identity" }
        if hasJoined { return "this node was added to the cluster: catching up" }
        if lacking != nil {
            return (isUnexplained ? "this node has lost its log" : "its data folder is an old copy")
                + ": a peer has seen a newer state"
        }
        if isBeginning { return "all nodes are present: bootstrapping the cluster" }
        if adoptedEnd != nil { return "peers have reported where this log ends" }
        if reopening == .rebased { return "no peer has a snapshot for the start of the log: fetching the whole log" }
        return "repair complete; starting"
    }

    /// The number of missing blocks.
    package var missingCount: Int { log.missing?.indexes.count ?? 0 }

    /// The number of missing blocks that no peer can provide as single blocks.
    package var unobtainableCount: Int { blocks.refusals.refusedByAll }

    /// The peers whose log ends the repair has to wait for.
    package var awaitedPeers: [NodeID] {
        if isClusterNew { return logEnd.peers.peersToLearnOfBeginning }
        guard isLost || isUnexplained || (isUnobtainable && log.format > .one) else { return [] }
        return awaitsMembers ? peers.filter { !logEnd.peers.hasAnswered($0) } : logEnd.peers.awaitedPeers
    }

    /// What the operator must do if too many nodes have lost their data for a repair; otherwise nil.
    package var wayOut: String? {
        guard isLost, !isUnexplained, !awaitsMembers, logEnd.peers.isHopeless else { return nil }
        return RepairStatus.lostQuorum
    }

    /// The progress of the repair, as `status` shows it.
    package var status: RepairStatus {
        var status = RepairStatus()
        status.missingBlocks = UInt64(missingCount)
        status.unobtainableBlocks = UInt64(unobtainableCount)
        status.repairedBlocks = UInt64(repaired.blocks)
        status.repairedSnapshots = UInt64(repaired.snapshots)
        status.waitsFor = awaitedPeers.map(\.rawValue)
        status.reason = wayOut ?? reason
        if mayBeOutside { status.reason = isOutside ? RepairStatus.notMember : RepairStatus.noMemberAnswered }
        return status
    }
}
