package import BoardState

/// What a node has of the archive. It tells its peers a few times a second.
package struct ArchiveReport: Sendable, Equatable {
    package struct Holding: Sendable, Equatable {
        /// What it can read.
        package var held = RangeSet<UInt64>()
        /// What would survive a power loss.
        package var synced = RangeSet<UInt64>()
        /// The node has been through the positions before this one, so those that it doesn't hold are holes.
        package var end: UInt64
        /// Its own limits have removed the positions before this one.
        package var retired: UInt64 = 0
        /// Its disk has no room for more.
        package var isShort = false
        /// Its disk doesn't keep up with what it should store.
        package var isBacklogged = false
        /// Its limits; 0 bytes if it doesn't store this part.
        package var maxBytes: UInt64 = 0
        package var maxAge: UInt64 = 0
        /// The log time after which its oldest file is too old.
        package var expiry = UInt64.max

        package init(end: UInt64 = 1) { self.end = end }

        var hasRoom: Bool { maxBytes > 0 && !isShort }

        /// What it would store if it had the space, and lacks.
        func lacks(of plan: ArchivePlan?) -> RangeSet<UInt64> {
            guard maxBytes > 0 else { return RangeSet() }
            return (plan ?? ArchivePlan()).wanted(before: end).subtracting(RangeSet(0..<retired)).subtracting(held)
        }

        /// The holes that it should fill.
        func holes(in plan: ArchivePlan?) -> RangeSet<UInt64> { isShort ? RangeSet() : lacks(of: plan) }
    }

    /// The position of the last event that it has applied.
    package var position: UInt64 = 0
    package var holdings = PerPart(all: Holding())
    /// Of this report, and of the last one that the sender has from the receiver.
    package var (number, heard): (UInt64, UInt64) = (0, 0)
    /// The sender's wall clock.
    package var clock: UInt64 = 0
    /// It has erased all jobs that were purged before this position.
    package var erased: UInt64 = 0
    /// It has something to let go of, once its peers have synced that.
    package var wantsSync = false
    /// What further results may take of its disk; nil before format 7.
    package var roomForResults: UInt64?

    package init() {}

    package subscript(part: ArchivePart) -> Holding {
        get { holdings[part] }
        set { holdings[part] = newValue }
    }
}
