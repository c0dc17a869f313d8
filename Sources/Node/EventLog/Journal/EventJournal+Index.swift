/// Index files: each complete file of the journal can have one, which is made again if it is missing or damaged.
extension EventJournal {
    /// One of the journal's files.
    package struct File: Sendable {
        /// The position of its first event, and the position after its last one.
        package var first: UInt64
        package var end: UInt64
        /// Events are still added to it.
        package var isLast: Bool
    }

    package enum Ending: Sendable, Equatable {
        case at(UInt64)
        case absent
        /// The file has no index.
        case unknown
    }

    /// The time of the first file after the last gap, in milliseconds since the Unix epoch.
    package var oldestTime: UInt64? { segments.first { $0.first >= whole }?.time }

    package var newestTime: UInt64? { segments.last?.time }
    /// The size at which a block should end.
    package var mostBlockBytes: Int { Int(min(256 << 10, options.segmentBytes)) }

    /// Whether it has removed files for their size or age, or soon will. `time`: that of its newest block.
    package func isFull(at time: UInt64) -> Bool {
        guard let first = segments.first, whole <= first.first else { return false }
        return bytes + 3 * options.reservedBytes > options.maxBytes || first.time + options.maxAge < time
    }

    /// The newest file with events before a position.
    package func file(before position: UInt64) -> File? {
        guard let slot = segments.lastIndex(where: { $0.first < position }) else { return nil }
        let isLast = slot == segments.count - 1
        return File(first: segments[slot].first, end: end(of: slot), isLast: isLast)
    }

    /// Finds the last event before a position that ended a job with this hash, in the index of the file that begins at `first`.
    package func ending(of job: UInt32, in first: UInt64, before position: UInt64) throws(EventLogError) -> Ending {
        guard position > first, let slot = segments.firstIndex(where: { $0.first == first }), segments[slot].indexBytes > 0 else {
            return .unknown
        }
        do {
            let file = try disk.open(FileNames.journalIndex(first, options.kind), create: false)
            defer { disk.close(file) }
            let count = Int(segments[slot].indexBytes) / JournalIndexPage.byteCount
            let bound = UInt64(job) << 32 | min(position - first, UInt64(UInt32.max))
            switch try lastEntry(below: bound, in: file, of: first..<end(of: slot), pages: count) {
            case .at(let entry): return entry >> 32 == UInt64(job) ? .at(first + entry & UInt64(UInt32.max)) : .absent
            case .absent: return .absent
            case .unknown: break
            }
        } catch {
            if error.reason == .transient { throw EventLogError(error) }
        }
        removeIndex(slot)
        return .unknown
    }

    /// The largest entry below a bound; `unknown` if the index is damaged.
    private func lastEntry(below bound: UInt64, in file: FileID, of events: Range<UInt64>, pages: Int) throws(DiskError) -> Ending
    {
        func entries(_ number: Int) throws(DiskError) -> [UInt64]? {
            let bytes = try disk.read(
                file, at: UInt64(number * JournalIndexPage.byteCount), count: JournalIndexPage.byteCount)
            return JournalIndexPage(number: number, count: pages, events: events, cluster: cluster).entries(in: bytes)
        }
        // The first page without a smaller entry.
        var (low, high) = (0, pages)
        // Hashes are spread evenly, so the entry is mostly in this page or next to it.
        var (guess, guesses) = (Int(((bound >> 32) * UInt64(pages)) >> 32), 3)
        while low < high {
            let middle = guesses > 0 ? min(max(guess, low), high - 1) : (low + high) / 2
            guard let page = try entries(middle) else { return .unknown }
            if page[0] < bound, page[page.count - 1] >= bound { return page.last { $0 < bound }.map { .at($0) } ?? .absent }
            if page[0] < bound { low = middle + 1 } else { high = middle }
            (guess, guesses) = (middle, guesses - 1)
        }
        guard low > 0 else { return .absent }
        guard let page = try entries(low - 1) else { return .unknown }
        return page.last { $0 < bound }.map { .at($0) } ?? .absent
    }

    /// Writes the index of a complete file.
    package func write(_ index: JournalIndex) throws(EventLogError) {
        guard let slot = segments.firstIndex(where: { $0.first == index.first }) else { return }
        let (name, bytes) = (FileNames.journalIndex(index.first, options.kind), index.file(to: end(of: slot), cluster: cluster))
        do {
            let file = try disk.open(name, create: true)
            defer { disk.close(file) }
            try disk.write(file, at: 0, bytes)
            segments[slot].indexBytes = UInt64(bytes.count)
        } catch {
            try? disk.remove(name)
            throw EventLogError(error)
        }
    }

    /// Removes an index, if there is one.
    func removeIndex(_ slot: Int) {
        guard segments[slot].indexBytes > 0 else { return }
        segments[slot].indexBytes = 0
        try? disk.remove(FileNames.journalIndex(segments[slot].first, options.kind))
    }

    /// Finds the indexes of complete files, and removes all others.
    func findIndexes(_ names: [String]) {
        for first in names.compactMap({ FileNames.journalIndexPosition($0, options.kind) }).sorted() {
            if let slot = segments.dropLast().firstIndex(where: { $0.first == first }), let bytes = sizeOfIndex(first), bytes > 0
            {
                segments[slot].indexBytes = bytes
            } else {
                try? disk.remove(FileNames.journalIndex(first, options.kind))
            }
        }
    }

    private func sizeOfIndex(_ first: UInt64) -> UInt64? {
        guard let file = try? disk.open(FileNames.journalIndex(first, options.kind), create: false) else { return nil }
        defer { disk.close(file) }
        return try? disk.size(file)
    }
}
