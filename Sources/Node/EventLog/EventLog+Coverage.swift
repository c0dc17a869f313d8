package import Consensus

extension EventLog {
    /// The ranges of the segments in which damage is recognised as corruption, because a later write records that their frames
    /// are durable. Damage elsewhere looks like a torn tail.
    ///
    /// Everything but the last batch; that too if the superblock records it (`markDurable`).
    package var covered: [(file: String, bytes: Range<UInt64>)] {
        segments.files.enumerated().map { slot, segment in
            guard slot == segments.files.count - 1 else { return (segment.name, 0..<segment.size) }
            let isRecorded = record.superblock.durable == segments.durable
            return (segment.name, 0..<(isRecorded ? segments.tail : segments.lastBatch))
        }
    }

    /// The location of the entry's block in a segment; nil if it is missing or in a patch file.
    package func locationOfBlock(_ index: LogIndex) -> (file: String, start: UInt64, count: Int)? {
        guard let location = state.location(of: index), let source = try? files.source(of: location), !location.isPatch else {
            return nil
        }
        return (source.name, UInt64(location.offset), Int(location.length))
    }

    /// The location of both copies of the superblock.
    package static var superblockBytes: (file: String, bytes: Range<UInt64>) {
        (FileNames.superblock, 0..<UInt64(Superblock.fileBytes))
    }
}
