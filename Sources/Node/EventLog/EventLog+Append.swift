package import Consensus

extension EventLog {
    /// Performs the writes in order and returns when all are durable. Takes one disk write and one sync per segment that they
    /// touch.
    ///
    /// A new hard state, a reset and the start of a segment are also recorded in the superblock, with a write and a sync of their
    /// own, so that one corrupt frame can't lose a vote. Throws `tooLarge`, `noSpace`, `transient` and `missing` (a truncation to
    /// an entry whose block is missing) before anything is written. After any other error the log accepts no more writes.
    ///
    /// Precondition: the writes continue the log.
    package func append(_ writes: [LogWrite]) throws(EventLogError) {
        try refuseIfPoisoned()
        let frames = try frameSizes(of: writes)
        try refuseTruncationIntoHole(writes)
        try reserveSegments(for: frames)
        for write in writes { try raise(for: write.entries) }
        let hardState = state.hardState
        let segment = segments.last.number
        try poisoning { () throws(DiskError) in
            for write in writes { try add(write) }
            try flush()
            let isReset = writes.contains { $0.reset != nil }
            if isReset || state.hardState != hardState || segments.last.number != segment { try storeSuperblock() }
        }
    }

    /// See `Disk.probe`. A failure does not affect the log.
    package func probeDisk() throws(DiskError) { try disk.probe() }

    /// Whether the write only adds up to 64 KiB of entries to the current segment.
    package func takesOneSmallSync(_ write: LogWrite) -> Bool {
        guard write.hardState == nil, write.truncateFrom == nil, write.reset == nil else { return false }
        let bytes = write.entries.reduce(0) { $0 + FramePrefix.byteCount + $1.block.count }
        return bytes <= 64 << 10 && segments.tail + UInt64(bytes) <= segments.last.capacity
    }

    /// The frame of a truncation contains the summary of the new last entry, which is unknown if that entry's block is missing.
    private func refuseTruncationIntoHole(_ writes: [LogWrite]) throws(EventLogError) {
        guard let missing else { return }
        for case let first? in writes.map(\.truncateFrom) where first <= state.last.index && first > state.base.index + 1 {
            guard missing.isMissing(first - 1), missing.summary(at: first - 1) == nil else { continue }
            throw EventLogError(.missing, "the log can't end with entry \(first - 1), whose block is missing")
        }
    }

    /// The size of each frame that the writes need, in bytes and in order. Includes truncations that will have no effect.
    private func frameSizes(of writes: [LogWrite]) throws(EventLogError) -> [UInt64] {
        let overhead = UInt64(FramePrefix.byteCount)
        let largest = options.segmentBytes - 2 * overhead - UInt64(SegmentStart.byteCount)
        var sizes: [UInt64] = []
        for write in writes {
            if write.hardState != nil { sizes.append(overhead + UInt64(HardState.encodedBytes)) }
            if write.truncateFrom != nil { sizes.append(overhead + UInt64(EntrySummary.encodedBytes)) }
            if write.reset != nil { sizes.append(overhead + UInt64(EntrySummary.encodedBytes)) }
            for entry in write.entries {
                let count = UInt64(entry.block.count)
                guard count <= largest else {
                    throw EventLogError(.tooLarge, "entry \(entry.index) has \(count) bytes; a segment takes at most \(largest)")
                }
                sizes.append(overhead + count)
            }
        }
        return sizes
    }

    /// Adds each frame before it changes the state: if the frame starts a new segment, that segment's first frame records the
    /// state before it.
    private func add(_ write: LogWrite) throws(DiskError) {
        let commit = max(state.commit, write.commit)
        if let hardState = write.hardState {
            // After a truncation or reset, the commit index applies only to the resulting log, so this frame keeps the old one.
            let known = write.truncateFrom == nil && write.reset == nil ? commit : state.commit
            try add(.hardState, payloadBytes: HardState.encodedBytes, commit: known) { hardState.write(to: $0, at: 0) }
            state.hardState = hardState
        }
        if let first = write.truncateFrom, first <= state.last.index {
            invariant(
                first > state.base.index, "truncation from \(first), but entries up to \(state.base.index) were released")
            let newLast = try summary(of: first - 1)
            try add(.truncate, payloadBytes: EntrySummary.encodedBytes, commit: commit) { newLast.write(to: $0, at: 0) }
            state.truncate(to: newLast)
            holes.truncate(to: newLast.index)
        }
        if let base = write.reset {
            try add(.reset, payloadBytes: EntrySummary.encodedBytes, commit: commit) { base.write(to: $0, at: 0) }
            state.reset(to: base)
            holes.reset()
        }
        for entry in write.entries { try add(entry, commit: commit) }
        state.commit = commit
    }

    private func add(_ entry: Entry, commit: LogIndex) throws(DiskError) {
        let last = state.last
        invariant(
            entry.index == last.index + 1 && entry.parent == last.digest && entry.term >= last.term,
            "entry \(entry.index) of term \(entry.term) does not follow entry \(last.index) of term \(last.term)")
        try add(.block, payloadBytes: entry.block.count, commit: commit) { $0.copyBytes(from: entry.block) }
        let location = BlockLocation(
            segment: UInt32(segments.last.number), offset: UInt32(segments.end - UInt64(entry.block.count)),
            length: UInt32(entry.block.count))
        state.append(entry.summary, at: location)
        holes.missing?.append(entry.summary)
        counters.blocks += 1
        counters.rawBytes += UInt64(BlockCodec.rawByteCount(of: entry))
        counters.storedBytes += UInt64(entry.block.count)
    }

    /// Adds a frame to the batch. If the segment is full, flushes the batch and continues in a new segment.
    func add(
        _ kind: FrameKind, payloadBytes: Int, commit: LogIndex, fill: (UnsafeMutableRawBufferPointer) -> Void
    ) throws(DiskError) {
        let need = UInt64(FramePrefix.byteCount + payloadBytes)
        if kind != .segmentStart, segments.end + need > segments.last.capacity {
            try flush()
            try roll(after: segments.last.number)
        }
        segments.add(
            kind, payloadBytes: payloadBytes, incarnation: record.superblock.incarnation, commit: commit, fill: fill)
        counters.frames += 1
    }

    /// Writes the batch and returns when it is durable.
    func flush() throws(DiskError) { try segments.flush(to: disk, &counters) }

    /// Starts a new segment. Its file has its final name durably before anything is written to it.
    func roll(after last: UInt64) throws(DiskError) {
        if spares.isEmpty { try findSpares() }
        if spares.isEmpty { try makeSpare() }
        let number = last + 1
        let spare = spares.removeFirst()
        try disk.rename(spare.name, to: FileNames.segment(number))
        try disk.syncFolder()
        segments.start(SegmentFile(number: number, file: spare.file, size: options.segmentBytes))
        let start = SegmentStart(
            segment: number, cluster: cluster, node: node, hardState: state.hardState, last: state.last)
        try add(.segmentStart, payloadBytes: SegmentStart.byteCount, commit: state.commit) { start.write(to: $0) }
    }

    /// The summary of an entry in the log or of the base. The entry's header may still be in the unwritten batch.
    func summary(of index: LogIndex) throws(DiskError) -> EntrySummary {
        if index == state.base.index { return state.base }
        if index == state.last.index { return state.last }
        if let known = missing?.summary(at: index) { return known }
        guard let slot = state.slot(of: index) else { fatalError("entry \(index) is not in the log") }
        // The block became unreadable while the log was open. A repair may restore it.
        guard let location = slot.location else { throw DiskError(.notFound, "the block of entry \(index) is missing") }
        let source = try files.source(of: location)
        let parsed: Result<(BlockHeader, Digest), BlockError>
        if let header = segments.unwritten(location, count: BlockHeader.byteCount) {
            parsed = BlockHeader.parse(header, cluster: cluster)
        } else {
            let bytes = try disk.read(source.file, at: UInt64(location.offset), count: BlockHeader.byteCount)
            parsed = bytes.withUnsafeBytes { BlockHeader.parse($0, cluster: cluster) }
        }
        guard case .success((let header, let digest)) = parsed, header.index == index else {
            throw DiskError(.failed, "\(source.name): entry \(index) at offset \(location.offset) is damaged")
        }
        return header.summary(digest: digest)
    }
}
