package import BoardState

/// What a node has of the archive. It tells its peers a few times a second.
package struct ArchiveReport: Sendable, Equatable {
    package struct Holding: Sendable, Equatable {
        package var held = RangeSet<UInt64>()
        /// The node has been through the positions before this one, so those that it doesn't hold are holes.
        package var end: UInt64 = 1
        /// Its own limits have removed the positions before this one.
        package var retired: UInt64 = 0
        /// Its disk has no room for more.
        package var isShort = false
        /// Its limits; 0 bytes if it doesn't store this part.
        package var maxBytes: UInt64 = 0
        package var maxAge: UInt64 = 0
        /// The log time after which its oldest file is too old.
        package var expiry = UInt64.max

        /// The holes that it should fill.
        func holes(in plan: ArchivePlan?) -> RangeSet<UInt64> {
            guard maxBytes > 0, !isShort else { return RangeSet() }
            return (plan ?? ArchivePlan()).wanted(before: end).subtracting(RangeSet(0..<retired)).subtracting(held)
        }
    }

    /// The position of the last event that it has applied.
    package var position: UInt64 = 0
    /// Its disk doesn't keep up with what it should store.
    package var isBacklogged = false
    private var events = Holding()
    private var finished = Holding()

    package subscript(part: ArchivePart) -> Holding {
        get { part == .events ? events : finished }
        set { if part == .events { events = newValue } else { finished = newValue } }
    }
}

/// What a node's files must know for their upkeep.
package struct ArchiveOrders: Sendable {
    package struct Erasure: Sendable {
        package let hidden: HiddenJobs
        /// Files that were swept before may have more hidden jobs now.
        package var startsOver = false
        /// Damage at these positions will get no replacement, and is dropped.
        package var abandoned = RangeSet<UInt64>()
    }

    /// The report to complete. It has the positions, as of the work before these orders.
    package let report: ArchiveReport
    /// The first position that the cluster keeps, by part.
    package let firsts: [ArchivePart: UInt64]
    /// The current log time, and the time of the last event.
    package let time: UInt64
    package let lastEvent: UInt64
    /// More blocks from a peer may follow.
    package let isFetching: Bool
    /// Set when it is time to look for purged jobs. That is seldom, so that each rewrite of a file removes many.
    package let erasure: Erasure?
}

/// What a round of upkeep tells only its own node.
package struct ArchiveProgress: Sendable, Equatable {
    /// Work is left that should not wait.
    package var hasMore = false
    /// The files have no job that was purged before this position.
    package var erased: UInt64 = 0
    /// When the oldest finished job in the files was consumed.
    package var oldestTime: JobTimestamp?

    package init() {}
}
