import Consensus

extension LogScanner {
    /// Finds the offset at which to continue if the frame after `offset` can't be read; nil if the segment has no newer frame.
    ///
    /// The remains of the unreadable frame may tell where it ends. Otherwise every following page is tried. A frame found this
    /// way must be newer than the missing one. Bytes in a block's body could be mistaken for a frame only if they start on a page
    /// and the length of that block is corrupt; even then they can't join the chain of parent digests.
    mutating func resync(_ reader: SegmentReader, from offset: UInt64, segmentIndex: Int) -> UInt64? {
        let page = roundUp(offset, to: pageBytes)
        catalog.salvaged = nil
        var seen: Range<UInt64>?
        for start in offset == page ? [page] : [offset, page] {
            guard let end = remains(reader, at: start) else { continue }
            seen = seen ?? start..<end
            for next in [end, roundUp(end, to: pageBytes)] {
                if let prefix = newer(reader, at: next), prefix.sequence == catalog.mark.sequence + 2 {
                    let kind = next == end ? Self.kind(ofFrameBytes: end - start) : nil
                    skip(to: prefix, kind: kind, seen: start..<end)
                    return next
                }
            }
        }
        var next = page
        while next < reader.segment.size {
            if let prefix = newer(reader, at: next), prefix.sequence > catalog.mark.sequence + 1 {
                skip(to: prefix, kind: nil, seen: seen)
                return next
            }
            next += pageBytes
        }
        if segmentIndex == catalog.mark.segmentIndex { catalog.trace = seen.map { (catalog.mark.sequence, $0) } }
        return nil
    }

    private mutating func newer(_ reader: SegmentReader, at offset: UInt64) -> FramePrefix? {
        guard let prefix = reader.frame(at: offset) else { return nil }
        catalog.highestIncarnation = max(catalog.highestIncarnation, prefix.incarnation)
        return follows(prefix) && isSound(prefix, reader, at: offset) ? prefix : nil
    }

    private mutating func skip(to prefix: FramePrefix, kind: FrameKind?, seen: Range<UInt64>?) {
        note(FrameGap(before: catalog.mark, through: prefix.sequence - 1, kind: kind, seen: seen))
        catalog.mark.sequence = prefix.sequence - 1
    }

    /// The end of the unreadable frame at `start`, derived from its remains. If its prefix is corrupt but its block is whole, the
    /// block is kept.
    private mutating func remains(_ reader: SegmentReader, at start: UInt64) -> UInt64? {
        let sequence = catalog.mark.sequence + 1
        // A valid frame here is a stale one, or one that comes later.
        guard reader.frame(at: start) == nil else { return nil }
        if start == 0 { return UInt64(FramePrefix.byteCount + SegmentStart.byteCount) }
        let body = start + UInt64(FramePrefix.byteCount)
        if let block = reader.block(at: body, cluster: cluster, sequence: sequence) {
            catalog.salvaged = catalog.salvaged ?? block
            return body + UInt64(block.location.length)
        }
        guard let prefix = reader.prefix(at: start), prefix.sequence == sequence else { return nil }
        return start + prefix.byteCount
    }

    /// The type of a frame, derived from its length. The frame must end exactly where the next one begins.
    private static func kind(ofFrameBytes count: UInt64) -> FrameKind? {
        switch Int(count) - FramePrefix.byteCount {
        case HardState.encodedBytes: .hardState
        case EntrySummary.encodedBytes: .truncate
        case BlockHeader.byteCount...: .block
        default: nil
        }
    }
}
