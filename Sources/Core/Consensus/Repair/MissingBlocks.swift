/// Tracks the missing blocks of a log until they have been fetched. Each is identified by the digest that its successor names
/// as its parent.
///
/// The last entry is known, and each whole entry names its parent. A missing block is known by its digest, but its parent is
/// not known until the block has been fetched. Until then the entries below it are *presumed*: they are the newest on this disk
/// with these indexes, and may belong to a branch that was truncated. The fetched block's parent either is the presumed entry,
/// which completes the chain, or is the next block to fetch. A block is accepted by its digest alone, so it does not matter
/// which peer sent it.
///
/// A node with a new disk may fetch the whole log, from its end, and changes a copy of this value for each block. So that step
/// must neither copy nor scan all entries.
package struct MissingBlocks: Sendable, Equatable {
    /// What is known about the entry at one index.
    struct Slot: Sendable, Equatable {
        /// Nil if nothing is known about the entry.
        var digest: Digest?
        /// May be known even if the block is missing.
        var summary: EntrySummary?
        var isWhole = false
        /// The entry below is known to be this one's parent. False for a missing block whose parent is not known yet.
        var isLinked = false
    }

    /// An entry that was found on the disk.
    package struct Found: Sendable, Equatable {
        package var summary: EntrySummary
        package var parent: Digest
        /// The whole block could be read, not only its header.
        package var isWhole: Bool

        package init(summary: EntrySummary, parent: Digest, isWhole: Bool) {
            self.summary = summary
            self.parent = parent
            self.isWhole = isWhole
        }

        var slot: Slot { Slot(digest: summary.digest, summary: summary, isWhole: isWhole, isLinked: true) }
    }

    /// The result of adding a fetched block.
    package enum InsertResult: Sendable, Equatable {
        /// The block was missing. These indexes have changed: its own, and those below it where another entry had been
        /// presumed.
        case accepted(ClosedRange<LogIndex>)
        /// The block is not wanted now.
        case refused
        /// The chain through this block does not end at `base`; nothing has changed.
        case contradicted
    }

    /// The entry before the first one.
    package private(set) var base: EntrySummary
    /// One for each entry, from `base.index + 1` on.
    var slots: PagedArray<Slot>
    /// Whole entries on the disk that are not part of the log as it is presumed now. Some may turn out to belong to it.
    var unplacedBlocks: [Digest: Found]
    /// The indexes of the missing blocks, ascending.
    package private(set) var indexes: ArraySlice<LogIndex> = []
    /// The indexes of the missing blocks whose digest is known.
    private var named: ArraySlice<LogIndex> = []

    init(base: EntrySummary, slots: [Slot], unplacedBlocks: [Digest: Found]) {
        self.base = base
        self.slots = PagedArray(slots)
        self.unplacedBlocks = unplacedBlocks
        countMissing()
    }

    /// The last index of the log, whether or not its block is missing. This is the one that counts in votes.
    package var lastIndex: LogIndex { base.index + LogIndex(slots.count) }
    /// No block is missing, and the chain is complete.
    package var isEmpty: Bool { indexes.isEmpty }
    package func isMissing(_ index: LogIndex) -> Bool { indexes.binarySearch(index) != nil }

    /// The blocks to fetch: all missing ones whose digest is known, newest first. There is at least one while any block is
    /// missing.
    package var wanted: [MissingBlock] {
        named.reversed().compactMap { index in
            slots[slotIndex(index)].digest.map { MissingBlock(index: index, digest: $0) }
        }
    }

    /// The missing indexes as ranges, ascending.
    package var ranges: [ClosedRange<LogIndex>] {
        var ranges: [ClosedRange<LogIndex>] = []
        for index in indexes {
            if let last = ranges.last, last.upperBound + 1 == index {
                ranges[ranges.count - 1] = last.lowerBound...index
            } else {
                ranges.append(index...index)
            }
        }
        return ranges
    }

    /// Entries from this index on certainly belong to the log; those before it are presumed.
    package var certainFrom: LogIndex {
        let broken = slots.lastIndex { !$0.isLinked }
        return base.index + 1 + LogIndex(broken ?? 0)
    }

    /// The summary of an entry, whether or not its block is missing; nil if at most the entry's digest is known.
    package func summary(at index: LogIndex) -> EntrySummary? {
        if index == base.index { return base }
        guard index > base.index, index <= lastIndex else { return nil }
        return slots[slotIndex(index)].summary
    }

    package func digest(at index: LogIndex) -> Digest? {
        if index == base.index { return base.digest }
        guard index > base.index, index <= lastIndex else { return nil }
        return slots[slotIndex(index)].digest
    }

    func slotIndex(_ index: LogIndex) -> Int { Int(index - base.index) - 1 }

    private mutating func countMissing() {
        indexes = slots.indices.filter { !slots[$0].isWhole }.map { base.index + 1 + LogIndex($0) }[...]
        named = indexes.filter { slots[slotIndex($0)].digest != nil }
    }
}

/// A block that should be in the log and can't be read there.
package struct MissingBlock: Hashable, Sendable {
    package let index: LogIndex
    package let digest: Digest

    package init(index: LogIndex, digest: Digest) {
        self.index = index
        self.digest = digest
    }
}

extension MissingBlocks {
    /// Adds a block that was fetched. The caller must have verified its digest over its bytes.
    package mutating func take(_ entry: Entry) -> InsertResult {
        guard isMissing(entry.index), slots[slotIndex(entry.index)].digest == entry.digest else { return .refused }
        var next = self
        let wasLinked = slots[slotIndex(entry.index)].isLinked
        next.slots[slotIndex(entry.index)] = Slot(digest: entry.digest, summary: entry.summary, isWhole: true, isLinked: true)
        next.setMissing(entry.index, false)
        var lowest = entry.index
        if !wasLinked {
            guard let changed = next.link(below: entry.index, to: entry.parent) else { return .contradicted }
            lowest = changed
        }
        self = next
        return .accepted(lowest...entry.index)
    }

    /// Places the entry with this digest below `index`, and its ancestors below it, as far as they are known. Returns the
    /// lowest index that changed, or nil if the chain does not end at the base.
    private mutating func link(below index: LogIndex, to digest: Digest) -> LogIndex? {
        var wanted = digest
        var next = index - 1
        while next > base.index {
            let old = slots[slotIndex(next)]
            guard old.digest != wanted else { return next + 1 }
            if let summary = old.summary, old.isWhole, old.isLinked, let parent = self.digest(at: next - 1) {
                unplacedBlocks[summary.digest] = Found(summary: summary, parent: parent, isWhole: true)
            }
            guard let found = unplacedBlocks[wanted], found.summary.index == next else {
                slots[slotIndex(next)] = Slot(digest: wanted)
                setMissing(next, true)
                return next
            }
            slots[slotIndex(next)] = found.slot
            setMissing(next, !found.isWhole)
            wanted = found.parent
            next -= 1
        }
        return wanted == base.digest ? next + 1 : nil
    }

    /// Marks a block as missing that can't be read any more. Does nothing if it is missing already.
    package mutating func markMissing(_ index: LogIndex) {
        guard index > base.index, index <= lastIndex, slots[slotIndex(index)].isWhole else { return }
        slots[slotIndex(index)].isWhole = false
        setMissing(index, true)
    }

    /// Adds a whole entry after the last one.
    package mutating func append(_ entry: EntrySummary) {
        invariant(entry.index == lastIndex + 1, "entry \(entry.index) after \(lastIndex)")
        slots.append(Slot(digest: entry.digest, summary: entry, isWhole: true, isLinked: true))
    }

    /// Removes the entries after `index`.
    package mutating func truncate(to index: LogIndex) {
        guard index < lastIndex else { return }
        slots = PagedArray(slots.prefix(Int(max(index, base.index) - base.index)))
        countMissing()
    }

    /// Removes the entries up to a new base, which must equal the log's entry at that index if that is known.
    package mutating func release(to newBase: EntrySummary) {
        guard newBase.index > base.index else { return }
        slots = PagedArray(slots.dropFirst(Int(newBase.index - base.index)))
        base = newBase
        countMissing()
    }

    private mutating func setMissing(_ index: LogIndex, _ isMissing: Bool) {
        indexes.list(index, if: isMissing)
        named.list(index, if: isMissing && slots[slotIndex(index)].digest != nil)
    }
}

extension ArraySlice<LogIndex> {
    fileprivate mutating func list(_ index: LogIndex, if isWanted: Bool) {
        guard let offset = binarySearch(index) else {
            if isWanted { insert(index, at: partitionPoint(index)) }
            return
        }
        guard !isWanted else { return }
        // A shorter slice needs no copy.
        if offset == endIndex - 1 { self = self[..<offset] } else { remove(at: offset) }
    }

    /// The offset of the first element that is not less than `index`. The array must be sorted.
    func partitionPoint(_ index: LogIndex) -> Int {
        var low = startIndex
        var high = endIndex
        while low < high {
            let middle = (low + high) / 2
            if self[middle] < index { low = middle + 1 } else { high = middle }
        }
        return low
    }

    func binarySearch(_ index: LogIndex) -> Int? {
        let offset = partitionPoint(index)
        return offset < endIndex && self[offset] == index ? offset : nil
    }
}
