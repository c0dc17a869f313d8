import Consensus

/// Everything readable in the segments, in the order in which it was written, and the gaps in between.
struct FrameCatalog {
    var blocks: [ScannedBlock] = []
    /// The new last entry of each truncation.
    var truncations: [(sequence: UInt64, last: EntrySummary)] = []
    /// The new base of each reset.
    var resets: [(sequence: UInt64, base: EntrySummary)] = []
    var starts: [(sequence: UInt64, start: SegmentStart)] = []
    var hardStates: [(sequence: UInt64, hardState: HardState)] = []
    var gaps: [FrameGap] = []
    /// The last frame that was accepted.
    var mark = FrameMark()
    /// Where the last accepted frame of each segment ends, in the order of the segments.
    var ends: [UInt64] = []
    /// The last frame that is known to be durable, from any readable frame or the superblock.
    var covered: UInt64 = 0
    /// The highest incarnation of any readable frame, including frames that were cut off.
    var highestIncarnation: UInt32 = 0
    /// Data in a format that this version does not know: a description, and the index of its segment in the list.
    var newer: (what: String, segmentIndex: Int)?
    /// The remains of an unreadable frame at the end of a segment: the number of the frame before it, and the range that it seems
    /// to occupy.
    var trace: (sequence: UInt64, seen: Range<UInt64>)?
    /// A whole block whose frame prefix is corrupt, found where the next frame should be.
    var salvaged: ScannedBlock?
    /// The error from an unreadable page, and the index of its segment; the last one, if several segments have such pages.
    var failure: (error: DiskError, segmentIndex: Int)?

    /// The index of the first gap whose last frame is not known to be durable. Everything after it was never acknowledged.
    var tornGap: Int? { gaps.firstIndex { $0.through > covered } }

    /// The last acknowledged frame, if it can't be read but later, unacknowledged frames can.
    var corruptEnd: UInt64? {
        guard let torn = tornGap, covered > gaps[torn].before.sequence else { return nil }
        return covered
    }

    /// Drops all frames after `sequence`.
    mutating func cut(after sequence: UInt64) {
        while let last = blocks.last, last.sequence > sequence { blocks.removeLast() }
        while let last = truncations.last, last.sequence > sequence { truncations.removeLast() }
        while let last = resets.last, last.sequence > sequence { resets.removeLast() }
        while let last = starts.last, last.sequence > sequence { starts.removeLast() }
        while let last = hardStates.last, last.sequence > sequence { hardStates.removeLast() }
    }
}

/// A block found while scanning.
struct ScannedBlock {
    /// The number of its frame.
    var sequence: UInt64
    var summary: EntrySummary
    var parent: Digest
    var location: BlockLocation
    /// The length of the payload before compression, in bytes.
    var rawLength: UInt32
    /// The body matches the digest in the header. If false, only the header is valid.
    var isWhole: Bool
}

/// The position that the scan has reached.
struct FrameMark: Equatable {
    /// The number of the last accepted frame; 0 before the first.
    var sequence: UInt64 = 0
    var incarnation: UInt32 = 0
    var commit: LogIndex = 0
    /// The index in the list of the segment with the last accepted frame, and the offset at which that frame ends.
    var segmentIndex = 0
    var end: UInt64 = 0
    /// The number of frames accepted so far.
    var frames = 0
}

/// A run of frames that can't be read, between two readable frames or at the end of the log.
struct FrameGap {
    /// The last readable frame before the gap.
    var before: FrameMark
    /// The number of the last unreadable frame.
    var through: UInt64
    /// The type of the unreadable frame, if it is certain.
    var kind: FrameKind?
    /// The range that the unreadable frame seems to occupy, in the segment of `before`; nil if its prefix can't be read.
    var seen: Range<UInt64>?
}
