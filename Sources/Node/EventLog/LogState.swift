import Consensus

/// The log's state after all frames that were read or written so far.
struct LogState {
    /// An entry that the log has, whether its bytes can be read or not.
    struct Slot: Equatable {
        /// Nil if the entry is unknown: the block that names it as its parent is missing too.
        var digest: Digest?
        /// Nil when the block is missing.
        var location: BlockLocation?
    }

    var hardState = HardState(term: 0, vote: nil)
    var commit: LogIndex = 0
    /// The entry before the first one in the log.
    var base = EntrySummary.beforeFirst
    var last = EntrySummary.beforeFirst
    /// One for each entry from `base.index + 1` to `last.index`.
    private(set) var slots: [Slot] = []

    init() {}

    init(base: EntrySummary, last: EntrySummary, slots: [Slot]) {
        invariant(last.index - base.index == UInt64(slots.count), "\(slots.count) entries up to \(last.index)")
        self.base = base
        self.last = last
        self.slots = slots
    }

    mutating func append(_ entry: EntrySummary, at location: BlockLocation) {
        invariant(entry.index == last.index + 1, "entry \(entry.index) after \(last.index)")
        invariant(
            last.index - base.index == UInt64(slots.count), "\(slots.count) entries from \(base.index + 1) to \(last.index)")
        slots.append(Slot(digest: entry.digest, location: location))
        last = entry
    }

    /// Makes `newLast` the last entry. If it lies at or before the base, the log becomes empty and `newLast` is its new base.
    mutating func truncate(to newLast: EntrySummary) {
        invariant(newLast.index <= last.index, "truncation to \(newLast.index) after \(last.index)")
        if newLast.index <= base.index {
            slots.removeAll()
            base = newLast
        } else {
            slots.removeLast(Int(last.index - newLast.index))
        }
        last = newLast
    }

    /// Drops all entries: the log continues after `newBase`, the last entry of an installed snapshot.
    mutating func reset(to newBase: EntrySummary) {
        slots.removeAll()
        base = newBase
        last = newBase
    }

    /// Drops the entries up to and including `newBase`.
    mutating func release(to newBase: EntrySummary) {
        invariant(newBase.index >= base.index && newBase.index <= last.index, "release to \(newBase.index)")
        slots.removeFirst(Int(newBase.index - base.index))
        base = newBase
    }

    /// Replaces the slot of an entry that the log has.
    mutating func set(_ index: LogIndex, _ slot: Slot) {
        slots[Int(index - base.index) - 1] = slot
    }

    /// Nil if the log has no entry with this index.
    func slot(of index: LogIndex) -> Slot? {
        guard index > base.index, index <= last.index else { return nil }
        return slots[Int(index - base.index) - 1]
    }

    /// Nil if the block is missing or the log has no entry with this index.
    func location(of index: LogIndex) -> BlockLocation? {
        slot(of: index)?.location
    }

    /// The last entry before the first one that lies in a later segment than `segment`. Missing blocks and blocks in patch files
    /// count as part of the segment of the entries before them.
    func lastIndex(upToSegment segment: UInt64) -> LogIndex {
        let next = slots.firstIndex { slot in
            guard let location = slot.location, !location.isPatch else { return false }
            return UInt64(location.segment) > segment
        }
        return base.index + UInt64(next ?? slots.count)
    }
}

/// Where a block is stored.
struct BlockLocation: Equatable {
    /// The number of the segment or patch file.
    var segment: UInt32
    /// The offset of the block's first byte in the file. In a segment, the frame's prefix precedes it.
    var offset: UInt32
    /// The block's length in bytes.
    var length: UInt32
    /// The block was fetched from a peer and is stored in a patch file.
    var isPatch = false
}
