import Consensus

/// The state of the log when a superblock was written. It contains a second copy of everything that a single corrupt
/// frame could destroy.
///
///     0   hard state     136  first segment     160  size of the last segment's file
///     24  last entry     144  last segment      168  opened
///     80  base           152  tail offset       176  flags: 1 the end is lost, 2 the hard state is lost,
///                                                    4 the node is a member, 8 the cluster is new
///     184 count of earlier openings, then for each 16 bytes: incarnation, zero (4), the last frame before its first
struct SuperblockNotes: Equatable {
    private static let openingsOffset = 184
    static let byteCount = openingsOffset + 8 + FolderOpening.maxCount * FolderOpening.encodedBytes

    var hardState: HardState
    /// The last entry of the log up to the frame `durable`.
    var last: EntrySummary
    /// The entry before the first one in the log.
    var base: EntrySummary
    /// The first segment that was not released. All segments from here through `tailSegment` must exist.
    var firstSegment: UInt64
    /// The segment with the frame `durable`, the offset for the next batch in it, and the size of its file.
    var tailSegment: UInt64
    var tailOffset: UInt64
    var tailBytes: UInt64
    /// The last frame before the first one of this incarnation.
    var opened: UInt64
    /// The earlier openings that are still remembered.
    var earlier: [FolderOpening]
    /// Acknowledged entries after the last one are lost, and it is unknown which.
    var isEndLost: Bool
    /// A newer hard state may have been acknowledged and lost.
    var isHardStateLost: Bool
    /// The node has joined the cluster with an empty log, so an empty log does not mean that anything was lost.
    var isMember: Bool
    /// All nodes have said that nothing has happened at any of them. This one takes part once each of them knows that.
    var isClusterNew: Bool

    func write(to bytes: UnsafeMutableRawBufferPointer, at offset: Int) {
        hardState.write(to: bytes, at: offset)
        last.write(to: bytes, at: offset + 24)
        base.write(to: bytes, at: offset + 80)
        bytes.put(firstSegment, at: offset + 136)
        bytes.put(tailSegment, at: offset + 144)
        bytes.put(tailOffset, at: offset + 152)
        bytes.put(tailBytes, at: offset + 160)
        bytes.put(opened, at: offset + 168)
        var flags: UInt64 = 0
        for (bit, isSet) in [isEndLost, isHardStateLost, isMember, isClusterNew].enumerated() where isSet { flags |= 1 << bit }
        bytes.put(flags, at: offset + 176)
        invariant(earlier.count <= FolderOpening.maxCount, "\(earlier.count) openings")
        bytes.put(UInt64(earlier.count), at: offset + Self.openingsOffset)
        for (slot, opening) in earlier.enumerated() {
            let start = offset + Self.openingsOffset + 8 + slot * FolderOpening.encodedBytes
            bytes.put(UInt64(opening.incarnation), at: start)
            bytes.put(opening.lastFrameBefore, at: start + 8)
        }
    }

    init?(_ bytes: UnsafeRawBufferPointer, at offset: Int) {
        guard let last = EntrySummary(bytes, at: offset + 24), let base = EntrySummary(bytes, at: offset + 80),
            let hardState = HardState(bytes, at: offset)
        else { return nil }
        let flags: UInt64 = bytes.integer(at: offset + 176)
        self.init(
            hardState: hardState, last: last, base: base, firstSegment: bytes.integer(at: offset + 136),
            tailSegment: bytes.integer(at: offset + 144), tailOffset: bytes.integer(at: offset + 152),
            tailBytes: bytes.integer(at: offset + 160), opened: bytes.integer(at: offset + 168), earlier: [],
            isEndLost: flags & 1 != 0, isHardStateLost: flags & 2 != 0,
            isMember: flags & 4 != 0, isClusterNew: flags & 8 != 0)
        let count: UInt64 = bytes.integer(at: offset + Self.openingsOffset)
        guard count <= UInt64(FolderOpening.maxCount) else { return nil }
        for slot in 0..<Int(count) {
            let start = offset + Self.openingsOffset + 8 + slot * FolderOpening.encodedBytes
            let opening = FolderOpening(incarnation: bytes.integer(at: start), lastFrameBefore: bytes.integer(at: start + 8))
            // Each opening must have a higher incarnation and a later first frame than the one before it.
            if let last = earlier.last, opening.incarnation <= last.incarnation || opening.lastFrameBefore <= last.lastFrameBefore
            {
                return nil
            }
            earlier.append(opening)
        }
        guard earlier.last.map({ $0.lastFrameBefore < opened }) ?? true else { return nil }
    }

    init(
        hardState: HardState, last: EntrySummary, base: EntrySummary, firstSegment: UInt64, tailSegment: UInt64,
        tailOffset: UInt64, tailBytes: UInt64, opened: UInt64, earlier: [FolderOpening] = [], isEndLost: Bool = false,
        isHardStateLost: Bool = false, isMember: Bool = false, isClusterNew: Bool = false
    ) {
        self.hardState = hardState
        self.last = last
        self.base = base
        self.firstSegment = firstSegment
        self.tailSegment = tailSegment
        self.tailOffset = tailOffset
        self.tailBytes = tailBytes
        self.opened = opened
        self.earlier = earlier
        self.isEndLost = isEndLost
        self.isHardStateLost = isHardStateLost
        self.isMember = isMember
        self.isClusterNew = isClusterNew
    }
}
