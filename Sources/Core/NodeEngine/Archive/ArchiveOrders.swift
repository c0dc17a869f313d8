package import BoardState
package import Primitives

/// What a node's files must know for their upkeep.
package struct ArchiveOrders: Sendable {
    package struct Erasure: Sendable {
        package let hidden: HiddenJobs
        /// Files that were swept before may have more hidden jobs now.
        package var startsOver = false
        /// Set while an operator waits. Damage at these positions will get no replacement, and is dropped.
        package var abandoned: PerPart<RangeSet<UInt64>>?
    }

    /// The files were given the positions before these.
    package let ends: PerPart<UInt64>
    /// The first positions that the cluster keeps.
    package let firsts: PerPart<UInt64>
    /// What a limit that the cluster file doesn't set must be at least, in bytes.
    package let inheritedBytes: PerPart<UInt64>
    /// The cluster's format is older than 7.
    package let mayGoBack: Bool
    package let expendable: PerPart<DiscardOrder>
    /// The current log time, and the time of the last event.
    package let time: UInt64
    package let lastEvent: UInt64
    /// More blocks from a peer may follow.
    package let isFetching: Bool
    /// Set when it is time to look for purged jobs.
    package let erasure: Erasure?
    /// The events of the jobs that were purged before this position are to lose their texts.
    package let erasedEvents: UInt64
    /// The state and the folder have format 6.
    package let allowsFastChecksums: Bool
}

/// What a round of upkeep tells only its own node.
package struct ArchiveProgress: Sendable, Equatable {
    /// Work is left that should not wait.
    package var hasMore = false
    /// The disk is so short that files must go, and the orders allowed none.
    package var needsRoom = false
    /// The bytes that the disk has failed to write or to sync.
    package var stuck = PerPart(all: 0)
    /// What can't be read after a failed sync.
    package var lostInSync = PerPart(all: RangeSet<UInt64>())
    package var erasure = ErasureProgress()
    /// When the oldest finished job in the files was consumed.
    package var oldestTime: JobTimestamp?

    package init() {}
}

/// How far a node has removed purged jobs from its files.
package struct ErasureProgress: Sendable, Equatable {
    /// The files have no job that their marks before this position hide.
    package var marked: UInt64 = 0
    /// The same for the purges in the `PurgeLedger`.
    package var listed: UInt64 = 0
    /// The files of events have no text of a job that their purges before this position cover.
    package var events: UInt64 = 0
    /// Since the node started.
    package var rewrittenBytes: UInt64 = 0
    /// Files have bytes that no read finds.
    package var hasSurplus = false
    /// A file that could not be opened.
    package var unreadFile: String?

    package init() {}

    /// For a node that stores no finished jobs.
    package static var complete: ErasureProgress {
        var progress = ErasureProgress()
        (progress.marked, progress.listed, progress.events) = (.max, .max, .max)
        return progress
    }
}
