/// A file of the event journal: a header, then blocks. Its name has the position of its first event, and its events end where
/// the next file begins.
struct JournalSegment {
    /// The position of the first event.
    let first: UInt64
    /// The time of the first event, in milliseconds since the Unix epoch.
    let time: UInt64
    /// The size of the file.
    var bytes: UInt64
    /// The size of the file's index; 0 while it has none.
    var indexBytes: UInt64 = 0
    /// Nil while it is closed.
    var file: FileID?
    /// Where each block begins, by the position of its first event. Only known while the file is open.
    var blocks: [Location] = []

    struct Location: Equatable {
        var first: UInt64
        var offset: UInt64
    }

    init(first: UInt64, time: UInt64, bytes: UInt64) {
        self.first = first
        self.time = time
        self.bytes = bytes
    }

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
        var (low, high) = (0, blocks.count)
        while low < high {
            let middle = (low + high) / 2
            if blocks[middle].first <= position { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
