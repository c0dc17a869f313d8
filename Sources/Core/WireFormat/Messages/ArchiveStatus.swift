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
        /// This node drops its oldest files because its disk is nearly full.
        package var isShort = false
        /// A majority does, so the cluster loses its oldest history.
        package var isClusterShort = false
        /// This node's limits are lower than another voter's.
        package var isLimited = false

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

    /// The parts that meet a condition, in words; nil if none does.
    package func parts(where isMeant: (Part) -> Bool) -> String? {
        let names = ArchivePart.allCases.reversed().filter { isMeant(self[$0]) }.map(\.contents)
        return names.isEmpty ? nil : names.joined(separator: " and ")
    }
}
