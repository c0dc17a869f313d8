/// Searches by hash. Each complete file can have an index file, which is made again if it is missing or damaged.
extension ArchiveFiles {
    /// One search reads at most this many blocks, and makes at most this many indexes again.
    private static let searchedBlocks = 256
    private static let searchedRebuilds = 2
    /// Indexes in memory, not counting the last file's.
    private static let maxUnsaved = 4

    /// Shows `isDone` the blocks that have an entry with one of these hashes, the newest first. They may reach beyond `range`.
    /// Throws only `transient`.
    ///
    /// Returns the position from which on all of `range` was searched. The search stops early when `isDone`, after a
    /// bounded amount of work, and at a hole unless it `skipsHoles`. `isDone` returns nil if it can't decode the block.
    package func search(
        _ hashes: [UInt32], in range: Range<UInt64>, skipsHoles: Bool, isDone: (ArchiveBlock) -> Bool?
    ) throws(EventLogError) -> UInt64 {
        var before = range.upperBound
        var blocks = Self.searchedBlocks
        var rebuilds = Self.searchedRebuilds
        for (block, entries) in unwritten.all.reversed() where block.first < before && before > range.lowerBound {
            guard block.end >= before || skipsHoles else { return before }
            before = max(block.first, range.lowerBound)
            if entries.contains(where: { hashes.contains($0.hash) }), isDone(block) == true { return before }
        }
        runs: while before > range.lowerBound {
            guard let (slot, run) = run(before: before), run.upperBound > range.lowerBound else {
                return skipsHoles ? range.lowerBound : before
            }
            guard run.upperBound == before || skipsHoles else { return before }
            before = run.upperBound
            guard let positions = try positions(of: hashes, in: slot) else {
                guard rebuilds > 0 else { return before }
                rebuilds -= 1
                // This may find damage, so the run is determined again.
                try makeIndex(slot)
                continue
            }
            for position in positions.reversed() where position < before && position >= run.lowerBound {
                guard blocks > 0 else { return before }
                blocks -= 1
                guard let block = try block(at: position) else { continue runs }
                guard let isDone = isDone(block) else {
                    lose(position, because: "they can't be decoded")
                    continue runs
                }
                before = max(block.first, range.lowerBound)
                if isDone || before == range.lowerBound { return before }
            }
            before = max(run.lowerBound, range.lowerBound)
        }
        return before
    }

    /// The last readable positions before this one, as far back as they are in one file.
    private func run(before position: UInt64) -> (slot: Int, run: Range<UInt64>)? {
        for slot in segments.indices.reversed() where segments[slot].first < position {
            guard let run = segments[slot].readable.ranges.last(where: { $0.lowerBound < position }) else { continue }
            return (slot, run.lowerBound..<min(run.upperBound, position))
        }
        return nil
    }

    /// The positions with these hashes in the file that covers a position, ascending, and the positions of that file. Nil if
    /// there is no file from there on. Throws only `transient`.
    package func positions(
        of hashes: [UInt32], inFileFrom position: UInt64
    ) throws(EventLogError) -> (positions: [UInt64], file: Range<UInt64>)? {
        guard let slot = segments.firstIndex(where: { $0.end > position }) else { return nil }
        var found = try positions(of: hashes, in: slot)
        if found == nil {
            try makeIndex(slot)
            found = try positions(of: hashes, in: slot)
        }
        return (found ?? [], segments[slot].first..<segments[slot].end)
    }

    /// Ascending; nil if the file has no index.
    private func positions(of hashes: [UInt32], in slot: Int) throws(EventLogError) -> [UInt64]? {
        var entries = segments[slot].index?.entries(with: hashes)
        if entries == nil, segments[slot].indexBytes > 0 {
            do throws(DiskError) {
                entries = try savedEntries(with: hashes, of: slot)
            } catch {
                if error.reason == .transient { throw EventLogError(error) }
            }
            if entries == nil { removeIndex(slot) }
        }
        return entries?.map { segments[slot].first + $0 & UInt64(UInt32.max) }.sorted()
    }

    /// Nil if the index is damaged.
    private func savedEntries(with hashes: [UInt32], of slot: Int) throws(DiskError) -> [UInt64]? {
        let segment = segments[slot]
        let end = indexedEnd(of: slot)
        let file = try disk.open(FileNames.archiveIndex(segment.first, options.kind), create: false)
        defer { disk.close(file) }
        let count = Int(segment.indexBytes) / ArchiveIndexPage.byteCount
        guard count > 0 else { return nil }
        var pages: [Int: [UInt64]] = [:]
        var found: [UInt64] = []
        func page(_ number: Int) throws(DiskError) -> [UInt64]? {
            if let page = pages[number] { return page }
            let bytes = try disk.read(file, at: UInt64(number * ArchiveIndexPage.byteCount), count: ArchiveIndexPage.byteCount)
            let place = ArchiveIndexPage(number: number, count: count, events: segment.first..<end, cluster: cluster)
            pages[number] = place.entries(in: bytes)
            return pages[number]
        }
        for hash in hashes.map(UInt64.init) {
            // Hashes are spread evenly, so the entries are mostly in this page or next to it.
            var number = Int((hash * UInt64(count)) >> 32)
            while number > 0 {
                guard let page = try page(number) else { return nil }
                if page[0] >> 32 < hash { break }
                number -= 1
            }
            while number < count {
                guard let page = try page(number) else { return nil }
                for entry in page where entry >> 32 == hash && entry != .max { found.append(entry) }
                number = page[page.count - 1] >> 32 > hash ? count : number + 1
            }
        }
        return found
    }

    /// Makes the last file's index, which is never saved, so that the first search needn't. Throws only `transient`.
    package func makeLastIndex() throws(EventLogError) {
        if let slot = segments.indices.last, segments[slot].index == nil { try makeIndex(slot) }
    }

    /// Makes one index that is missing, so that no search has to. Returns false if none is. Throws only `transient`.
    package func makeMissingIndex() throws(EventLogError) -> Bool {
        guard unsaved.count < Self.maxUnsaved, let slot = segments.lastIndex(where: { $0.index == nil && $0.indexBytes == 0 })
        else { return false }
        try makeIndex(slot)
        return true
    }

    /// The end that an index is bound to. Before format 4 that is the start of the next file, even after a gap.
    private func indexedEnd(of slot: Int) -> UInt64 {
        isReplicated || slot == segments.count - 1 ? segments[slot].end : segments[slot + 1].first
    }

    private var unsaved: [Int] { segments.indices.dropLast().filter { segments[$0].index != nil } }

    private func makeIndex(_ slot: Int) throws(EventLogError) {
        var index = ArchiveIndex(first: segments[slot].first)
        var position = segments[slot].first
        while let run = segments[slot].readable.ranges.first(where: { $0.upperBound > position }) {
            position = max(position, run.lowerBound)
            guard let block = try read(at: position)?.block else { continue }
            guard let entries = reader.entries(block) else {
                lose(position, because: "they can't be decoded")
                continue
            }
            index.add(entries)
            position = block.end
        }
        segments[slot].index = index
        if slot < segments.count - 1 { saveIndex(slot) }
    }

    /// Moves the index of a complete file from memory to the disk, if it can.
    func saveIndex(_ slot: Int) {
        guard let index = segments[slot].index else { return }
        for other in unsaved.filter({ $0 != slot }).dropFirst(Self.maxUnsaved - 1) { segments[other].index = nil }
        // Without the entries of a damaged block, it would tell the next process that the block has no such jobs.
        guard segments[slot].damaged.isEmpty else { return }
        let name = FileNames.archiveIndex(index.first, options.kind)
        let bytes = index.file(to: indexedEnd(of: slot), cluster: cluster)
        try? disk.remove(name)
        do {
            let file = try disk.open(name, create: true)
            defer { disk.close(file) }
            try disk.write(file, at: 0, bytes)
            segments[slot].indexBytes = UInt64(bytes.count)
            segments[slot].index = nil
        } catch {
            try? disk.remove(name)
        }
    }

    /// Removes an index file, if there is one.
    func removeIndex(_ slot: Int) {
        guard segments[slot].indexBytes > 0 else { return }
        segments[slot].indexBytes = 0
        try? disk.remove(FileNames.archiveIndex(segments[slot].first, options.kind))
    }

    /// Finds the indexes of complete files, and removes all others.
    func findIndexes(_ names: [String]) {
        for first in names.compactMap({ FileNames.archiveIndexPosition($0, options.kind) }).sorted() {
            let name = FileNames.archiveIndex(first, options.kind)
            if let slot = segments.dropLast().firstIndex(where: { $0.first == first }), let bytes = size(of: name), bytes > 0 {
                segments[slot].indexBytes = bytes
            } else {
                try? disk.remove(name)
            }
        }
    }
}
