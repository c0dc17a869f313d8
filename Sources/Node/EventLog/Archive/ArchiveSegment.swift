/// An archive file: a header, then blocks without holes between them. Its name has its first position.
struct ArchiveSegment {
    /// The position of the first event.
    let first: UInt64
    /// The position after the last one. The file may have more blocks, which were cut off.
    var end: UInt64
    /// The time of the first event, in milliseconds since the Unix epoch.
    let time: UInt64
    /// The size of the file.
    var bytes: UInt64
    /// The size of the file's index; 0 while it has none.
    var indexBytes: UInt64 = 0
    /// The index in memory, for the last file and for those whose index can't be saved.
    var index: ArchiveIndex?
    /// The positions that were found unreadable.
    var damaged = RangeSet<UInt64>()
    var sync: SyncState
    /// The file has bytes behind its last block.
    var hasSurplus = false
    /// The time of its newest record, as long as the file has this end.
    var newest: (time: UInt64, end: UInt64)?
    /// Its last bytes were appended by this process, after the last sync.
    var isAppending = false
    /// Nil while it is closed.
    var file: FileID?
    /// Where each block begins, by the position of its first event. Only known while the file is open.
    var blocks: [Location] = []

    struct SyncState {
        /// The position and the size up to which the file is durable.
        var end: UInt64
        var bytes: UInt64 = 0
        /// What the running sync covers.
        var running: (end: UInt64, bytes: UInt64)?
        /// It was written since the last sync began, perhaps by an earlier process.
        var isDue = true
        var hasFailed = false
    }

    struct Location: Equatable {
        var first: UInt64
        var offset: UInt64
    }

    init(first: UInt64, time: UInt64, bytes: UInt64) {
        self.first = first
        self.time = time
        self.bytes = bytes
        end = first
        sync = SyncState(end: first)
    }

    /// The first offset from this one on at which a page begins.
    static func pageStart(from offset: UInt64) -> UInt64 { (offset + 4095) / 4096 * 4096 }

    var readable: RangeSet<UInt64> { RangeSet(first..<end).subtracting(damaged) }

    /// Whether the file can grow to this end. Its index counts positions from the first in 32 bits.
    func canIndex(upTo end: UInt64) -> Bool { end - first <= UInt32.max }

    /// Precondition: the position is damaged.
    func endOfDamage(at position: UInt64) -> UInt64 { damaged.ranges.first { $0.contains(position) }?.upperBound ?? end }

    /// The block that begins last at or before a position.
    func location(of position: UInt64) -> Location? {
        let slot = firstBlock(after: position)
        return slot > 0 ? blocks[slot - 1] : nil
    }

    /// The position of the next block after the one that has this event; nil if that is the last one.
    func blockAfter(_ position: UInt64) -> UInt64? {
        let slot = firstBlock(after: position)
        return slot < blocks.count ? blocks[slot].first : nil
    }

    private func firstBlock(after position: UInt64) -> Int {
        var low = 0
        var high = blocks.count
        while low < high {
            let middle = (low + high) / 2
            if blocks[middle].first <= position { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
