package import BoardRules

/// The state of the archive, as one node sees it. Amounts are numbers of event positions.
package struct ArchiveStatus: Sendable, Equatable {
    package struct Part: Sendable, Equatable {
        /// The oldest position that the cluster keeps; 0 until the leader has decided that.
        package var first: UInt64 = 0
        /// What this node has yet to copy.
        package var missing: UInt64 = 0
        /// What only silent members may have.
        package var unavailable: UInt64 = 0
        /// What no member has.
        package var lost: UInt64 = 0
        /// This node's disk has no room to spare.
        package var isShort = false
        /// No reachable node has, so posts will be refused.
        package var isClusterShort = false
        /// This node's limits are lower than another voter's.
        package var isLimited = false
        /// Nil from a node of 0.4.0.
        package var details: Details?

        package init() {}

        /// What is lost, and no operator has acknowledged.
        package var unacknowledged: UInt64 { lost - min(lost, details?.acknowledged ?? 0) }
    }

    package struct Details: Sendable, Equatable {
        /// The positions that `lost` counts.
        package var lostPositions = RangeSet<UInt64>()
        /// How many of them an operator has acknowledged.
        package var acknowledged: UInt64 = 0
        /// What fewer than a majority of the voters have, although their limits allow it.
        package var underReplicated: UInt64 = 0
        /// The oldest position in this node's files; 0 if it has none.
        package var oldestHeld: UInt64 = 0
        /// This node's limits: 0 bytes if it doesn't store the part, and an age in milliseconds.
        package var (maxBytes, maxAge): (UInt64, UInt64) = (0, 0)
        /// This node's disk doesn't keep up, or can't write or sync.
        package var isBacklogged = false
        /// That is so for too many nodes, and posts and consumes are refused.
        package var holdsBackWrites = false

        package init() {}
    }

    private var events = Part()
    private var finished = Part()
    /// The last event before a restore, while none has followed it; otherwise 0.
    package var lastBeforeRestore: UInt64 = 0

    package init() {}

    package subscript(part: ArchivePart) -> Part {
        get { part == .events ? events : finished }
        set { if part == .events { events = newValue } else { finished = newValue } }
    }

    package var hasDetails: Bool { events.details != nil || finished.details != nil }

    /// The parts that meet a condition, in words; nil if none does.
    package func parts(where isMeant: (Part) -> Bool) -> String? {
        let names = ArchivePart.allCases.reversed().filter { isMeant(self[$0]) }.map(\.contents)
        return names.isEmpty ? nil : names.joined(separator: " and ")
    }
}
