package import Consensus

extension EventLog {
    /// The remains of a block that this log can't read as a whole, from its header on. Nil if none are found, or if the block is
    /// not missing here.
    ///
    /// The bytes are unverified: they are meant to be combined with other nodes' copies. If the header is corrupt too, the
    /// block's location is unknown. Then up to `searchBytes` bytes between its readable neighbours are searched, first for a
    /// similar header, then for a frame prefix that announces a block.
    package func corruptCopy(of block: MissingBlock, maxBytes: Int, searchBytes: Int) -> BlockCopy? {
        guard let slot = state.slot(of: block.index), slot.digest == block.digest, slot.location == nil else { return nil }
        if let location = holes.location(of: block), let source = try? files.source(of: location) {
            return CorruptReading(source.file, on: disk, at: UInt64(location.offset), count: min(Int(location.length), maxBytes))
                .copy
        }
        let gap = LogGap(around: block.index, in: self, searchBytes: searchBytes)
        var best: CorruptHeader?
        for (segment, range) in gap.parts {
            let count = Int(range.upperBound - range.lowerBound)
            let reading = CorruptReading(segment.file, on: disk, at: range.lowerBound, count: count)
            guard let found = CorruptHeader.find(block, cluster: cluster, in: reading.copy, maxBytes: maxBytes) else { continue }
            if found.likeness > best?.likeness ?? 0 { best = found }
        }
        if let best { return best.copy }
        guard let (segment, ordinal) = gap.frame(ofBlock: block.index, in: self) else { return nil }
        let count = min(Int(ordinal.upperBound - ordinal.lowerBound), maxBytes)
        return CorruptReading(segment.file, on: disk, at: ordinal.lowerBound, count: count).copy
    }

    /// Whether the location of this corrupt block is known.
    fileprivate func isLocationKnown(of index: LogIndex) -> Bool {
        guard let digest = state.slot(of: index)?.digest else { return false }
        return holes.location(of: MissingBlock(index: index, digest: digest)) != nil
    }
}

/// The segment ranges between the nearest readable blocks before and after an index.
private struct LogGap {
    var parts: [(segment: SegmentFile, range: Range<UInt64>)] = []
    private var before: (index: LogIndex, location: BlockLocation?)
    private var after: (index: LogIndex, location: BlockLocation?)

    /// `searchBytes`: the maximum total size of the ranges.
    init(around index: LogIndex, in log: EventLog, searchBytes: Int) {
        func neighbour(_ indexes: StrideTo<Int>) -> (index: LogIndex, location: BlockLocation?)? {
            for index in indexes {
                guard let location = log.state.location(of: LogIndex(index)), !location.isPatch else { continue }
                return (LogIndex(index), location)
            }
            return nil
        }
        let base = log.state.base.index
        let last = log.state.last.index
        before = neighbour(stride(from: Int(index) - 1, to: Int(base), by: -1)) ?? (base, nil)
        after = neighbour(stride(from: Int(index) + 1, to: Int(last) + 1, by: 1)) ?? (last + 1, nil)
        var left = UInt64(max(0, searchBytes))
        for segment in log.segments.files where left > 0 {
            var start = UInt64(0)
            var end = segment.number == log.segments.last.number ? log.segments.tail : segment.size
            if let before = before.location {
                guard segment.number >= UInt64(before.segment) else { continue }
                if segment.number == UInt64(before.segment) { start = UInt64(before.offset) + UInt64(before.length) }
            }
            if let after = after.location {
                guard segment.number <= UInt64(after.segment) else { continue }
                if segment.number == UInt64(after.segment) { end = UInt64(after.offset) }
            }
            guard start < end else { continue }
            end = min(end, start + left)
            left -= end - start
            parts.append((segment, start..<end))
        }
    }

    /// The block's location according to the remaining frame prefixes, for a block whose header is lost.
    ///
    /// A corrupt frame's prefix may still contain the length of its block. Which block it is follows only from the order, so the
    /// number of such frames must equal the number of blocks with an unknown location.
    func frame(ofBlock index: LogIndex, in log: EventLog) -> (SegmentFile, Range<UInt64>)? {
        let unknown = (before.index + 1..<after.index).filter { !log.isLocationKnown(of: $0) }
        guard let turn = unknown.firstIndex(of: index) else { return nil }
        let ordinals = corruptFrames(in: log)
        return ordinals.count == unknown.count ? ordinals[turn] : nil
    }

    /// The locations of blocks in corrupt frames, in order, except those that are already known.
    private func corruptFrames(in log: EventLog) -> [(SegmentFile, Range<UInt64>)] {
        var sequence = before.location.flatMap { frameNumber(of: $0, in: log) } ?? 0
        let end = after.location.flatMap { frameNumber(of: $0, in: log) } ?? .max
        let known = Set(log.holes.locations.filter { !$0.isPatch }.map { UInt64($0.segment) << 32 | UInt64($0.offset) })
        var ordinals: [(SegmentFile, Range<UInt64>)] = []
        for (segment, range) in parts {
            let reader = SegmentReader(segment, on: log.disk)
            var offset = range.lowerBound
            while offset < range.upperBound {
                let page = roundUp(offset, to: pageBytes)
                // The next frame starts directly after the last one, or on the next page if it begins a batch.
                let starts = [offset, page].lazy.compactMap { start in reader.prefix(at: start).map { (start, $0) } }
                guard let (start, prefix) = starts.first(where: { sequence < $0.1.sequence && $0.1.sequence < end }),
                    start + prefix.byteCount <= range.upperBound
                else {
                    offset = page + pageBytes
                    continue
                }
                sequence = prefix.sequence
                offset = start + prefix.byteCount
                let ordinal = start + UInt64(FramePrefix.byteCount)..<offset
                let isKnown = known.contains(segment.number << 32 | ordinal.lowerBound)
                if prefix.kind == .block, !isKnown, reader.frame(at: start) == nil { ordinals.append((segment, ordinal)) }
            }
        }
        return ordinals
    }

    private func frameNumber(of location: BlockLocation, in log: EventLog) -> UInt64? {
        guard let segment = log.segments.files.first(where: { $0.number == UInt64(location.segment) }),
            UInt64(location.offset) >= UInt64(FramePrefix.byteCount)
        else { return nil }
        return SegmentReader(segment, on: log.disk).frame(at: UInt64(location.offset) - UInt64(FramePrefix.byteCount))?.sequence
    }
}

/// Reads as much of a range as possible: page by page if it can't be read at once.
private struct CorruptReading {
    var copy = BlockCopy(bytes: [])

    init(_ file: FileID, on disk: any Disk, at offset: UInt64, count: Int) {
        if let bytes = try? disk.read(file, at: offset, count: count) {
            copy.bytes = bytes
            return
        }
        while copy.bytes.count < count {
            let ordinal = offset + UInt64(copy.bytes.count)
            let piece = min(count - copy.bytes.count, Int(pageBytes - ordinal % pageBytes))
            if let page = try? disk.read(file, at: ordinal, count: piece) {
                copy.bytes += page
                if page.count < piece { return }
            } else {
                let start = copy.bytes.count
                copy.bytes += [UInt8](repeating: 0, count: piece)
                if let last = copy.unreadable.last, last.upperBound == start {
                    copy.unreadable[copy.unreadable.count - 1] = last.lowerBound..<start + piece
                } else {
                    copy.unreadable.append(start..<start + piece)
                }
            }
        }
    }
}

/// A location that probably contains a corrupt header, found by comparison with its known bytes.
private struct CorruptHeader {
    /// The number of known header bytes that match.
    var likeness: Int
    /// The bytes from the header on.
    var copy: BlockCopy

    /// The number of matches that identifies the header. Headers of other blocks have fewer: their digests and at least one byte
    /// of the index differ.
    private static let enough = 30

    static func find(_ block: MissingBlock, cluster: UInt64, in region: BlockCopy, maxBytes: Int) -> CorruptHeader? {
        let known = BlockHeader.knownBytes(of: block, cluster: cluster).sorted { $0.key < $1.key }
        var template = [UInt8](repeating: 0, count: BlockHeader.byteCount)
        for (ordinal, byte) in known { template[ordinal] = byte }
        let found = region.bytes.withUnsafeBytes { region in
            template.withUnsafeBytes { best(in: region, like: $0, known) }
        }
        guard let (start, likeness) = found, likeness >= enough else { return nil }
        let end = region.bytes.withUnsafeBytes { start + min(length(of: $0, at: start), $0.count - start, maxBytes) }
        let unreadable = region.unreadable.map { $0.clamped(to: start..<end) }.filter { !$0.isEmpty }
        return CorruptHeader(
            likeness: likeness,
            copy: BlockCopy(
                bytes: Array(region.bytes[start..<end]),
                unreadable: unreadable.map { $0.lowerBound - start..<$0.upperBound - start }))
    }

    /// Compares all known bytes only where the magic number, the cluster or a part of the digest matches.
    private static func best(
        in region: UnsafeRawBufferPointer, like template: UnsafeRawBufferPointer, _ known: [(key: Int, value: UInt8)]
    ) -> (start: Int, likeness: Int)? {
        var best: (start: Int, likeness: Int)?
        let words = [0, 8, 96, 100, 104, 108].map { (ordinal: $0, word: template.integer(at: $0, as: UInt32.self)) }
        guard region.count >= template.count else { return nil }
        for start in 0...region.count - template.count {
            guard words.contains(where: { region.integer(at: start + $0.ordinal, as: UInt32.self) == $0.word }) else { continue }
            let likeness = known.count { region[start + $0.key] == $0.value }
            if likeness > best?.likeness ?? 0 { best = (start, likeness) }
        }
        return best
    }

    /// The length of the block if its header and its frame's prefix agree on it; otherwise unlimited.
    private static func length(of region: UnsafeRawBufferPointer, at start: Int) -> Int {
        guard start >= FramePrefix.byteCount else { return .max }
        let frame: UInt32 = region.integer(at: start - FramePrefix.byteCount + 8)
        let stored: UInt32 = region.integer(at: start + 56)
        return UInt64(frame) == UInt64(stored) + UInt64(BlockHeader.byteCount) ? Int(frame) : .max
    }
}
