/// Positions that a journal lets go of. `Docs/Design/Archive.md` lists the reasons.
package struct Discard: Sendable, Equatable {
    package enum Reason: Sendable {
        /// The node's own limits of size and age.
        case retention
        /// The cluster no longer keeps them.
        case plan
        /// They can't be written, and a majority has synced them.
        case replicated
        /// The disk is short, and a node with room has synced them.
        case shortage
        /// The disk is short, and no node with room would take them.
        case lastResort
        /// The log is about to be replayed from there.
        case replay
        /// Before format 4, nodes know nothing of each other's files.
        case unreplicated
    }

    package let positions: Range<UInt64>
    package let reason: Reason
}

/// What a journal may discard if it can't keep everything, by reason.
package struct DiscardOrder: Sendable {
    let (replicated, shortage, lastResort): (RangeSet<UInt64>, RangeSet<UInt64>, RangeSet<UInt64>)
    /// A last resort for unwritten blocks only.
    let unwanted: RangeSet<UInt64>

    package init(
        replicated: RangeSet<UInt64>, shortage: RangeSet<UInt64>, lastResort: RangeSet<UInt64>, unwanted: RangeSet<UInt64>
    ) {
        self.replicated = replicated
        self.shortage = shortage
        self.lastResort = lastResort
        self.unwanted = unwanted
    }

    /// Why a journal that is short of space may discard these positions; nil if it may not.
    func reason(toGiveUp positions: RangeSet<UInt64>, isWritten: Bool) -> Discard.Reason? {
        let rest = positions.subtracting(shortage)
        return rest.isEmpty ? .shortage : rest.isSubset(of: isWritten ? lastResort : unwanted) ? .lastResort : nil
    }
}
