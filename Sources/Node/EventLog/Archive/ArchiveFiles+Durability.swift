package import Consensus

/// Blocks that can't be written yet, in order. They can be read like the others.
struct UnwrittenBlocks {
    private(set) var all: [(block: ArchiveBlock, entries: [ArchiveIndex.Entry])] = []
    private(set) var bytes = 0
    /// Why the first one could not be written.
    var error: EventLogError?

    var positions: RangeSet<UInt64> { RangeSet(all.map(\.block.positions)) }

    func block(at position: UInt64) -> ArchiveBlock? { all.last { $0.block.positions.contains(position) }?.block }

    mutating func append(_ block: ArchiveBlock, _ entries: [ArchiveIndex.Entry]) {
        all.append((block, entries))
        bytes += block.payload.count
    }

    mutating func removeFirst(_ count: Int) {
        bytes -= all.prefix(count).reduce(0) { $0 + $1.block.payload.count }
        all.removeFirst(count)
        if all.isEmpty { error = nil }
    }

    mutating func removeAll(where isRemoved: (ArchiveBlock) -> Bool) {
        all.removeAll { isRemoved($0.block) }
        bytes = all.reduce(0) { $0 + $1.block.payload.count }
        if all.isEmpty { error = nil }
    }
}

/// A block's way from memory to stable storage, and what happens when the disk fails on that way.
extension ArchiveFiles {
    /// The position after the last block, written or not; 0 if there is none.
    package var end: UInt64 { unwritten.all.last?.block.end ?? next }

    package var firstUnwritten: UInt64? { unwritten.all.first?.block.first }

    /// What a failed sync has cost, so that only the log may have it.
    package var lostInSync: RangeSet<UInt64> {
        segments.filter(\.sync.hasFailed).reduce(into: RangeSet()) {
            $0.formUnion($1.damaged.subtracting(RangeSet(0..<$1.sync.end)))
        }
    }

    /// The positions that would survive a power loss.
    package var synced: RangeSet<UInt64> {
        segments.reduce(into: RangeSet()) { $0.formUnion($1.readable.intersection(RangeSet($1.first..<$1.sync.end))) }
    }

    /// The size of what the disk has failed to write or to sync.
    package var stuckBytes: Int {
        segments.reduce(unwritten.bytes) { $0 + ($1.sync.hasFailed ? Int($1.bytes - min($1.bytes, $1.sync.bytes)) : 0) }
    }

    /// Appends a block, or keeps it in memory if that fails. Precondition: it is not before an unwritten one.
    package func store(_ block: ArchiveBlock, entries: [ArchiveIndex.Entry]) {
        unwritten.append(block, entries)
        // A failing disk is tried again in the next round of upkeep.
        if unwritten.error == nil || unwritten.error?.code == .transient { writeUnwritten() }
    }

    package func writeUnwritten() {
        var written = 0
        do throws(EventLogError) {
            for (block, entries) in unwritten.all {
                try append(block, entries: entries)
                written += 1
            }
            unwritten.removeFirst(written)
        } catch {
            unwritten.removeFirst(written)
            guard isReplicated else {
                if error.code != .transient || unwritten.bytes > options.maxUnwrittenBytes { giveUp(after: error) }
                return
            }
            // A full disk is reported as a shortage.
            if error.code != .transient, error.code != .noSpace, unwritten.error?.code != error.code { failed(error) }
            unwritten.error = error
            if error.code == .noSpace { space.isShort = true }
        }
    }

    /// Before format 4, blocks that can't be appended leave a hole. On a full disk the oldest file goes too, even if it is the
    /// last, since the log needs its space; while there are no files, that is no new failure.
    package func giveUp(after error: EventLogError) {
        if error.code != .noSpace || next > 0 || failures == 0 { failed(error) }
        discardUnwritten { _ in .unreplicated }
        needsNewSegment = true
        guard error.code == .noSpace else { return }
        space.isShort = true
        // Files that can't be removed now are found at the next start.
        if !segments.isEmpty { try? discard(0, because: .unreplicated) }
    }

    /// Writes what waits. If the disk can't take that, discards as little as it must of what the order allows.
    package func makeRoom(_ order: DiscardOrder) throws(EventLogError) {
        disk.use = order.use
        writeUnwritten()
        while isShort, case let room = try room(), unwritten.error?.code == .noSpace || room == 0 {
            if try !removeForeign() {
                guard let slot = segments.firstIndex(where: { $0.readable.isSubset(of: order.files) }) else { break }
                space.givenUpBytes = segments[slot].bytes
                try discard(slot, because: .shortage)
            }
            writeUnwritten()
        }
        let isFull = unwritten.error?.code == .noSpace
        discardUnwritten { order.reason(toGiveUp: RangeSet($0), isFull: isFull) }
    }

    /// The disk is so short that files or waiting blocks should go, once the nodes with room have synced them.
    package var needsRoom: Bool {
        guard isShort, disk.use != .neededArchive else { return false }
        return unwritten.error?.code == .noSpace || disk.use == .archive && !segments.isEmpty && (try? room()) == 0
    }

    /// `reason`: nil for the blocks that stay.
    func discardUnwritten(because reason: (Range<UInt64>) -> Discard.Reason?) {
        var discards: [Discard] = []
        unwritten.removeAll { block in
            guard let reason = reason(block.positions) else { return false }
            discards.append(Discard(positions: block.positions, reason: reason))
            return true
        }
        for discard in discards { willDiscard?(discard) }
    }

    // MARK: Syncing

    /// The names of the files that were written since the last call. The caller syncs them, on any thread, and then calls
    /// `didSync` if it goes on using the files.
    package func takeUnsynced() -> [String] {
        writeUnwritten()
        var names: [String] = []
        for slot in segments.indices {
            segments[slot].isAppending = false
            guard segments[slot].sync.isDue else { continue }
            segments[slot].sync.isDue = false
            segments[slot].sync.running = (segments[slot].end, segments[slot].bytes)
            names.append(FileNames.archive(segments[slot].first, options.kind))
        }
        return names
    }

    /// After a failed sync the kernel may have dropped the data, and a second sync would not notice. So only a rewrite makes
    /// such a file durable.
    package func didSync(failure: DiskError?) {
        for slot in segments.indices {
            guard let (end, bytes) = segments[slot].sync.running.take() else { continue }
            if failure?.reason == .transient {
                segments[slot].sync.isDue = true
            } else if failure != nil {
                segments[slot].sync.hasFailed = true
            } else if !segments[slot].sync.hasFailed {
                segments[slot].sync.end = end
                segments[slot].sync.bytes = bytes
            }
        }
    }

    /// Rewrites one file whose sync has failed. Returns false if there is none.
    package func rewriteUnsynced() throws(EventLogError) -> Bool {
        guard let file = segments.first(where: { $0.sync.hasFailed && $0.damaged.isEmpty }) else { return false }
        try rewrite(fileWith: file.first)
        return true
    }
}
