package import BoardState

/// What a node has of the archive. It sends this to its peers a few times a second.
package struct ArchiveReport: Sendable, Equatable {
    /// What a node has of one part of the archive, and its limits for that part.
    package struct Inventory: Sendable, Equatable {
        /// The positions that the node can read.
        package var readable = RangeSet<UInt64>()
        /// The positions that would survive a loss of power.
        package var synced = RangeSet<UInt64>()
        /// The node has applied the positions before this one, so those that it can't read are holes.
        package var end: UInt64
        /// The node's own limits have removed the positions before this one.
        package var retired: UInt64 = 0
        /// The node's disk has no room for more.
        package var isShort = false
        /// The node's disk doesn't keep up with what it should store.
        package var isBacklogged = false
        /// The node's limits; 0 bytes if it doesn't store this part.
        package var maxBytes: UInt64 = 0
        package var maxAge: UInt64 = 0
        /// The log time after which its oldest file is too old.
        package var expiry = UInt64.max

        package init(end: UInt64 = 1) { self.end = end }

        var hasRoom: Bool { maxBytes > 0 && !isShort }

        /// The positions that the node lacks, and would store if it had the space.
        func lacks(of plan: ArchivePlan?) -> RangeSet<UInt64> {
            guard maxBytes > 0 else { return RangeSet() }
            return (plan ?? ArchivePlan()).wanted(before: end).subtracting(RangeSet(0..<retired)).subtracting(readable)
        }

        /// The holes that it should fill.
        func holes(in plan: ArchivePlan?) -> RangeSet<UInt64> { isShort ? RangeSet() : lacks(of: plan) }
    }

    /// The position of the last event that the sender has applied.
    package var position: UInt64 = 0
    package var inventories = PerPart(all: Inventory())
    /// The numbers of this report, and of the last report that the sender has got from the receiver.
    package var number: UInt64 = 0
    package var heard: UInt64 = 0
    /// The sender's wall clock.
    package var clock: UInt64 = 0
    /// The sender has erased all jobs that were purged before this position.
    package var erased: UInt64 = 0
    /// The sender could discard something once its peers have synced it.
    package var wantsSync = false
    /// The bytes that the sender's disk has for further results; nil before format 7.
    package var roomForResults: UInt64?

    package init() {}

    package subscript(part: ArchivePart) -> Inventory {
        get { inventories[part] }
        set { inventories[part] = newValue }
    }
}
