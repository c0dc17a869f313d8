/// A node's journal of old events: consecutive blocks in a few files, the oldest of which are removed when there are too many.
///
/// It is not synced, since the log has everything that is in it. After a power loss it may end early, or contain garbage, which
/// is found by the blocks' digests. A process never writes behind a torn end: it begins a new file.
///
/// What can't be read costs only its own events: they leave a gap, and `oldest` is behind the last gap. Errors of the disk are
/// thrown as `EventLogError`. If a block can't be written, the caller should remove everything, unless the error is `transient`.
package final class EventJournal {
    /// Files that are open at the same time, the last one included.
    private static let openFiles = 8

    let disk: any Disk
    let cluster: UInt64
    let options: JournalOptions
    /// In order of their events. Blocks are appended to the last one.
    var segments: [JournalSegment] = []
    /// Files that this version can't read: of a newer version, or of another cluster. They stay until their space is needed.
    var foreign: [(first: UInt64, bytes: UInt64)] = []
    /// The position after the last event; 0 if there is none.
    package internal(set) var next: UInt64 = 0
    /// From this position on, no event is known to be missing.
    var whole: UInt64 = 0
    /// The last file can't be continued: it has a torn end, or events that were cut off.
    var needsNewSegment = false
    /// The first positions of the open files but the last, the longest unused one first.
    private var opened: [UInt64] = []
    /// The last block that was read.
    private var cached: JournalBlock?
    /// The size of the newest snapshot when the journal was opened or its last file begun. The next one needs space, too.
    private(set) var snapshotBytes: UInt64 = 0

    package init(on disk: any Disk, cluster: UInt64, options: JournalOptions) {
        self.disk = disk
        self.cluster = cluster
        self.options = options
    }

    /// The position of the oldest event behind the last gap; nil if there is none.
    package var oldest: UInt64? {
        guard let first = segments.first?.first, max(first, whole) < next else { return nil }
        return max(first, whole)
    }
    /// The size of all files.
    package var bytes: UInt64 {
        segments.reduce(0) { $0 + $1.bytes + $1.indexBytes } + foreign.reduce(0) { $0 + $1.bytes }
    }

    // MARK: Writing

    /// Appends a block. It replaces events from its position on. If it begins later than the last one ends, there is a gap.
    package func append(_ block: JournalBlock) throws(EventLogError) {
        if block.first < next { try cut(at: block.first) }
        if block.first > next { (whole, needsNewSegment) = (block.first, !segments.isEmpty) }
        try leaveSpace()
        let bytes = block.stored(cluster: cluster)
        if isFull(for: UInt64(bytes.count), at: block.time) { try beginSegment(with: block) }
        let last = segments.count - 1
        guard let file = segments[last].file else { throw EventLogError(.disk, "the last file of the event journal is closed") }
        try write(bytes, to: file, at: segments[last].bytes)
        segments[last].blocks.append(.init(first: block.first, offset: segments[last].bytes))
        segments[last].bytes += UInt64(bytes.count)
        next = block.end
    }

    private func isFull(for bytes: UInt64, at time: UInt64) -> Bool {
        guard let last = segments.last, !needsNewSegment else { return true }
        return last.bytes + bytes > options.segmentBytes || time > last.time + options.segmentAge
    }

    private func beginSegment(with block: JournalBlock) throws(EventLogError) {
        let name = FileNames.journal(block.first, options.kind)
        let file: FileID
        // What has the name can't be one of `segments`. Nothing of it may remain behind the new blocks.
        foreign.removeAll { $0.first == block.first }
        try? disk.remove(name)
        do {
            file = try disk.open(name, create: true)
        } catch {
            // Without a descriptor, or with a folder of this name, the last file goes on, if there is one that can.
            let isPassing = error.reason == .transient || (segments.last?.bytes ?? 0) < 2 * options.segmentBytes
            if isPassing, !needsNewSegment, !segments.isEmpty { return }
            throw EventLogError(error)
        }
        let former = whole < block.first ? segments.last.map { JournalHeader.Former(first: $0.first, bytes: $0.bytes) } : nil
        let header = JournalHeader(first: block.first, time: block.time, former: former).encoded(cluster: cluster)
        do throws(EventLogError) {
            try write(header, to: file, at: 0)
        } catch {
            disk.close(file)
            try? disk.remove(name)
            throw error
        }
        if let former = segments.last { close(former.first) }
        var segment = JournalSegment(first: block.first, time: block.time, bytes: UInt64(header.count))
        segment.file = file
        segments.append(segment)
        needsNewSegment = false
        try removeOld(at: block.time)
        measureSnapshot()
    }

    func measureSnapshot() { snapshotBytes = newestSnapshotBytes() ?? snapshotBytes }

    private func newestSnapshotBytes() -> UInt64? {
        guard let names = try? disk.list() else { return nil }
        guard let newest = names.compactMap(FileNames.snapshotIndex).max() else { return 0 }
        guard let file = try? disk.open(FileNames.snapshot(newest), create: false) else { return nil }
        defer { disk.close(file) }
        return try? disk.size(file)
    }

    private func write(_ bytes: [UInt8], to file: FileID, at offset: UInt64) throws(EventLogError) {
        do {
            try disk.write(file, at: offset, bytes)
        } catch {
            throw EventLogError(error)
        }
    }

    // MARK: Reading

    /// The block that has the event at a position; nil if that event is not in the journal. Throws `damaged` if it should be, but
    /// only once for each gap.
    package func block(at position: UInt64) throws(EventLogError) -> JournalBlock? {
        if let cached, (cached.first..<cached.end).contains(position) { return cached }
        guard position < next, let slot = segments.lastIndex(where: { $0.first <= position }) else { return nil }
        var reason = "it is damaged"
        do throws(DiskError) {
            if let block = try readBlock(at: position, in: slot) {
                cached = block
                return block
            }
        } catch {
            if error.reason == .transient { throw EventLogError(error) }
            reason = error.description
        }
        try lose(position, because: reason)
        return nil
    }

    /// Nil if the block is not what was written.
    private func readBlock(at position: UInt64, in slot: Int) throws(DiskError) -> JournalBlock? {
        let file = try open(slot)
        guard let location = segments[slot].location(of: position) else { return nil }
        let head = try disk.read(file, at: location.offset, count: JournalBlockHeader.byteCount)
        guard let header = head.withUnsafeBytes({ JournalBlockHeader($0) }), header.first == location.first,
            position < header.end,
            let payload = header.payload(of: try disk.read(file, at: location.offset, count: header.blockBytes), cluster: cluster)
        else { return nil }
        let count = UInt32(min(header.end, end(of: slot)) - header.first)
        return JournalBlock(first: header.first, count: count, time: header.time, payload: payload)
    }

    /// The position after the last event of a file.
    func end(of slot: Int) -> UInt64 { slot + 1 < segments.count ? segments[slot + 1].first : next }

    /// Notes that the block with this event can't be read. Throws `damaged`, unless it lies before a known gap.
    package func lose(_ position: UInt64, because reason: String) throws(EventLogError) {
        guard position >= whole, position < next, let slot = segments.lastIndex(where: { $0.first <= position }) else { return }
        whole = positionAfterBlock(with: position)
        let name = FileNames.journal(segments[slot].first, options.kind)
        throw EventLogError(.damaged, "\(name): events \(position) to \(whole - 1) are lost: \(reason)")
    }

    /// Where the next block begins that may be readable; always later than `position`.
    package func positionAfterBlock(with position: UInt64) -> UInt64 {
        guard position < next, let slot = segments.lastIndex(where: { $0.first <= position }) else { return position + 1 }
        return max(position + 1, segments[slot].blockAfter(position) ?? end(of: slot))
    }

    /// Opens a file and finds its blocks, unless it is open.
    private func open(_ slot: Int) throws(DiskError) -> FileID {
        let first = segments[slot].first
        if let file = segments[slot].file {
            if let at = opened.firstIndex(of: first) { opened.append(opened.remove(at: at)) }
            return file
        }
        if opened.count >= Self.openFiles - 1 { close(opened[0]) }
        do {
            let file = try disk.open(FileNames.journal(first, options.kind), create: false)
            segments[slot].file = file
            opened.append(first)
            segments[slot].blocks = try blocks(in: file, of: segments[slot]).locations
            return file
        } catch {
            close(first)
            throw error
        }
    }

    /// Finds the blocks of a file one after another, and where the last one ends.
    func blocks(
        in file: FileID, of segment: JournalSegment
    ) throws(DiskError) -> (locations: [JournalSegment.Location], next: UInt64, bytes: UInt64) {
        var locations: [JournalSegment.Location] = []
        var (offset, position) = (UInt64(JournalHeader.byteCount), segment.first)
        while offset < segment.bytes {
            let bytes = try disk.read(file, at: offset, count: JournalBlockHeader.byteCount)
            guard let header = bytes.withUnsafeBytes({ JournalBlockHeader($0) }), header.first == position,
                offset + UInt64(header.blockBytes) <= segment.bytes
            else { break }
            locations.append(.init(first: position, offset: offset))
            offset += UInt64(header.blockBytes)
            position = header.end
        }
        return (locations, position, offset)
    }

    /// Closes the file that begins with this event.
    func close(_ first: UInt64) {
        opened.removeAll { $0 == first }
        guard let slot = segments.firstIndex(where: { $0.first == first }), let file = segments[slot].file else { return }
        disk.close(file)
        segments[slot].file = nil
        segments[slot].blocks = []
    }

    func forgetCached() { cached = nil }
}
