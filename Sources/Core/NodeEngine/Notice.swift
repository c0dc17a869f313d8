package import Consensus
package import BoardRules
package import WireFormat

/// An event for the node's log, which operators read.
package enum Notice: Sendable, Equatable {
    package enum ArchiveChange: Sendable, Equatable {
        /// No member has this many positions.
        case lost(UInt64)
        /// This node has to copy this many positions; 0 when it has done so.
        case missing(UInt64)
        case ownShortage
        case clusterShortage
        /// Whether this node's disk is behind, when that has changed.
        case backlog(Bool)
        /// Whether posts and consumes are refused because the disks are behind, when that has changed.
        case refusesWrites(Bool)
        /// The node's disk is behind, so it has dropped these positions, which a majority has synced.
        case skipped(RangeSet<UInt64>)
        /// Only the node's log has some pages, since its queue was full or a sync has failed.
        case overflow

        static func all(from old: ArchiveStatus.Part, to new: ArchiveStatus.Part) -> [ArchiveChange] {
            let was = old.diagnostics ?? ArchiveStatus.Diagnostics()
            let now = new.diagnostics ?? ArchiveStatus.Diagnostics()
            var changes: [ArchiveChange] = []
            if new.lost > old.lost { changes.append(.lost(new.lost)) }
            if new.isShort, !old.isShort { changes.append(.ownShortage) }
            if new.isClusterShort, !old.isClusterShort { changes.append(.clusterShortage) }
            if (new.missing > 0) != (old.missing > 0) { changes.append(.missing(new.missing)) }
            if now.isBacklogged != was.isBacklogged { changes.append(.backlog(now.isBacklogged)) }
            if now.refusesWrites != was.refusesWrites { changes.append(.refusesWrites(now.refusesWrites)) }
            return changes
        }
    }

    package enum DetailsChange: Sendable, Equatable {
        case damaged(reason: String)
        /// This node has to copy the details of this many jobs; 0 when it has all.
        case missing(Int)
        /// No reachable member has those of this many.
        case lost(Int)
        /// Why this leader refuses large posts, when that has changed.
        case refusal(BacklogStatus.Refusal)
    }

    /// Which node leads, and why the one before does not any more.
    case leader(NodeID?, term: Term, because: LeaderChangeReason)
    /// Whether datagrams from and to this peer arrive, when that has changed.
    case datagrams(NodeID, from: Bool, to: Bool)
    /// A voter has become sick, or is sick for another reason; nil if it no longer is.
    case health(NodeID, Sickness?)
    /// The cluster's format has risen.
    case format(DataFormat)
    /// The node's state has a format that is too old to be served. `reason`: what it waits for.
    case notServing(DataFormat, reason: String)
    /// This leader may neither serve the cluster's format nor raise it. It must stop, so that an older version can lead.
    case tooOldToLead(DataFormat)
    /// A step of a change of members is committed.
    case members(Configuration)
    /// The cluster file lacks these members, so they can't be reached.
    case unlisted([NodeID])
    case fetchesSnapshot(index: LogIndex, from: NodeID)
    case installedSnapshot(index: LogIndex)
    /// This node has written a snapshot that it can't read.
    case snapshotUnreadable(index: LogIndex, reason: String)
    /// A corrupt snapshot of this node was repaired.
    case snapshotRepaired(index: LogIndex)
    /// A snapshot of this node is corrupt, and no other node has it.
    case snapshotLost(index: LogIndex)
    /// The number of corrupt blocks in the log. They are requested from the peers.
    case blocksMissing(Int)
    /// No node had an intact copy of the block, so the corrupt ones were combined. `succeeded`: they were sufficient.
    case blockCombined(index: LogIndex, succeeded: Bool)
    /// The headroom of this node's disk.
    case headroom(DiskHeadroom)
    /// Whether this leader refuses posts because the cluster's disks are short of space.
    case readOnly(Bool, cluster: DiskHeadroom)
    /// Log time is this many milliseconds ahead of the nodes' clocks.
    case logTimeAhead(milliseconds: UInt64)
    /// Whether this leader refuses posts because the jobs take nearly all memory that the nodes have for them.
    case memoryIsShort(Bool, used: UInt64, limit: UInt64)
    /// This leader can't compute the times of a schedule, whose runs are late until it can.
    case scheduleStuck(board: String, name: String, reason: String)
    /// Another node has a different state at the same index, and no majority tells which one is right.
    case snapshotsDiffer(NodeID, index: LogIndex)
    case archive(ArchivePart, ArchiveChange)
    case details(DetailsChange)
    /// Neither this node nor a majority has synced the archive up to a snapshot.
    case snapshotSkipped(index: LogIndex)
}
