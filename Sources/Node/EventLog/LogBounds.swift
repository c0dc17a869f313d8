import Consensus

/// Limits on the numbers in a log. Digests protect only against accidental changes. A number above these limits can't come from
/// normal use and would soon lead to an overflow or to an unreadable log, so it counts as damage.
enum LogBounds {
    /// For frames, superblock writes, indexes, terms, times and commands.
    private static let number = UInt64(1) << 62
    private static let segment = UInt64(1) << 30
    /// Offsets in a segment are stored in 32 bits.
    static let segmentBytes = UInt64(UInt32.max)
    /// The size of a frame whose block has no body.
    private static let minEntryBytes = UInt64(FramePrefix.byteCount + BlockHeader.byteCount)
    /// How many more entries than its files can hold a log may have: those in lost files. Each takes memory.
    private static let unseenEntries: UInt64 = 1 << 16

    /// Throws `damaged` if a number in the log exceeds its limit.
    static func check(_ scan: LogScan, _ superblock: Superblock?, _ segments: [SegmentFile]) throws(EventLogError) {
        let last = scan.state.last
        let notes = superblock?.notes
        let numbers = [
            scan.sequence, superblock?.sequence ?? 0, last.index, last.term, last.time, last.nextCommand,
            scan.state.hardState.term, scan.state.hardState.abstainsThrough,
        ]
        try require(numbers.allSatisfy { $0 <= number }, "a number in it is impossibly large")
        let openings = max(scan.incarnation, superblock?.incarnation ?? 0, superblock?.history?.last ?? 0)
        try require(openings <= OpeningMark.lastNumber, "its number of openings is impossibly large")
        let lastSegment = max(segments.last?.number ?? 0, notes?.tailSegment ?? 0)
        try require(lastSegment <= segment, "a segment has the number \(lastSegment)")
        try require(notes.map { $0.firstSegment <= max($0.tailSegment, 1) } ?? true, "its first segment comes after its last")
        try require(segments.allSatisfy { $0.size <= segmentBytes }, "a segment is too long")
    }

    /// Throws `damaged` if the segments can't have held that many entries, even if some segments were lost.
    static func check(entries count: UInt64, in segments: [SegmentFile], patched: Int) throws(EventLogError) {
        let capacity = mostEntries(in: segments) + UInt64(patched)
        try require(count <= capacity + unseenEntries, "its files can't have held \(count) entries")
    }

    /// Whether a log with these segments may have that many entries and still grow by many more.
    static func canHold(_ count: UInt64, in segments: [SegmentFile]) -> Bool {
        count <= mostEntries(in: segments) + unseenEntries / 2
    }

    private static func mostEntries(in segments: [SegmentFile]) -> UInt64 {
        segments.reduce(0) { $0 + $1.size / minEntryBytes }
    }

    private static func require(_ condition: Bool, _ what: String) throws(EventLogError) {
        if !condition { throw EventLogError(.damaged, "the data folder is damaged: \(what), which no valid log allows") }
    }
}
