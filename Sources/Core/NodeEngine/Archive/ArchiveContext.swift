import BoardState
import Consensus

/// What the `ArchiveReplicator` needs to know of its node at one moment.
struct ArchiveContext: Sendable {
    var now: Moment
    var configuration: Configuration
    var peers: [NodeID]
    var format = DataFormat.newest
    var plans: [ArchivePart: ArchivePlan] = [:]
    var ledger = PurgeLedger()
    /// The position of the last event.
    var position: UInt64 = 0
    /// The files were given the events before this position; nil if the node has no files.
    var recorded: UInt64?
    /// The log time, and the time of the last event.
    var time: UInt64 = 0
    var lastEvent: UInt64 = 0
    var hasLeader = true
    /// The node's disk is nearly full.
    var isDiskShort = false
    /// The data folder durably has `format` too. A node can apply the entry that raises it before its own disk has that entry.
    var isFormatDurable = true

    var hasArchive: Bool { format.has(.archive) }
    var ends: PerPart<UInt64> { PerPart(events: recorded ?? position + 1, finished: position + 1) }

    /// Nil while no voter stores the part.
    func plan(_ part: ArchivePart) -> ArchivePlan? { plans[part].flatMap { $0.isKept ? $0 : nil } }
}
