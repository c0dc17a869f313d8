package import BoardRules
package import Primitives

/// The status of a node and of its cluster, as the node sees it.
package struct NodeStatus: Sendable, Equatable {
    package enum Role: UInt8, Sendable {
        case follower = 0
        case candidate = 1
        case leader = 2
        /// The node's data is damaged. It does not take part in the cluster until its peers have provided what is missing.
        case repairing = 3

        package var description: String {
            switch self {
            case .follower: "follower"
            case .candidate: "candidate"
            case .leader: "leader"
            case .repairing: "repairing"
            }
        }
    }

    /// One member of the cluster, as the reporting node sees it.
    package struct Member: Sendable, Equatable {
        package var node: UInt64
        package var clientAddress: String
        /// Whether the member was heard lately.
        package var reachable: Bool
        /// False if datagrams from the member are lost.
        package var datagrams: Bool
        /// Up to which index the member's log is known to be durable; 0 if the reporting node does not lead.
        package var durable: LogIndex

        package init(node: UInt64, clientAddress: String, reachable: Bool, datagrams: Bool, durable: LogIndex) {
            self.node = node
            self.clientAddress = clientAddress
            self.reachable = reachable
            self.datagrams = datagrams
            self.durable = durable
        }
    }

    package var cluster: String
    package var node: UInt64
    package var role: Role
    package var leader: UInt64?
    package var term: Term
    package var lastIndex: LogIndex
    package var commit: LogIndex
    package var applied: LogIndex
    /// The position of the last event applied.
    package var position: UInt64
    /// The size of the log's blocks before and after compression, in bytes.
    package var rawBytes: UInt64
    package var storedBytes: UInt64
    /// The size of the log's files in bytes, padding included.
    package var diskBytes: UInt64
    package var syncs: UInt64
    /// The 99th percentile of the last syncs, in microseconds.
    package var syncP99Microseconds: UInt64
    /// Jobs on all boards, by state.
    package var unclaimed: UInt64
    package var claimed: UInt64
    package var complete: UInt64
    package var trashed: UInt64
    /// The voters. Clients of 0.1.0 compute the majority from them.
    package var members: [Member]
    /// The headroom of the node's own disk.
    package var headroom: DiskHeadroom
    /// The headroom of the cluster's disks, as the leader knows it; `ample` if this node does not lead. Posts are refused while
    /// it is short.
    package var clusterHeadroom: DiskHeadroom
    /// The last entry in the node's newest snapshot; 0 if there is none.
    package var snapshotIndex: LogIndex
    /// The digest of that snapshot; equal on all nodes with a snapshot of this entry.
    package var snapshotDigest: Digest?
    /// Whether this node leads and refuses posts because the jobs take nearly all of the memory that the nodes have for them.
    package var isShortOfMemory = false
    package var repair: RepairStatus
    /// How much of its budgets the node uses, in the table's order. Budgets that the node does not measure are left out.
    package var budgets: [BudgetReading]
    package var leaderChanges = LeaderChanges()
    /// How long entries took from the leader's proposal until a majority had them on disk; measured while this node leads.
    package var commitTimes = TimeHistogram()
    /// How long writes to this node's disk took, the sync included.
    package var syncTimes = TimeHistogram()
    /// Nil if the node has no TLS.
    package var security: SecurityStatus?
    /// 0 unless the cluster was restored from a backup.
    package var generation: UInt64 = 0
    /// When this node was last told that a backup was stored, in Unix seconds; 0 for never.
    package var lastBackup: UInt64 = 0
    package var formats = FormatStatus()
    /// Nil in format 1, and while the node is being repaired.
    package var membership: MembershipStatus?
    /// Nil unless this node leads.
    package var clocks: ClockStatus?
    /// Nil unless the node is a voter with a log.
    package var history: ClusterHistory?
    /// The nodes of other histories that this one has met in the last seconds.
    package var rivals: [Rival] = []
    /// The node has on its disk all jobs that were consumed since then; nil if it has none.
    package var finishedSince: JobTimestamp?
    package var archive = ArchiveStatus()
    package var health = HealthStatus()
    /// The node's own, and those of which its peers' health reports tell.
    package var brokenLinks: [BrokenLink] = []
    /// Nil unless this node leads and has a memory limit.
    package var memory: MemoryStatus?
    /// Nil until the node has had large details in format 6.
    package var backlog: BacklogStatus?

    /// Whether this node leads and refuses posts.
    package var isReadOnly: Bool { clusterHeadroom.isShort || isShortOfMemory || backlog?.refusal ?? .nothing != .nothing }

    package init(cluster: String, node: UInt64, role: Role, term: Term) {
        self.cluster = cluster
        self.node = node
        self.role = role
        self.leader = nil
        self.term = term
        self.lastIndex = 0
        self.commit = 0
        self.applied = 0
        self.position = 0
        self.rawBytes = 0
        self.storedBytes = 0
        self.diskBytes = 0
        self.syncs = 0
        self.syncP99Microseconds = 0
        self.unclaimed = 0
        self.claimed = 0
        self.complete = 0
        self.trashed = 0
        self.members = []
        self.headroom = .ample
        self.clusterHeadroom = .ample
        self.snapshotIndex = 0
        self.snapshotDigest = nil
        self.repair = RepairStatus()
        self.budgets = []
    }
}

/// Damage to a node's own files, and its repair. Counts start when the process begins.
package struct RepairStatus: Sendable, Equatable {
    /// Blocks of the log that are damaged here and not yet fetched from a peer.
    package var missingBlocks: UInt64 = 0
    /// Missing blocks that no other node can provide at present. Only a node that repairs itself before it starts counts them.
    package var unobtainableBlocks: UInt64 = 0
    /// Blocks of the log that were fetched to replace corrupt ones, or to fill a log that was lost.
    package var repairedBlocks: UInt64 = 0
    /// Snapshots that were fetched to replace corrupt ones, or a log that was lost.
    package var repairedSnapshots: UInt64 = 0
    /// How many snapshots in a row the node could not read after it had written them. The log is kept, and grows, until one is
    /// good.
    package var unreadableSnapshots: UInt64 = 0
    /// How much of the log the scrubber has read to find corrupt blocks, in bytes.
    package var scrubbedBytes: UInt64 = 0
    /// How often the scrubber has reached the end of the log.
    package var scrubRounds: UInt64 = 0
    /// The nodes whose answers a repairing node needs before it can continue.
    package var waitsFor: [UInt64] = []
    /// Why the node needs a repair before it starts; otherwise nil.
    package var reason: String?

    package init() {}
}

extension RepairStatus {
    /// The `reason` of a node that doesn't know yet whether its cluster is new.
    package static let emptyLog = "its log is empty"

    /// The `reason` of a node that has found a running cluster of which it is not a member.
    package static let notMember = "it is not a member of the cluster yet; add it with 'jobboard members add' or 'replace'"
    package static let noMemberAnswered = "its log is empty, and no member has answered"

    /// The `reason` of a node that can't be repaired, since a majority has lost its data.
    package static let lostQuorum =
        "too many data folders are lost or are old copies to tell what was acknowledged: stop all nodes, save each remaining "
        + "folder with 'jobboard backup --data FOLDER FILE', and run 'jobboard restore-backup' with the newest for every node"

    /// What a new node is waiting for; nil for any other node.
    package var awaitedStart: String? {
        if reason == Self.notMember { return "the node is not a member of the cluster yet" }
        guard reason == Self.emptyLog, !waitsFor.isEmpty else { return nil }
        let nodes = waitsFor.map { "\($0)" }.joined(separator: " and ")
        return "a new cluster starts when all its nodes are up; waiting for node\(waitsFor.count > 1 ? "s" : "") \(nodes)"
    }
}
