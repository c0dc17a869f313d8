/// One opening of the folder, and where its frames begin.
struct FolderOpening: Equatable {
    static let encodedBytes = 16
    /// The number of openings that are remembered, limited by the size of the superblock. Of frames from before them, only the
    /// order of incarnations is known.
    static let maxCount = 96

    var incarnation: UInt32
    /// The number of the last frame before this opening's first one.
    var lastFrameBefore: UInt64
}

/// The latest openings of a folder, in order.
///
/// Each frame number belongs to one opening. So frames of a torn tail that was cut off are never mistaken for the frames that
/// replaced them under the same numbers, even if many of the new ones are corrupt.
struct FolderOpenings {
    private(set) var all: [FolderOpening]

    /// The openings in the superblock; none without a superblock.
    init(_ superblock: Superblock?) {
        all = []
        guard let superblock, let notes = superblock.notes else { return }
        all = notes.earlier + [FolderOpening(incarnation: superblock.incarnation, lastFrameBefore: notes.opened)]
    }

    /// The openings to remember when a new one starts after the frame `lastFrameBefore`. Those whose frames were all cut off are
    /// dropped.
    func earlier(than lastFrameBefore: UInt64) -> [FolderOpening] {
        Array(all.filter { $0.lastFrameBefore < lastFrameBefore }.suffix(FolderOpening.maxCount))
    }

    /// Whether the frame was written by the opening to which its number belongs.
    func admit(_ prefix: FramePrefix) -> Bool {
        // An older frame isn't judged by the first remembered opening: the next opening may drop that one, and must still reach
        // the same result.
        guard let offset = all.lastIndex(where: { $0.lastFrameBefore < prefix.sequence }) else { return true }
        // The incarnation must match exactly, also for the last opening: each opening is in both copies of the superblock before
        // it writes a frame, so no frame has an unknown one.
        return prefix.incarnation == all[offset].incarnation
    }
}
