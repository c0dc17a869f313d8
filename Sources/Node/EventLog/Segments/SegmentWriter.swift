import Consensus

/// The segments of an open log, and the end of the last one, where the next batch goes.
struct SegmentWriter {
    /// In ascending order. Never empty while the log is open.
    private(set) var files: [SegmentFile]
    /// The number of the first segment that was not released.
    private(set) var firstNumber: UInt64
    /// The offset in the last segment at which the next batch starts.
    private(set) var tail: UInt64
    /// The offset of the last batch in its segment.
    private(set) var lastBatch: UInt64 = 0
    /// The number of the last frame, durable or not.
    private(set) var sequence: UInt64
    /// The number of the last durable frame.
    private(set) var durable: UInt64
    private let batch = BatchBuffer()

    /// `sequence`: the number of the last frame, which is durable.
    init(_ files: [SegmentFile], firstNumber: UInt64, tail: UInt64, sequence: UInt64) {
        self.files = files
        self.firstNumber = firstNumber
        self.tail = tail
        self.sequence = sequence
        durable = sequence
    }

    /// The segment that the next batch goes to.
    var last: SegmentFile { files[files.count - 1] }

    /// The offset of the next frame in the last segment.
    var end: UInt64 { tail + UInt64(batch.count) }

    /// Adds a frame to the batch. `fill` writes its payload.
    mutating func add(
        _ kind: FrameKind, payloadBytes: Int, incarnation: UInt32, commit: LogIndex, fill: (UnsafeMutableRawBufferPointer) -> Void
    ) {
        sequence += 1
        let prefix = FramePrefix(
            kind: kind, payloadLength: UInt32(payloadBytes), incarnation: incarnation, sequence: sequence,
            durable: durable, commit: commit)
        batch.add(prefix, fill: fill)
    }

    /// Writes the batch and returns when it is durable.
    mutating func flush(to disk: any Disk, _ counters: inout LogCounters) throws(DiskError) {
        guard batch.count > 0 else { return }
        batch.pad()
        invariant(end <= last.capacity, "a batch that runs over the end of \(last.name)")
        counters.writes += 1
        counters.diskBytes += UInt64(batch.count)
        try disk.writePages(last.file, at: tail, batch.bytes)
        counters.syncs += 1
        try disk.sync(last.file)
        lastBatch = tail
        tail = end
        durable = sequence
        batch.removeAll()
    }

    /// The next batch goes to the beginning of this segment.
    mutating func start(_ segment: SegmentFile) {
        files.append(segment)
        tail = 0
    }

    /// The first bytes of a block that is still in the batch; nil if it was written, or lies in another file.
    func unwritten(_ location: BlockLocation, count: Int) -> UnsafeRawBufferPointer? {
        guard !location.isPatch, UInt64(location.segment) == last.number, UInt64(location.offset) >= tail else { return nil }
        let start = Int(UInt64(location.offset) - tail)
        return batch.bytes.part(start..<start + count)
    }

    mutating func releaseFirst() -> SegmentFile {
        defer { firstNumber = files[0].number }
        return files.removeFirst()
    }

    mutating func close(on disk: any Disk) {
        for segment in files { disk.close(segment.file) }
        files.removeAll()
    }
}
