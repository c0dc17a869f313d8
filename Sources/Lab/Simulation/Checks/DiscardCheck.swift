import BoardRules

/// Judges each position that a node lets go of by what is really on all nodes' disks. Nodes go by their index.
struct DiscardCheck {
    typealias Positions = PerPart<RangeSet<UInt64>>

    struct Node {
        /// All that was ever durable on its disk. Its peers' knowledge is always a little old.
        var everDurable = Positions(all: RangeSet())
        /// What it has let go of for a valid reason.
        var discarded = Positions(all: RangeSet())
        /// Its process has made the pages from this position on; nil before it has an archive.
        var start: UInt64?
        var wasShort = false
    }

    /// Only looked up.
    var nodes: [Int: Node] = [:]
    /// What may be on no disk, because of retention, or a fault of the only copy.
    private(set) var excused = Positions(all: RangeSet())
    /// What a fault or a restart has taken from a disk on which it was durable.
    var taken = Positions(all: RangeSet())
    var isLossDeclared = false
    /// The purges before this position have left the ledger, and were checked then.
    var erased: UInt64 = 0

    /// Whether answers may lack something for a reason that the guarantees allow.
    var allowsGaps: Bool { isLossDeclared || excused != Positions(all: RangeSet()) }

    mutating func excuse(_ positions: RangeSet<UInt64>, of part: ArchivePart) { excused[part].formUnion(positions) }

    /// Those of the positions that were never durable on `count` nodes other than this one.
    func lacking(_ positions: RangeSet<UInt64>, of part: ArchivePart, onAtLeast count: Int, besides node: Int?) -> RangeSet<
        UInt64
    > {
        var levels = Array(repeating: RangeSet<UInt64>(), count: count)
        for (_, other) in nodes.filter({ $0.key != node }) {
            let durable = other.everDurable[part].intersection(positions)
            for level in levels.indices.reversed() {
                levels[level].formUnion(level == 0 ? durable : levels[level - 1].intersection(durable))
            }
        }
        return positions.subtracting(levels[count - 1])
    }
}
