import Consensus

/// Reads a segment from front to back through a buffer.
///
/// A page that the disk can't read is replaced by zeros, so that it is treated like corrupt data.
final class SegmentReader {
    /// A larger block is read on its own, and can then be kept without a copy.
    private static let windowBytes: UInt64 = 64 << 10

    let segment: SegmentFile
    private let disk: any Disk
    private(set) var window: [UInt8] = []
    private var windowStart: UInt64 = 0
    /// The error from the first page that could not be read.
    private(set) var failure: DiskError?

    init(_ segment: SegmentFile, on disk: any Disk) {
        self.segment = segment
        self.disk = disk
    }

    /// Loads the bytes and returns their range in `window`, valid until the next call. Nil if the file does not have them.
    func load(at offset: UInt64, count: UInt64) -> Range<Int>? {
        guard offset <= segment.size, count <= segment.size - offset else { return nil }
        if offset < windowStart || offset + count > windowStart + UInt64(window.count) {
            let wanted = min(max(count, Self.windowBytes), segment.size - offset)
            window = read(at: offset, count: Int(wanted))
            windowStart = offset
            guard UInt64(window.count) >= count else { return nil }
        }
        let start = Int(offset - windowStart)
        return start..<start + Int(count)
    }

    private func read(at offset: UInt64, count: Int) -> [UInt8] {
        if let bytes = try? disk.read(segment.file, at: offset, count: count) { return bytes }
        var bytes: [UInt8] = []
        while bytes.count < count {
            let slot = offset + UInt64(bytes.count)
            let piece = min(count - bytes.count, Int(pageBytes - slot % pageBytes))
            do throws(DiskError) {
                let page = try disk.read(segment.file, at: slot, count: piece)
                bytes += page
                if page.count < piece { return bytes }
            } catch {
                failure = failure ?? error
                bytes += [UInt8](repeating: 0, count: piece)
            }
        }
        return bytes
    }

    /// The frame prefix at `offset`, unverified.
    func prefix(at offset: UInt64) -> FramePrefix? {
        guard let range = load(at: offset, count: UInt64(FramePrefix.byteCount)) else { return nil }
        return window.withUnsafeBytes { FramePrefix($0.part(range)) }
    }

    /// The frame at `offset`, if its checksum is valid and it does not extend beyond the file. The body of a block is not
    /// verified.
    func frame(at offset: UInt64) -> FramePrefix? {
        guard let prefix = prefix(at: offset), prefix.byteCount <= segment.size - offset else { return nil }
        guard let range = load(at: offset, count: UInt64(prefix.coveredBytes)) else { return nil }
        return window.withUnsafeBytes { prefix.matches($0.part(range)) } ? prefix : nil
    }

    /// Calls `body` with the payload of the frame at `offset`; nil if the file is too short.
    func payload<Value>(
        of prefix: FramePrefix, at offset: UInt64, _ body: (UnsafeRawBufferPointer) -> Value
    ) -> Value? {
        bytes(at: offset + UInt64(FramePrefix.byteCount), count: UInt64(prefix.payloadLength), body)
    }

    /// Describes a frame at `offset` that a newer version wrote; nil if there is none.
    func newerFrame(at offset: UInt64) -> String? {
        guard let range = load(at: offset, count: UInt64(FramePrefix.byteCount)) else { return nil }
        let length: UInt32? = window.withUnsafeBytes {
            let prefix = $0.part(range)
            return prefix.integer(at: 0) == FramePrefix.magic ? prefix.integer(at: 8) : nil
        }
        guard let length else { return nil }
        let count = min(UInt64(FramePrefix.byteCount) + UInt64(length), segment.size - offset)
        return bytes(at: offset, count: count) { NewerFormat.inFrame($0) } ?? nil
    }

    func bytes<Value>(at offset: UInt64, count: UInt64, _ body: (UnsafeRawBufferPointer) -> Value) -> Value? {
        guard let range = load(at: offset, count: count) else { return nil }
        return window.withUnsafeBytes { body($0.part(range)) }
    }
}

extension SegmentReader {
    /// The block at `offset`, if its header is valid and it does not extend beyond the file. `sequence`: the number of its frame.
    func block(
        at offset: UInt64, cluster: UInt64, sequence: UInt64, isPatch: Bool = false, keeping kept: VerifiedBlocks? = nil
    ) -> ScannedBlock? {
        guard offset <= LogBounds.segmentBytes else { return nil }
        let parsed = bytes(at: offset, count: UInt64(BlockHeader.byteCount)) {
            try? BlockHeader.parse($0, cluster: cluster).get()
        }
        guard let (header, digest) = parsed ?? nil else { return nil }
        let length = UInt64(BlockHeader.byteCount) + UInt64(header.storedLength)
        let whole = bytes(at: offset, count: length) {
            Hashing.digest($0.part(BlockHeader.byteCount..<$0.count)) == header.bodyDigest
        }
        guard let whole else { return nil }
        let summary = header.summary(digest: digest)
        if whole {
            kept?.add(summary) {
                load(at: offset, count: length).map {
                    BlockCodec.entry(header, digest: digest, block: $0 == window.indices ? window : Array(window[$0]))
                }
            }
        }
        let location = BlockLocation(
            segment: UInt32(segment.number), offset: UInt32(offset), length: UInt32(length), isPatch: isPatch)
        return ScannedBlock(
            sequence: sequence, summary: summary, parent: header.parent, location: location,
            rawLength: header.rawLength, isWhole: whole)
    }
}
