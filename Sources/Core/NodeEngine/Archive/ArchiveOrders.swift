package import BoardState
package import Primitives

/// The engine's instructions for one round of upkeep of the archive's files.
package struct ArchiveOrders: Sendable {
    package struct Erasure: Sendable {
        package let hidden: HiddenJobs
        /// The erasure must start over, since files that it has passed may now have further jobs to erase.
        package var startsOver = false
        /// Set while an operator waits for the erasure. Damaged blocks at these positions will never be repaired, and are
        /// dropped.
        package var abandoned: PerPart<RangeSet<UInt64>>?
    }

    /// The files were given the positions before these.
    package let ends: PerPart<UInt64>
    /// The first positions that the cluster keeps.
    package let firsts: PerPart<UInt64>
    /// The least size limit of each part, in bytes, if the cluster file sets none.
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

/// The result of a round of upkeep, as far as it isn't reported to the peers.
package struct ArchiveProgress: Sendable, Equatable {
    /// Work is left that should not wait.
    package var hasMore = false
    /// The disk is so short that files must go, and the orders allowed none.
    package var needsRoom = false
    /// The bytes that the disk has failed to write or to sync.
    package var stuck = PerPart(all: 0)
    /// The positions that can't be read after a failed sync.
    package var lostInSync = PerPart(all: RangeSet<UInt64>())
    package var erasure = ErasureProgress()
    /// When the oldest finished job in the files was consumed.
    package var oldestTime: JobTimestamp?

    package init() {}
}

/// How far a node has removed purged jobs from its files.
package struct ErasureProgress: Sendable, Equatable {
    /// The files have no job whose purge mark is before this position.
    package var marked: UInt64 = 0
    /// The files have no job that the `PurgeLedger` lists as purged before this position.
    package var listed: UInt64 = 0
    /// The journal has no text of a job that was purged before this position.
    package var events: UInt64 = 0
    /// The bytes that erasure has rewritten since the node started.
    package var rewrittenBytes: UInt64 = 0
    /// Files have bytes that no read finds.
    package var hasSurplus = false
    /// A file that could not be opened.
    package var unreadFile: String?

    package init() {}

    /// The progress of a node that stores no finished jobs.
    package static var complete: ErasureProgress {
        var progress = ErasureProgress()
        progress.marked = .max
        progress.listed = .max
        progress.events = .max
        return progress
    }
}
