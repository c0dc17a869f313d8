extension MissingBlocks {
    /// Determines which of the entries found on a disk form the log that ends with `last`, and which blocks are missing.
    ///
    /// `found` contains every entry that was read, truncated ones too, in the order in which they were written. The search
    /// starts from the end, since each whole entry names its parent. Below a missing block, the newest entries found with these
    /// indexes are presumed to belong to the log. Nil if the chain is complete and does not end at `base`: then either `base`
    /// or `last` is wrong.
    package static func resolve(base: EntrySummary, last: EntrySummary, found: [Found]) -> MissingBlocks? {
        guard last.index > base.index else {
            let isSame = last.index == base.index && last.digest == base.digest
            return isSame ? MissingBlocks(base: base, slots: [], unplacedBlocks: [:]) : nil
        }
        var resolution = Resolution(base: base, last: last, found: found)
        guard resolution.descend(to: last) else { return nil }
        return MissingBlocks(base: base, slots: resolution.slots, unplacedBlocks: resolution.unused)
    }

    /// A log without missing blocks; some may be marked as missing later.
    package static func whole(base: EntrySummary, digests: some Collection<Digest>) -> MissingBlocks {
        let slots = digests.map { Slot(digest: $0, summary: nil, isWhole: true, isLinked: true) }
        return MissingBlocks(base: base, slots: slots, unplacedBlocks: [:])
    }
}

/// The walk from the last entry down to the base.
private struct Resolution {
    let base: EntrySummary
    var slots: [MissingBlocks.Slot]
    /// Entries that were found and are not placed at an index.
    var unused: [Digest: MissingBlocks.Found]
    /// For each index after `base`, the last entry that was written there.
    private var newest: [MissingBlocks.Found?]

    init(base: EntrySummary, last: EntrySummary, found: [MissingBlocks.Found]) {
        self.base = base
        slots = Array(repeating: MissingBlocks.Slot(), count: Int(last.index - base.index))
        newest = Array(repeating: nil, count: slots.count)
        unused = [:]
        for entry in found where entry.summary.index > base.index && entry.summary.index <= last.index {
            newest[Int(entry.summary.index - base.index) - 1] = entry
            if unused[entry.summary.digest]?.isWhole != true { unused[entry.summary.digest] = entry }
        }
    }

    /// Places the entries from `last` down. Returns false if no block is missing and the chain does not end at the base.
    mutating func descend(to last: EntrySummary) -> Bool {
        var wanted = last.digest
        var index = last.index
        var isCertain = true
        var presumedTop = index
        while index > base.index {
            let offset = Int(index - base.index) - 1
            if let entry = unused[wanted], entry.summary.index == index {
                unused[wanted] = nil
                slots[offset] = entry.slot
                wanted = entry.parent
                index -= 1
                continue
            }
            slots[offset].digest = wanted
            if index == last.index { slots[offset].summary = last }
            isCertain = false
            index -= 1
            guard let guess = presumption(below: index) else { return true }
            index = guess.summary.index
            wanted = guess.summary.digest
            presumedTop = index
        }
        if wanted != base.digest {
            guard !isCertain else { return false }
            forget(from: presumedTop)
        }
        return true
    }

    /// The last entry written at this index, or else at the next lower index for which one was found.
    private func presumption(below index: LogIndex) -> MissingBlocks.Found? {
        var index = index
        while index > base.index {
            if let entry = newest[Int(index - base.index) - 1] { return unused[entry.summary.digest] ?? entry }
            index -= 1
        }
        return nil
    }

    /// Removes the presumed entries, since they don't lead to the base: they belong to a branch that was truncated.
    private mutating func forget(from top: LogIndex) {
        for offset in 0..<Int(top - base.index) {
            let slot = slots[offset]
            let parent = offset == 0 ? nil : slots[offset - 1].digest
            if let summary = slot.summary, slot.isWhole, let parent {
                unused[summary.digest] = MissingBlocks.Found(summary: summary, parent: parent, isWhole: true)
            }
        }
        for offset in 0..<Int(top - base.index) { slots[offset] = MissingBlocks.Slot() }
    }
}
