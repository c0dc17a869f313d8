import Consensus

/// The blocks of an open log that can't be read, and what is known about where their remains are.
struct LogHoles {
    /// Nil if there are none.
    var missing: MissingBlocks?
    /// Readable blocks that belong to no known entry, by digest. A block fetched during a repair may name one of them as its
    /// parent.
    var unplacedBlocks: [Digest: BlockLocation]
    /// The locations of blocks with a valid header that were found to be corrupt when the log was opened.
    private(set) var corrupt: [Digest: BlockLocation]
    /// The locations of blocks that became unreadable since the log was opened. The disk may be able to read them later.
    var suspects: [LogIndex: (digest: Digest, location: BlockLocation)] = [:]

    init(_ scan: LogScan) {
        missing = scan.missing
        unplacedBlocks = scan.unplacedBlocks
        corrupt = scan.corrupt
    }

    /// The location of a corrupt block, if it is known.
    func location(of block: MissingBlock) -> BlockLocation? {
        if let suspect = suspects[block.index], suspect.digest == block.digest { return suspect.location }
        return corrupt[block.digest]
    }

    /// All known locations of corrupt blocks, in no particular order.
    var locations: [BlockLocation] { corrupt.values + suspects.values.map(\.location) }

    /// The log ends with `index`.
    mutating func truncate(to index: LogIndex) {
        missing?.truncate(to: index)
        forgetIfClosed()
    }

    /// The log begins after `base`.
    mutating func release(to base: EntrySummary) {
        missing?.release(to: base)
        forgetIfClosed()
    }

    /// The log was emptied.
    mutating func reset() {
        missing = nil
        unplacedBlocks = [:]
        corrupt = [:]
    }

    /// Once no block is missing, nothing has to be known about holes.
    mutating func forgetIfClosed() {
        guard missing?.isEmpty == true else { return }
        missing = nil
        unplacedBlocks.removeAll()
        corrupt.removeAll()
        suspects.removeAll()
    }
}
