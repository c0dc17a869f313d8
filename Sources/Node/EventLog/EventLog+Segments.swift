package import Consensus

extension EventLog {
    /// Whether fewer spare segments are ready than configured. With none, the next new segment has to be made while writes wait.
    package var needsSpare: Bool { spares.count < options.readySpares }

    /// The entry before the first one in the log.
    package var base: EntrySummary { state.base }

    package var lastIndex: LogIndex { state.last.index }

    /// The last entry; its block may be missing.
    package var last: EntrySummary { state.last }

    package var hardState: HardState { state.hardState }

    /// Finds spares that `SparePreparer` made. Throws `transient`, after which the log continues as before, and `disk`, after
    /// which it accepts no more writes.
    package func adoptSpares() throws(EventLogError) {
        try refuseIfPoisoned()
        do {
            try findSpares()
        } catch {
            if error.reason != .transient { poison = error.description }
            throw EventLogError(error)
        }
    }

    /// Removes the oldest segments that have no entry above `index`; their files become spares. Also removes patch files that
    /// have no entry above the new base.
    ///
    /// Keeps a segment if its last block is missing. Throws `disk`; then the log accepts no more writes.
    package func release(through index: LogIndex) throws(EventLogError) {
        try refuseIfPoisoned()
        while segments.files.count > 1 {
            let last = state.lastIndex(upToSegment: segments.files[0].number)
            // The new base needs a full summary, which is unknown if its block is missing.
            guard last <= index, let newBase = try? summary(of: last) else { break }
            try poisoning { () throws(DiskError) in try releaseFirstSegment(newBase) }
        }
        try poisoning { () throws(DiskError) in try patches.release(through: state.base.index, on: disk) }
        try endSegmentWithHoles(through: index)
    }

    /// Holes go only with their segment, which an idle cluster never fills. So it ends early, and the next release takes it.
    private func endSegmentWithHoles(through index: LogIndex) throws(EventLogError) {
        guard segments.files.count == 1, let missing, let first = missing.indexes.first, first <= index else { return }
        // A segment that ends with a hole is not released. On a full disk, the spares are the reserve.
        guard !missing.isMissing(lastIndex), !spares.isEmpty, headroom == .ample else { return }
        try poisoning { () throws(DiskError) in try endSegment() }
    }

    /// Continues in a new segment, although the last one is not full.
    func endSegment() throws(DiskError) {
        try roll(after: segments.last.number)
        try flush()
        try storeSuperblock()
    }

    /// The superblock records the release first: a segment that disappears without that counts as lost. The folder is synced
    /// after each segment: if two renames were partly lost, the remaining segments would not be consecutive.
    private func releaseFirstSegment(_ newBase: EntrySummary) throws(DiskError) {
        let segment = segments.releaseFirst()
        state.release(to: newBase)
        holes.release(to: newBase)
        try storeSuperblock()
        let spare = FileNames.spare(segment.number)
        if erasure == nil, spares.count < spareLimit, segment.size == options.segmentBytes, !spares.contains(spare) {
            try disk.rename(segment.name, to: spare)
            spares.append(SpareFile(name: spare, file: segment.file))
        } else {
            disk.close(segment.file)
            try disk.remove(segment.name)
        }
        try disk.syncFolder()
    }

    /// Opens spares that are not open yet.
    func findSpares() throws(DiskError) { try spares.find(on: disk, bytes: options.segmentBytes) }

    func makeSpare() throws(DiskError) {
        try spares.make((segments.files.last?.number ?? segments.firstNumber) + 1, on: disk, bytes: options.segmentBytes)
    }
}
