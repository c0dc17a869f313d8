import Consensus

/// One part of a node's archive: blocks that cover ranges of positions, in a few files. The oldest files are removed when there
/// are too many.
///
/// It knows which positions it holds. What was never written, or can't be read, is a *hole*, and costs only its own positions.
/// Appending doesn't sync, since the log has the same facts until the next snapshot. A process never writes behind a torn end: it
/// begins a new file. Readable positions leave it only with a `Discard`.
package final class ArchiveFiles {
    /// Returns the entries that a block adds to its file's index; nil if it can't be decoded.
    package typealias Indexer = (ArchiveBlock) -> [ArchiveIndex.Entry]?

    /// Returns the time of a block's newest record; nil if it can't be decoded.
    package typealias Clock = (ArchiveBlock) -> UInt64?

    /// How the payloads of the blocks are read.
    struct Reader {
        let entries: Indexer
        let newestTime: Clock
    }

    /// Files that are open at the same time, the last one included.
    private static let openFiles = 8

    package let disk: DiskShare
    let cluster: UInt64
    package internal(set) var options: ArchiveOptions
    let reader: Reader
    /// In order of their positions. Blocks are appended to the last one.
    var segments: [ArchiveSegment] = []
    var unwritten = UnwrittenBlocks()
    /// The last file can't be continued: it has a torn end, or positions that were cut off.
    var needsNewSegment = false
    /// The first positions of the open files but the last, the longest unused one first; and the last block that was read.
    private var cache: (opened: [UInt64], block: ArchiveBlock?) = ([], nil)
    var space = ArchiveSpace()
    /// The file that takes blocks from a peer.
    var filling: ArchiveSegmentWriter?
    /// The scrubber continues at this position.
    var scrubbed: UInt64 = 0
    /// The cluster has format 4. The first block after a sync then begins a new page, so that a torn write can't damage durable
    /// ones.
    package var isReplicated = false
    /// That of the blocks that it writes.
    private(set) var checksum = ArchiveBlockHeader.Checksum.sha256
    /// Told before the files let go of any position, for the simulator to check.
    package var willDiscard: ((Discard) -> Void)?
    private var trouble: (count: UInt64, last: String?) = (0, nil)

    package init(
        on disk: any Disk, cluster: UInt64, options: ArchiveOptions, reserve: DiskReserve? = nil,
        indexer: @escaping Indexer = { _ in [] }, newestTime: @escaping Clock = { _ in nil }
    ) {
        self.disk = DiskShare(of: disk, reserve, for: .archive)
        self.cluster = cluster
        self.options = options
        reader = Reader(entries: indexer, newestTime: newestTime)
    }

    /// The position after the last written block; 0 if there is none.
    package var next: UInt64 { segments.last?.end ?? 0 }

    package var readable: RangeSet<UInt64> { segments.reduce(into: unwritten.positions) { $0.formUnion($1.readable) } }

    /// The first position behind the last hole; nil if there is none.
    package var oldest: UInt64? { readable.ranges.last.flatMap { $0.upperBound == end ? $0.lowerBound : nil } }

    /// The size of all files.
    package var bytes: UInt64 { segments.reduce(space.foreign.reduce(0) { $0 + $1.bytes }) { $0 + $1.bytes + $1.indexBytes } }

    /// How often a file could not be read or written.
    package var failures: UInt64 { trouble.count }

    /// Returns the last failure, once.
    package func takeFailure() -> String? { trouble.last.take() }

    package func failed(_ error: EventLogError) { trouble = (failures + 1, error.description) }

    // MARK: Writing

    /// Precondition: the folder has format 6. An older version would take the new blocks for damage.
    package func useFastChecksums() { checksum = .xxh64 }

    /// Appends a block with its entries for the index. It replaces what is at its positions and after them. If it begins later
    /// than the last one ends, there is a hole. After an error it can be tried again.
    package func append(_ block: ArchiveBlock, entries: [ArchiveIndex.Entry] = []) throws(EventLogError) {
        if block.first < next { try cut(at: block.first) }
        if block.first > next || segments.last?.canIndex(upTo: block.end) == false { needsNewSegment = true }
        let bytes = block.stored(cluster: cluster, checksum: checksum)
        try leaveSpace(after: UInt64(bytes.count) + pageBytes)
        if isFull(for: UInt64(bytes.count), at: block.time) { try beginSegment(with: block) }
        let last = segments.count - 1
        let offset = nextOffset
        do throws(DiskError) {
            segments[last].sync.isDue = true
            let file = try open(last)
            try disk.write(file, at: offset, bytes)
            // Such blocks hold large finished jobs. In a drain they would push the unread backlog out of the page cache.
            if block.hasCompressedParts, offset >> 20 != (offset + UInt64(bytes.count)) >> 20 { disk.writeBehind(file) }
        } catch {
            if error.reason != .transient {
                needsNewSegment = true
                segments[last].hasSurplus = true
            }
            if segments[last].end == segments[last].first { try? remove(last) }
            throw EventLogError(error)
        }
        segments[last].blocks.append(.init(first: block.first, offset: offset))
        segments[last].bytes = offset + UInt64(bytes.count)
        segments[last].isAppending = true
        segments[last].end = block.end
        segments[last].index?.add(entries)
        removeIndex(last)
    }

    private var nextOffset: UInt64 {
        guard let last = segments.last else { return 0 }
        return isReplicated && !last.isAppending ? ArchiveSegment.pageStart(from: last.bytes) : last.bytes
    }

    private func isFull(for bytes: UInt64, at time: UInt64) -> Bool {
        guard let last = segments.last, !needsNewSegment else { return true }
        return nextOffset + bytes > options.segmentBytes || time > last.time + options.segmentAge
    }

    private func beginSegment(with block: ArchiveBlock) throws(EventLogError) {
        let name = FileNames.archive(block.first, options.kind)
        let file: FileID
        // What has the name can't be one of `segments`. Nothing of it may remain behind the new blocks.
        space.foreign.removeAll { $0.first == block.first }
        try? disk.remove(name)
        do {
            file = try disk.open(name, create: true)
        } catch {
            // Without a descriptor, or with a folder of this name, the last file goes on, if there is one that can.
            let isPassing = error.reason == .transient || (segments.last?.bytes ?? 0) < 2 * options.segmentBytes
            if isPassing, !needsNewSegment, !segments.isEmpty { return }
            throw EventLogError(error)
        }
        let header = header(first: block.first, time: block.time)
        do {
            try disk.write(file, at: 0, header)
        } catch {
            disk.close(file)
            try? disk.remove(name)
            throw EventLogError(error)
        }
        if let former = segments.last { close(former.first) }
        var segment = ArchiveSegment(first: block.first, time: block.time, bytes: UInt64(header.count))
        segment.file = file
        segment.index = ArchiveIndex(first: block.first)
        segment.isAppending = true
        segments.append(segment)
        if segments.count > 1 { saveIndex(segments.count - 2) }
        needsNewSegment = false
        try removeOld(at: block.time)
    }

    /// The header of a new file. It names the file that ends where it begins, which saves the next process from walking that.
    func header(first: UInt64, time: UInt64) -> [UInt8] {
        let former = segments.last { $0.end == first }.map { ArchiveSegmentHeader.Former(first: $0.first, bytes: $0.bytes) }
        return ArchiveSegmentHeader(first: first, time: time, former: former).encoded(cluster: cluster)
    }

    /// The last file has bytes behind its last block.
    package var hasTornEnd: Bool { needsNewSegment && !segments.isEmpty }

    /// Removes everything from the first hole at or after a position, which the caller is about to replay. A power loss can
    /// damage any block that was not synced, and that is no failure.
    package func cutDamage(from start: UInt64) throws(EventLogError) {
        let before = trouble
        defer { trouble = before }
        // After a failed sync of an earlier process, the kernel's cache has blocks that the disk lacks.
        for slot in segments.indices where segments[slot].end > start { try? disk.refresh(try open(slot)) }
        var position = start
        while position < next {
            guard let block = try block(at: position) else { return try cut(at: position) }
            position = block.end
        }
    }

    // MARK: Reading

    /// The block that covers a position; nil if that is in a hole, which may be found only now. Throws only `transient`.
    package func block(at position: UInt64) throws(EventLogError) -> ArchiveBlock? {
        if let block = unwritten.block(at: position) { return block }
        if let block = cache.block, block.positions.contains(position) { return block }
        cache.block = try read(at: position)?.block
        return cache.block
    }

    /// Reads the block that covers a position, with its stored bytes. This bypasses the cache.
    func read(at position: UInt64) throws(EventLogError) -> (block: ArchiveBlock, stored: [UInt8])? {
        if let block = unwritten.block(at: position) { return (block, block.stored(cluster: cluster, checksum: checksum)) }
        guard let slot = slot(of: position), !segments[slot].damaged.contains(position) else { return nil }
        var reason = "it is damaged"
        do throws(DiskError) {
            if let found = try readBlock(at: position, in: slot) { return found }
        } catch {
            if error.reason == .transient { throw EventLogError(error) }
            reason = error.description
        }
        lose(position, because: reason)
        return nil
    }

    /// Nil if the block is not what was written.
    func readBlock(at position: UInt64, in slot: Int) throws(DiskError) -> (block: ArchiveBlock, stored: [UInt8])? {
        let file = try open(slot)
        guard let location = segments[slot].location(of: position) else { return nil }
        let head = try disk.read(file, at: location.offset, count: ArchiveBlockHeader.byteCount)
        guard let header = head.withUnsafeBytes({ ArchiveBlockHeader($0) }), header.first == location.first, position < header.end
        else { return nil }
        let stored = try disk.read(file, at: location.offset, count: header.blockBytes)
        guard let payload = header.payload(of: stored, cluster: cluster) else { return nil }
        let count = UInt32(min(header.end, segments[slot].end) - header.first)
        var block = ArchiveBlock(first: header.first, count: count, time: header.time, payload: payload)
        block.isCut = count < header.count
        return (block, stored)
    }

    /// The positions of the first file that has any from this one on.
    package func file(from position: UInt64) -> Range<UInt64>? { segments.first { $0.end > position }.map { $0.first..<$0.end } }

    func slot(of position: UInt64) -> Int? {
        segments.lastIndex { $0.first <= position }.flatMap { position < segments[$0].end ? $0 : nil }
    }

    /// Makes a hole of the block with this position, or of the rest of its file if the next block can't be found.
    package func lose(_ position: UInt64, because reason: String) {
        guard let slot = slot(of: position), !segments[slot].damaged.contains(position) else { return }
        let end = min(segments[slot].blockAfter(position) ?? .max, segments[slot].end)
        let first = segments[slot].location(of: position)?.first ?? segments[slot].first
        segments[slot].damaged.insert(contentsOf: first..<end)
        cache.block = nil
        let name = FileNames.archive(segments[slot].first, options.kind)
        failed(EventLogError(.damaged, "\(name): events \(first) to \(end - 1) are lost: \(reason)"))
    }

    /// Opens a file and finds its blocks, unless it is open.
    private func open(_ slot: Int) throws(DiskError) -> FileID {
        let first = segments[slot].first
        if let file = segments[slot].file {
            if let at = cache.opened.firstIndex(of: first) { cache.opened.append(cache.opened.remove(at: at)) }
            return file
        }
        if cache.opened.count >= Self.openFiles - 1 { close(cache.opened[0]) }
        do {
            let file = try disk.open(FileNames.archive(first, options.kind), create: false)
            segments[slot].file = file
            cache.opened.append(first)
            let found = try blocks(in: file, of: segments[slot])
            // A read from there on fails, without taking the last good block with it.
            let rest = found.next < segments[slot].end ? [ArchiveSegment.Location(first: found.next, offset: found.bytes)] : []
            segments[slot].blocks = found.locations + rest
            return file
        } catch {
            close(first)
            throw error
        }
    }

    /// Finds the blocks of a file one after another, and where the last one ends.
    func blocks(
        in file: FileID, of segment: ArchiveSegment
    ) throws(DiskError) -> (locations: [ArchiveSegment.Location], next: UInt64, bytes: UInt64) {
        var locations: [ArchiveSegment.Location] = []
        var offset = UInt64(ArchiveSegmentHeader.byteCount)
        var position = segment.first
        func header(at start: UInt64) throws(DiskError) -> ArchiveBlockHeader? {
            guard start < segment.bytes else { return nil }
            let bytes = try disk.read(file, at: start, count: ArchiveBlockHeader.byteCount)
            let header = bytes.withUnsafeBytes { ArchiveBlockHeader($0) }
            return header.flatMap { $0.first == position && start + UInt64($0.blockBytes) <= segment.bytes ? $0 : nil }
        }
        while true {
            var start = offset
            var found = try header(at: offset)
            if found == nil {
                start = ArchiveSegment.pageStart(from: offset)
                found = try header(at: start)
            }
            guard let found else { break }
            locations.append(.init(first: position, offset: start))
            offset = start + UInt64(found.blockBytes)
            position = found.end
        }
        return (locations, position, offset)
    }

    /// Closes the file that begins at this position.
    func close(_ first: UInt64) {
        cache.opened.removeAll { $0 == first }
        guard let slot = segments.firstIndex(where: { $0.first == first }), let file = segments[slot].file else { return }
        disk.close(file)
        segments[slot].file = nil
        segments[slot].blocks = []
    }

    func forgetCached() { cache.block = nil }
}
