package import Consensus

extension EventLog {
    /// Reads the entries from `index` through `last`: at least one, and as many as fit in `maxBytes` of blocks.
    ///
    /// Returns no entry if the log ends before `index`, and stops before a missing block. Verifies every block. Throws `notInLog`
    /// if the entry was released, `missing` if the first block is missing, and `damaged` if a block is corrupt.
    package func read(from index: LogIndex, through last: LogIndex, maxBytes: Int) throws(EventLogError) -> [Entry] {
        guard index > state.base.index else {
            throw EventLogError(.notInLog, "entry \(index) was compacted; the log starts at \(state.base.index + 1)")
        }
        guard missing?.isMissing(index) != true || reclaim(index) else {
            throw EventLogError(.missing, "entry \(index) is missing: its block can't be read")
        }
        let reader = EntryReader(disk: disk, files: files, cluster: cluster)
        return try reader.read(state, from: index, through: last, maxBytes: maxBytes)
    }

    var files: LogFiles { LogFiles(segments: segments.files, patches: patches.files) }
}

/// The files that hold blocks.
struct LogFiles {
    let segments: [SegmentFile]
    let patches: [PatchFile]

    func source(of location: BlockLocation) throws(DiskError) -> (file: FileID, name: String) {
        let number = UInt64(location.segment)
        if location.isPatch {
            guard let patch = patches.first(where: { $0.number == number }) else {
                throw DiskError(.notFound, "\(FileNames.patch(number)) is not open")
            }
            return (patch.file, patch.name)
        }
        // Segment numbers are consecutive unless segments were lost.
        let ordinal = Int(number) - Int(segments.first?.number ?? 0)
        if segments.indices.contains(ordinal), segments[ordinal].number == number {
            return (segments[ordinal].file, segments[ordinal].name)
        }
        guard let segment = segments.first(where: { $0.number == number }) else {
            throw DiskError(.notFound, "\(FileNames.segment(number)) is not open")
        }
        return (segment.file, segment.name)
    }
}
