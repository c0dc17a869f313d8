/// Writes files between existing ones: with blocks from a peer, without damage, or without what was purged.
extension ArchiveFiles {
    /// Returns a block with only these of its positions; nil if it can't be decoded.
    package typealias Trimmer = (ArchiveBlock, Range<UInt64>) -> ArchiveBlock?

    /// An answer to a peer ends at this size.
    private static let copiedBytes = 512 << 10
    /// A larger block gets an answer of its own, since one with the largest job nearly fills the frame in which a backup gets it.
    private static let sharingBytes = 2 << 20

    // MARK: Filling holes

    /// Stored blocks from the start of a range on, without a hole; none if the start is in a hole. Throws only `transient`.
    ///
    /// They have SHA-256 in every format: a peer's folder may not be raised yet, and older programs take backups.
    package func copy(_ range: Range<UInt64>, trim: Trimmer) throws(EventLogError) -> [UInt8] {
        var bytes = [UInt8]()
        var position = range.lowerBound
        while position < range.upperBound, bytes.count < Self.copiedBytes, let (block, stored) = try read(at: position) {
            guard bytes.isEmpty || block.payload.count <= Self.sharingBytes else { break }
            // Each node cuts its own blocks.
            let wanted = position..<min(block.end, range.upperBound)
            if wanted == block.first..<block.end, !block.isCut {
                bytes += ArchiveBlockHeader.converting(stored, to: .sha256, cluster: cluster)
            } else if let trimmed = trim(block, wanted) {
                bytes += trimmed.stored(cluster: cluster, checksum: .sha256)
            } else {
                break
            }
            position = wanted.upperBound
        }
        return bytes
    }

    /// Takes what a peer's `copy` has returned for a hole. The blocks count as readable once their file is complete: when it is
    /// full, at the end of the hole, or after `endFilling`. Returns the position after them.
    package func fill(_ hole: Range<UInt64>, with bytes: [UInt8]) throws(EventLogError) -> UInt64 {
        if filling?.segment.end != hole.lowerBound { try endFilling() }
        guard hole.lowerBound >= retired, !isShort, unwritten.all.isEmpty else {
            throw EventLogError(.noSpace, "the journal has no room for more")
        }
        guard try room() >= copyingMargin else {
            space.isShort = true
            throw EventLogError(.noSpace, "the disk has no room for more")
        }
        // Damage is dropped only now that there is a replacement, since a read error may pass.
        for segment in segments where !segment.damaged.intersection(RangeSet(hole)).isEmpty {
            try rewrite(fileWith: segment.first)
        }
        var rest = bytes[...]
        var position = hole.lowerBound
        while !rest.isEmpty {
            guard let header = rest.withUnsafeBytes({ ArchiveBlockHeader($0) }), header.first == position,
                header.end <= hole.upperBound, case let stored = Array(rest.prefix(header.blockBytes)),
                header.payload(of: stored, cluster: cluster) != nil
            else { throw EventLogError(.damaged, "a peer has sent a damaged block for position \(position)") }
            if let file = filling?.segment,
                file.bytes + UInt64(stored.count) > options.segmentBytes || header.time > file.time + options.segmentAge
                    || !file.canIndex(upTo: header.end)
            {
                try endFilling()
            }
            do throws(DiskError) {
                if filling == nil { filling = try writer(draft: 0, first: position, time: header.time) }
                try filling?.append(ArchiveBlockHeader.converting(stored, to: checksum, cluster: cluster), end: header.end)
            } catch {
                filling = nil
                throw EventLogError(error)
            }
            rest = rest.dropFirst(stored.count)
            position = header.end
        }
        if position == hole.upperBound { try endFilling() }
        return position
    }

    /// The same for one block, which may be from another cluster, in a hole that ends at `end`.
    package func fill(_ block: ArchiveBlock, before end: UInt64) throws(EventLogError) {
        _ = try fill(block.first..<end, with: block.stored(cluster: cluster, checksum: checksum))
    }

    package var isFilling: Bool { filling != nil }

    package func endFilling() throws(EventLogError) {
        guard let writer = filling.take() else { return }
        let new = writer.segment
        guard !segments.contains(where: { $0.first < new.end && new.first < $0.end }) else { return }
        do throws(DiskError) {
            try writer.complete()
            try insert(new, draft: 0)
            try syncName(of: new)
        } catch {
            throw EventLogError(error)
        }
    }

    private func writer(draft: Int, first: UInt64, time: UInt64) throws(DiskError) -> ArchiveSegmentWriter {
        let name = FileNames.archiveDrafts(options.kind)[draft]
        return try ArchiveSegmentWriter(on: disk, draft: name, first: first, time: time, header: header(first: first, time: time))
    }

    /// Gives a draft its name. It replaces a file with the same first position.
    private func insert(_ new: ArchiveSegment, draft: Int) throws(DiskError) {
        try disk.rename(FileNames.archiveDrafts(options.kind)[draft], to: FileNames.archive(new.first, options.kind))
        forgetCached()
        close(new.first)
        space.foreign.removeAll { $0.first == new.first }
        segments.removeAll { $0.first == new.first }
        let slot = segments.firstIndex { $0.first > new.first } ?? segments.count
        if slot == segments.count {
            if let former = segments.last {
                close(former.first)
                saveIndex(slot - 1)
            }
            needsNewSegment = false
        }
        segments.insert(new, at: slot)
    }

    /// Makes an inserted draft durable.
    private func syncName(of new: ArchiveSegment) throws(DiskError) {
        try disk.syncFolder()
        guard let slot = segments.firstIndex(where: { $0.first == new.first }) else { return }
        segments[slot].sync = ArchiveSegment.SyncState(end: new.end, bytes: new.bytes, isDue: false)
    }

    // MARK: Rewriting

    /// Writes the file with this position again, durably. `change` returns a block to replace the given one, or nil to keep it.
    /// A damaged file becomes one file for each run of readable blocks, and loses the others.
    package func rewrite(
        fileWith position: UInt64, change: (ArchiveBlock) -> ArchiveBlock? = { _ in nil }
    ) throws(EventLogError) {
        guard let first = slot(of: position).map({ segments[$0].first }) else { return }
        // The last run first: each new file ends the old one, so a crash in between loses nothing.
        while let slot = segments.firstIndex(where: { $0.first == first }) {
            guard let run = segments[slot].readable.ranges.last else { return try remove(slot) }
            space.rewrittenBytes += segments[slot].bytes
            guard var new = try rewritten(run, change) else {
                throw EventLogError(.damaged, "a file is damaged, and was not rewritten")
            }
            let isWhole = run == first..<segments[slot].end
            // Its entries for what was removed do no harm.
            if isWhole {
                new.index = segments[slot].index
                new.indexBytes = segments[slot].indexBytes
            } else {
                removeIndex(slot)
            }
            do throws(DiskError) {
                try insert(new, draft: 1)
                if new.first != first {
                    segments[slot].end = new.first
                    segments[slot].index = nil
                    segments[slot].damaged.remove(contentsOf: new.first..<UInt64.max)
                }
                try syncName(of: new)
            } catch {
                throw EventLogError(error)
            }
            if new.first == first { return }
        }
    }

    /// Nil if more damage was found.
    private func rewritten(
        _ run: Range<UInt64>, _ change: (ArchiveBlock) -> ArchiveBlock?
    ) throws(EventLogError) -> ArchiveSegment? {
        var writer: ArchiveSegmentWriter? = nil
        var position: UInt64 = run.lowerBound
        while position < run.upperBound {
            guard let (block, stored) = try read(at: position) else { return nil }
            let changed = change(block) ?? (block.isCut ? block : nil)
            do throws(DiskError) {
                if writer == nil { writer = try self.writer(draft: 1, first: position, time: block.time) }
                try writer?.append(changed?.stored(cluster: cluster, checksum: checksum) ?? stored, end: block.end)
                if block.end == run.upperBound { try writer?.complete() }
            } catch {
                throw EventLogError(error)
            }
            position = block.end
        }
        return writer?.segment
    }

    // MARK: Damage

    package var hasDamage: Bool { segments.contains { !$0.damaged.isEmpty } }

    /// Files have bytes that no read finds, such as the blocks behind a damaged header.
    package var hasSurplus: Bool { segments.contains(where: \.hasSurplus) }

    /// Rewrites one file that has damage at these positions, or only a surplus, without it. Returns false if none has.
    package func dropDamage(in positions: RangeSet<UInt64>) throws(EventLogError) -> Bool {
        let file = segments.first { $0.damaged.isEmpty ? $0.hasSurplus : !$0.damaged.intersection(positions).isEmpty }
        guard let file else { return false }
        try rewrite(fileWith: file.first)
        return true
    }

    /// Reads the next few blocks to find damage. Throws only `transient`.
    package func scrub(blocks: Int) throws(EventLogError) {
        for _ in 0..<blocks {
            guard let segment = segments.first(where: { $0.end > scrubbed }) ?? segments.first else { break }
            let position = (segment.first..<segment.end).contains(scrubbed) ? scrubbed : segment.first
            scrubbed = try read(at: position)?.block.end ?? segments[slot(of: position) ?? 0].endOfDamage(at: position)
        }
    }

    /// Tries damaged blocks again, since a read error may pass.
    package func retryDamaged() {
        for slot in segments.indices where !segments[slot].damaged.isEmpty {
            guard let range = segments[slot].damaged.ranges.first,
                let (block, _) = try? readBlock(at: range.lowerBound, in: slot),
                reader.entries(block) != nil
            else { continue }
            // The rest of the range is found again if it is damaged, and the index in memory lacks the block.
            segments[slot].damaged.remove(contentsOf: range)
            segments[slot].index = nil
        }
    }
}
