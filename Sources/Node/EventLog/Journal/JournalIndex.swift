import Consensus

/// Which events of one journal file ended a job, by a hash of the job. With it, the last event of a job is found that the board
/// has forgotten. The journal does not read events, so its user fills this.
package struct JournalIndex: Sendable, Equatable {
    /// The position of the file's first event.
    package let first: UInt64
    /// The events before this position have been examined.
    package private(set) var next: UInt64
    /// A hash in the upper half of each, and in the lower half the event's position, counted from `first`.
    private var entries: [UInt64] = []

    package init(first: UInt64) {
        self.first = first
        next = first
    }

    /// Examines the next event; others are ignored. `ended`: the hash of the job that it ended.
    package mutating func add(_ position: UInt64, ended job: UInt32?) {
        guard position == next else { return }
        next += 1
        if let job, position - first < UInt32.max { entries.append(UInt64(job) << 32 | (position - first)) }
    }

    /// Adds an entry for a position from that of the last one on. `skip` must follow.
    package mutating func insert(_ hash: UInt32, at position: UInt64) {
        if position >= next, position - first < UInt32.max { entries.append(UInt64(hash) << 32 | (position - first)) }
    }

    /// Leaves out events that can't be read.
    package mutating func skip(to position: UInt64) { next = max(next, position) }

    /// The last event before a position that ended a job with this hash; nil if there is none.
    package func last(_ job: UInt32, before position: UInt64) -> UInt64? {
        let found = entries.last { $0 >> 32 == UInt64(job) && first + $0 & UInt64(UInt32.max) < position }
        return found.map { first + $0 & UInt64(UInt32.max) }
    }

    /// A radix sort by the hashes, which takes a fraction of the time of `sorted()`. It is stable, and the entries were added in
    /// the order of their positions.
    private var sortedEntries: [UInt64] {
        var (sorted, spare) = (entries, entries)
        for shift: UInt64 in [32, 40, 48, 56] {
            var starts = [Int](repeating: 0, count: 257)
            for entry in sorted { starts[Int((entry >> shift) & 0xff) + 1] += 1 }
            for byte in 1..<256 { starts[byte] += starts[byte - 1] }
            for entry in sorted {
                let byte = Int((entry >> shift) & 0xff)
                spare[starts[byte]] = entry
                starts[byte] += 1
            }
            swap(&sorted, &spare)
        }
        return sorted
    }

    /// The pages of the index as a file. `end`: the position after the last event of the journal file.
    func file(to end: UInt64, cluster: UInt64) -> [UInt8] {
        let sorted = sortedEntries
        let count = max(1, (sorted.count + JournalIndexPage.entryCount - 1) / JournalIndexPage.entryCount)
        return (0..<count).flatMap { number in
            let start = number * JournalIndexPage.entryCount
            return JournalIndexPage(number: number, count: count, events: first..<end, cluster: cluster)
                .encoded(sorted[start..<min(sorted.count, start + JournalIndexPage.entryCount)])
        }
    }
}

/// A page of an index file:
///
///     0  digest of what follows, the positions where the file's events begin and end, the cluster, the page's number, and the
///        number of pages
///     16  entries in ascending order, u64 each; the rest of the last page is filled with ones
struct JournalIndexPage {
    static let byteCount = 4096
    static let entryCount = (byteCount - digestBytes) / 8
    private static let digestBytes = 16

    var number: Int
    var count: Int
    /// The positions of the events in the journal file. If some were cut off, the index is no longer valid.
    var events: Range<UInt64>
    var cluster: UInt64

    func encoded(_ entries: some Collection<UInt64>) -> [UInt8] {
        var bytes = [UInt8](repeating: 0xff, count: Self.byteCount)
        bytes.withUnsafeMutableBytes { bytes in
            for (offset, entry) in entries.enumerated() { bytes.put(entry, at: Self.digestBytes + 8 * offset) }
            bytes.put(digest(of: UnsafeRawBufferPointer(bytes)), at: 0)
        }
        return bytes
    }

    /// The entries of a page, with those that fill it; nil if it is not what was written.
    func entries(in bytes: [UInt8]) -> [UInt64]? {
        guard bytes.count == Self.byteCount else { return nil }
        return bytes.withUnsafeBytes { bytes in
            guard bytes.digest(at: 0) == digest(of: bytes) else { return nil }
            return (0..<Self.entryCount).map { bytes.integer(at: Self.digestBytes + 8 * $0) }
        }
    }

    private func digest(of page: UnsafeRawBufferPointer) -> Digest {
        let place = [events.lowerBound, events.upperBound, cluster, UInt64(number), UInt64(count)].map(\.littleEndian)
        return place.withUnsafeBytes { Hashing.digest(page.part(Self.digestBytes..<page.count), $0) }
    }
}
