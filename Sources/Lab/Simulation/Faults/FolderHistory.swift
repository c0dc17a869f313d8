import Consensus
import DiskSimulation
import EventLog

/// What has happened to a simulated node's data folder, as the simulator knows it.
struct FolderHistory {
    enum OldCopy {
        /// Neither the node nor its peers have noticed yet.
        case believed
        case found
    }

    /// The node has been part of the cluster, and its disk shows it.
    private(set) var hasBegun = false
    /// All peers have reported that the cluster is new.
    var isBeginning = false
    /// The node found damage that it can't repair, and does not start before its files are restored.
    var isRefused = false
    /// The node has started successfully since its disk became corrupt, so it has all the data it needs.
    private(set) var isHealed = false
    /// The data folder was emptied.
    private(set) var isEmptied = false
    /// The node has begun a repair and has not started since. The repair may have overwritten what was corrupt.
    var isInRepair = false
    /// Set if the data folder was replaced by an old copy.
    private(set) var oldCopy: OldCopy?
    /// The peers that recorded a later opening than the copy has. They must recognise the copy.
    var knownBetterBy: Set<NodeID> = []
    /// The snapshots that this node believes to have, and that can't be read.
    var unreadableSnapshots: Set<LogIndex> = []
    /// A copy of the folder from an earlier time.
    var keptCopy: SimulatedDisk?
    /// An opening that a peer recorded and that this folder lacks.
    var lacking: OpeningMark?

    /// Whether the disk lacks data that it should hold.
    func hasLost(_ disk: SimulatedDisk) -> Bool { disk.isCorrupt || isEmptied || oldCopy != nil || !hasBegun || isInRepair }

    mutating func becomeCorrupt() { isHealed = false }

    mutating func empty() {
        isEmptied = true
        isHealed = false
    }

    mutating func replaceByOldCopy(knownBetterBy peers: [NodeID]) {
        oldCopy = .believed
        isHealed = false
        knownBetterBy = Set(peers)
    }

    /// The node has opened the folder and begins a repair.
    mutating func beginRepair() {
        if oldCopy != nil { oldCopy = .found }
    }

    /// The node has started from the folder.
    mutating func start() {
        if oldCopy == .found { oldCopy = nil }
        isHealed = oldCopy == nil
        hasBegun = true
        isEmptied = false
        isInRepair = false
    }
}
