import Consensus

/// Reads every readable frame in the order of writing, and records the gaps.
///
/// The next frame has a valid checksum, a sequence that is one more than the last frame's, and an incarnation that is not lower.
/// It starts directly after the last frame, or on the next page if it begins a batch. If neither offset has such a frame, the
/// scan continues at the next newer one: see `LogScanner+Resync`. Stale frames in a recycled segment have lower sequences. Frames
/// of a torn tail that was cut off have other incarnations (`FolderOpenings`).
struct LogScanner {
    let segments: [SegmentFile]
    let cluster: UInt64
    let node: UInt64
    private let openings: FolderOpenings
    var catalog = FrameCatalog()
    /// The first frames of the segments after the current one. A frame with a higher sequence than one of them, but no higher
    /// incarnation, was cut off before that segment was started.
    private var limits: [FramePrefix] = []
    /// The last frame that counts; later ones are ignored.
    private let end: UInt64

    private init(_ segments: [SegmentFile], cluster: UInt64, node: UInt64, superblock: Superblock?, end: UInt64?) {
        self.segments = segments
        self.cluster = cluster
        self.node = node
        openings = FolderOpenings(superblock)
        self.end = end ?? .max
        catalog.covered = max(superblock?.durable ?? 0, end ?? 0)
        // If the first segments were released, the sequence starts with the first remaining segment.
        isFirst = true
        firstSegment = superblock.map { $0.notes?.firstSegment ?? 1 }
    }

    private var isFirst: Bool
    private var kept: VerifiedBlocks?
    /// Nil if there is no superblock.
    private let firstSegment: UInt64?

    /// `segments`: all that were not released. `end`: the last frame that counts; later ones are ignored.
    static func scan(
        _ segments: [SegmentFile], on disk: any Disk, cluster: UInt64, node: UInt64, superblock: Superblock?,
        through end: UInt64? = nil, keeping kept: VerifiedBlocks? = nil
    ) -> FrameCatalog {
        var scanner = LogScanner(segments, cluster: cluster, node: node, superblock: superblock, end: end)
        scanner.kept = kept
        scanner.limits = segments.compactMap { scanner.start(SegmentReader($0, on: disk))?.0 }
        for (segmentIndex, segment) in segments.enumerated() {
            let reader = SegmentReader(segment, on: disk)
            let keptBefore = kept?.byteCount ?? 0
            if let (prefix, _) = scanner.start(reader) { scanner.limits.removeAll { $0 == prefix } }
            scanner.catalog.ends.append(0)
            if scanner.noteNewer(reader, at: [0], segmentIndex: segmentIndex) { break }
            if let offset = scanner.takeStart(reader, at: segmentIndex) {
                scanner.takeFrames(reader, from: offset, at: segmentIndex)
            } else {
                scanner.passOver(reader)
            }
            if let failure = reader.failure { scanner.catalog.failure = (failure, segmentIndex) }
            // Its pages in the cache would only be a second copy.
            if (kept?.byteCount ?? 0) - keptBefore > segment.size / 2 { disk.dropCache(of: segment.file) }
        }
        let catalog = scanner.catalog
        // Frames after a corrupt end are cut off, so the next opening won't see them. Scan again without them: then this opening
        // skips nothing because of them, and both reach the same result. Not after a read error, since the page may become
        // readable again.
        guard end == nil, catalog.failure == nil, let corruptEnd = catalog.corruptEnd else { return catalog }
        return scan(segments, on: disk, cluster: cluster, node: node, superblock: superblock, through: corruptEnd)
    }

    /// The segment's first frame, if it is valid and belongs to this log.
    private func start(_ reader: SegmentReader) -> (FramePrefix, SegmentStart)? {
        guard let (prefix, start) = anyStart(reader), let start, start.segment == reader.segment.number,
            start.cluster == cluster, start.node == node
        else { return nil }
        return (prefix, start)
    }

    private func anyStart(_ reader: SegmentReader) -> (FramePrefix, SegmentStart?)? {
        guard let prefix = reader.frame(at: 0), prefix.kind == .segmentStart else { return nil }
        return reader.payload(of: prefix, at: 0) { (prefix, SegmentStart($0)) }
    }

    /// Reads the segment's first frame and returns the offset after it. Nil if the segment is not part of the log, such as a
    /// recycled file that has not been written yet.
    private mutating func takeStart(_ reader: SegmentReader, at segmentIndex: Int) -> UInt64? {
        guard let (prefix, _) = anyStart(reader) else { return 0 }
        catalog.highestIncarnation = max(catalog.highestIncarnation, prefix.incarnation)
        guard let (_, start) = start(reader) else { return nil }
        if isFirst, firstSegment ?? start.segment == start.segment { catalog.mark.sequence = prefix.sequence - 1 }
        guard follows(prefix) else { return nil }
        if prefix.sequence > catalog.mark.sequence + 1 {
            note(FrameGap(before: catalog.mark, through: prefix.sequence - 1))
        }
        catalog.starts.append((prefix.sequence, start))
        catalog.hardStates.append((prefix.sequence, start.hardState))
        accept(prefix, segmentIndex: segmentIndex, at: 0)
        return prefix.byteCount
    }

    /// Skips a segment that is not part of the log. It will be reused, so its incarnations must be known: new frames need a
    /// higher one.
    private mutating func passOver(_ reader: SegmentReader) {
        var offset: UInt64 = 0
        while offset < reader.segment.size {
            if let prefix = reader.frame(at: offset) {
                catalog.highestIncarnation = max(catalog.highestIncarnation, prefix.incarnation)
                offset += prefix.byteCount
            } else {
                offset = roundUp(offset + 1, to: pageBytes)
            }
        }
    }

    /// Whether the frame is newer than the last accepted one and was not cut off by a later opening.
    func follows(_ prefix: FramePrefix) -> Bool {
        guard prefix.sequence > catalog.mark.sequence, prefix.sequence <= end else { return false }
        for start in limits where prefix.sequence >= start.sequence && prefix.incarnation <= start.incarnation { return false }
        return prefix.incarnation >= catalog.mark.incarnation && openings.admit(prefix)
    }

    private mutating func takeFrames(_ reader: SegmentReader, from start: UInt64, at segmentIndex: Int) {
        var offset = start
        while true {
            let page = roundUp(offset, to: pageBytes)
            let places = page == offset ? [page] : [offset, page]
            // Prefer a frame with a whole body: a frame with a torn body that was cut off may lie before the one that replaced
            // it.
            if let end = places.firstNonNil({ take(reader, at: $0, segmentIndex: segmentIndex, isWhole: true) }) {
                offset = end
            } else if let end = places.firstNonNil({ take(reader, at: $0, segmentIndex: segmentIndex, isWhole: false) }) {
                offset = end
            } else if noteNewer(reader, at: places, segmentIndex: segmentIndex) {
                return
            } else if let next = resync(reader, from: offset, segmentIndex: segmentIndex) {
                offset = next
            } else {
                return
            }
        }
    }

    /// Whether a newer version wrote a frame at one of these offsets. The folder is then refused.
    private mutating func noteNewer(_ reader: SegmentReader, at places: [UInt64], segmentIndex: Int) -> Bool {
        for offset in places {
            guard let what = reader.newerFrame(at: offset) else { continue }
            catalog.newer = catalog.newer ?? (what, segmentIndex)
            return true
        }
        return false
    }

    /// Accepts the frame at `offset` if it is the next one, and returns the offset at which it ends.
    private mutating func take(_ reader: SegmentReader, at offset: UInt64, segmentIndex: Int, isWhole: Bool) -> UInt64? {
        guard let prefix = reader.frame(at: offset) else { return nil }
        catalog.highestIncarnation = max(catalog.highestIncarnation, prefix.incarnation)
        guard prefix.sequence == catalog.mark.sequence + 1, follows(prefix) else { return nil }
        guard apply(prefix, reader, at: offset, isWhole: isWhole) else { return nil }
        accept(prefix, segmentIndex: segmentIndex, at: offset)
        return offset + prefix.byteCount
    }

    private mutating func accept(_ prefix: FramePrefix, segmentIndex: Int, at offset: UInt64) {
        isFirst = false
        catalog.mark = FrameMark(
            sequence: prefix.sequence, incarnation: prefix.incarnation, commit: prefix.commit, segmentIndex: segmentIndex,
            end: offset + prefix.byteCount, frames: catalog.mark.frames + 1)
        catalog.ends[segmentIndex] = catalog.mark.end
        catalog.covered = max(catalog.covered, prefix.durable)
    }

    func isSound(_ prefix: FramePrefix, _ reader: SegmentReader, at offset: UInt64) -> Bool {
        reader.payload(of: prefix, at: offset) { payload in
            switch prefix.kind {
            case .segmentStart: false
            case .hardState: HardState(payload, at: 0) != nil
            case .truncate, .reset: EntrySummary(payload, at: 0) != nil
            case .block: (try? BlockHeader.parse(payload, cluster: cluster).get()) != nil
            }
        } ?? false
    }

    /// Adds the frame's content to the catalog; false if the content is invalid.
    private mutating func apply(_ prefix: FramePrefix, _ reader: SegmentReader, at offset: UInt64, isWhole: Bool) -> Bool {
        switch prefix.kind {
        case .segmentStart:
            return false
        case .hardState:
            guard let hardState = reader.payload(of: prefix, at: offset, { HardState($0, at: 0) }) ?? nil else { return false }
            catalog.hardStates.append((prefix.sequence, hardState))
            return true
        case .truncate:
            guard let last = reader.payload(of: prefix, at: offset, { EntrySummary($0, at: 0) }) ?? nil else { return false }
            catalog.truncations.append((prefix.sequence, last))
            return true
        case .reset:
            guard let base = reader.payload(of: prefix, at: offset, { EntrySummary($0, at: 0) }) ?? nil else { return false }
            catalog.resets.append((prefix.sequence, base))
            return true
        case .block:
            guard
                let block = reader.block(
                    at: offset + UInt64(FramePrefix.byteCount), cluster: cluster, sequence: prefix.sequence, keeping: kept),
                block.location.length == prefix.payloadLength, block.isWhole || !isWhole
            else { return false }
            catalog.blocks.append(block)
            // The frame's checksum covers the header, so the header is valid; only the body is lost.
            if !block.isWhole {
                note(
                    FrameGap(
                        before: catalog.mark, through: prefix.sequence, kind: .block,
                        seen: offset..<offset + prefix.byteCount))
            }
            return true
        }
    }

    mutating func note(_ gap: FrameGap) {
        // A block without a valid frame prefix counts only if its frame is known to be missing.
        if let block = catalog.salvaged, block.sequence == gap.before.sequence + 1 { catalog.blocks.append(block) }
        catalog.salvaged = nil
        catalog.gaps.append(gap)
    }
}

extension [UInt64] {
    /// The first non-nil result of `body`.
    fileprivate func firstNonNil(_ body: (UInt64) -> UInt64?) -> UInt64? {
        for element in self { if let value = body(element) { return value } }
        return nil
    }
}
