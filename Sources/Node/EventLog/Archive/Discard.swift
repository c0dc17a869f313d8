import Consensus

/// Positions that the archive's files let go of. `Docs/Design/Archive.md` lists the reasons.
package struct Discard: Sendable, Equatable {
    package enum Reason: Sendable {
        /// The node's own limits of size and age.
        case retention
        /// The cluster no longer keeps them.
        case plan
        /// They can't be written, and a majority has synced them.
        case replicated
        /// The disk is short, and nodes with room have synced them.
        case shortage
        /// They don't fit, and the limits of the nodes with room have removed them there.
        case retiredElsewhere
        /// The log is about to be replayed from there.
        case replay
        /// Before format 4, nodes know nothing of each other's files.
        case unreplicated
    }

    package let positions: Range<UInt64>
    package let reason: Reason
}

extension DiscardOrder {
    /// Why an unwritten block may go; nil if it may not.
    func reason(toGiveUp positions: RangeSet<UInt64>, isFull: Bool) -> Discard.Reason? {
        if positions.isSubset(of: onMajority) { return .replicated }
        guard isFull else { return nil }
        let rest = positions.subtracting(withRoom)
        return rest.isEmpty ? .shortage : rest.isSubset(of: retired) ? .retiredElsewhere : nil
    }
}
