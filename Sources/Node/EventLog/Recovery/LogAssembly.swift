import Consensus

/// Derives the state of the log from the frames that were read: where the log ends, which entries it has and which are missing.
///
/// Frames that a later frame or the superblock knows to be durable were acknowledged. If they can't be read they are corrupt, and
/// their entries stay in the log as missing. Frames not known to be durable were never acknowledged: they and everything after
/// them are a torn tail and are discarded.
struct LogAssembly {
    let segments: [SegmentFile]
    let superblock: SuperblockFile
    let patches: [ScannedBlock]
    var catalog: FrameCatalog
    var scan = LogScan()
    /// The gap at the end of the log, if the last acknowledged frames can't be read.
    var endGap: FrameGap?

    /// `patches`: blocks that were fetched from peers.
    static func assemble(
        _ catalog: FrameCatalog, patches: [ScannedBlock], segments: [SegmentFile], superblock: SuperblockFile, on disk: any Disk
    ) throws(EventLogError) -> LogScan {
        var assembly = LogAssembly(segments: segments, superblock: superblock, patches: patches, catalog: catalog)
        assembly.cutTornTail()
        try assembly.judgeFailure()
        try assembly.judgeEnd(on: disk)
        try assembly.findEntries()
        assembly.findHardState()
        assembly.finish()
        return assembly.scan
    }

    private init(segments: [SegmentFile], superblock: SuperblockFile, patches: [ScannedBlock], catalog: FrameCatalog) {
        self.segments = segments
        self.superblock = superblock
        self.patches = patches
        self.catalog = catalog
    }

    /// All runs of acknowledged frames that can't be read.
    var gaps: [FrameGap] { catalog.gaps + (endGap.map { [$0] } ?? []) }

    var notes: SuperblockNotes? { superblock.newest?.notes }

    // MARK: Torn or corrupt

    private mutating func cutTornTail() {
        let all = catalog.mark
        var mark = all
        if let first = catalog.tornGap {
            let gap = catalog.gaps[first]
            mark = gap.before
            noteTorn(after: mark, frames: all.frames - mark.frames + (isCounted(gap) ? 0 : 1), seen: gap.seen)
            catalog.gaps.removeSubrange(first...)
        } else if let trace = catalog.trace, trace.sequence == mark.sequence, catalog.covered <= mark.sequence {
            noteTorn(after: mark, frames: 1, seen: trace.seen)
        }
        if catalog.covered > mark.sequence {
            endGap = FrameGap(before: mark, through: catalog.covered)
            if let block = catalog.salvaged, block.sequence == mark.sequence + 1 { catalog.blocks.append(block) }
            scan.torn = nil
        }
        catalog.cut(after: max(mark.sequence, catalog.covered))
        scan.sequence = max(mark.sequence, catalog.covered)
        // Includes frames that are cut off: without a superblock, only they tell how often the folder was opened.
        scan.incarnation = max(mark.incarnation, catalog.highestIncarnation)
        scan.frames = mark.frames
        scan.tailSegment = mark.segmentIndex
        scan.end = mark.end
        scan.state.commit = mark.commit
    }

    /// Whether the gap is a block with a torn body. Such a block was already counted as a frame.
    private func isCounted(_ gap: FrameGap) -> Bool {
        catalog.blocks.contains { $0.sequence == gap.through && !$0.isWhole && gap.kind == .block }
            && gap.through == gap.before.sequence + 1
    }

    private mutating func noteTorn(after mark: FrameMark, frames: Int, seen: Range<UInt64>?) {
        guard !segments.isEmpty else { return }
        let cut = seen?.lowerBound ?? roundUp(mark.end, to: pageBytes)
        let lastSeen = max(seen?.upperBound ?? 0, catalog.ends[mark.segmentIndex])
        let end = min(lastSeen, segments[mark.segmentIndex].size)
        scan.torn = TornTail(
            file: segments[mark.segmentIndex].name, offset: cut, frames: frames, bytes: end > cut ? end - cut : 0)
    }

    /// An unreadable page counts as corrupt only if later frames are known. At the end of the log it may hold anything, and the
    /// disk may be able to read it later, so opening fails rather than treating it as lost.
    private func judgeFailure() throws(EventLogError) {
        guard let failure = catalog.failure, failure.segmentIndex >= scan.tailSegment else { return }
        throw EventLogError(failure.error)
    }

    /// Finds out whether frames after the last readable one were acknowledged, and whether it is known what they were.
    private mutating func judgeEnd(on disk: any Disk) throws(EventLogError) {
        scan.isEndLost = notes?.isEndLost ?? false
        scan.isEndCorrupt = endGap != nil
        guard let notes else {
            if endGap != nil { scan.isEndLost = true }
            return
        }
        let tail = segments.first { $0.number == notes.tailSegment }
        if endGap != nil {
            var isTrusted = superblock.isCertain
            if isTrusted { isTrusted = try isEndTrusted(notes, tail, on: disk) }
            scan.isEndLost = scan.isEndLost || !isTrusted
        }
        // If the file was truncated, it is unknown what was after the cut, unless the frames end before it.
        if let tail, tail.size < notes.tailBytes, segments[scan.tailSegment].number <= tail.number,
            segments[scan.tailSegment].number < tail.number || scan.tailOffset >= tail.size
        {
            scan.isEndCorrupt = true
            scan.isEndLost = true
        }
    }

    /// Whether the log ends with the corrupt frames, so that the superblock knows its last entry. That is so if the superblock
    /// was written after them, the last page of its log is not empty, and no newer frame starts after that page.
    ///
    /// If whole pages are gone, frames that were written after the superblock may be gone as well.
    private func isEndTrusted(_ notes: SuperblockNotes, _ tail: SegmentFile?, on disk: any Disk) throws(EventLogError) -> Bool {
        guard let tail, let newest = superblock.newest, newest.durable == catalog.covered else { return false }
        guard notes.tailOffset >= pageBytes, tail.size >= notes.tailOffset else { return false }
        let reader = SegmentReader(tail, on: disk)
        let isLeft = reader.bytes(at: notes.tailOffset - pageBytes, count: pageBytes) { page in page.contains { $0 != 0 } }
        let next = reader.prefix(at: notes.tailOffset)
        if let failure = reader.failure { throw EventLogError(failure) }
        guard isLeft == true else { return false }
        guard let next, next.sequence > newest.durable else { return true }
        // Remains of earlier openings don't matter. Anything else was written by the latest opening, after the superblock.
        return next.incarnation < newest.incarnation && !FolderOpenings(newest).admit(next)
    }
}
