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
        /// No reachable node has room to spare, so posts will be refused.
        package var isClusterShort = false
        /// This node's limits are lower than another voter's.
        package var isLimited = false
        /// Nil from a node of 0.4.0.
        package var diagnostics: Diagnostics?

        package init() {}

        /// What is lost, and no operator has acknowledged.
        package var unacknowledged: UInt64 { lost - min(lost, diagnostics?.acknowledged ?? 0) }
    }

    /// The facts about a part that nodes report since 0.5.0.
    package struct Diagnostics: Sendable, Equatable {
        /// The positions that `lost` counts.
        package var lostPositions = RangeSet<UInt64>()
        /// How many of them an operator has acknowledged.
        package var acknowledged: UInt64 = 0
        /// What fewer than a majority of the voters have, although their limits allow it.
        package var underReplicated: UInt64 = 0
        /// The oldest position in this node's files; 0 if it has none.
        package var oldestReadable: UInt64 = 0
        /// This node's limits: 0 bytes if it doesn't store the part, and an age in milliseconds.
        package var maxBytes: UInt64 = 0
        package var maxAge: UInt64 = 0
        /// This node's disk doesn't keep up, or can't write or sync.
        package var isBacklogged = false
        /// Too many nodes are backlogged, so posts and consumes are refused.
        package var refusesWrites = false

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

    package var hasDetails: Bool { events.diagnostics != nil || finished.diagnostics != nil }

    /// The parts that meet a condition, in words; nil if none does.
    package func parts(where isMeant: (Part) -> Bool) -> String? {
        let names = ArchivePart.allCases.reversed().filter { isMeant(self[$0]) }.map(\.contents)
        return names.isEmpty ? nil : names.joined(separator: " and ")
    }
}
