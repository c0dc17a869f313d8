import Consensus

/// Finds positions in one archive file by a hash, such as a job's. `ArchiveFiles` does not read payloads, so its user provides
/// the entries.
package struct ArchiveIndex: Sendable, Equatable {
    package typealias Entry = (hash: UInt32, position: UInt64)

    /// The file's first position.
    let first: UInt64
    /// A hash in the upper half of each, and in the lower half the position, counted from `first`.
    private(set) var entries: [UInt64] = []

    init(first: UInt64) { self.first = first }

    /// Precondition: they follow the earlier ones, in order of their positions.
    mutating func add(_ new: [Entry]) {
        for entry in new where entry.position - first < UInt32.max {
            entries.append(UInt64(entry.hash) << 32 | (entry.position - first))
        }
    }

    func entries(with hashes: [UInt32]) -> [UInt64] {
        // A table of the hashes' first bits is much quicker than a set, and rules out nearly all entries.
        var table = [UInt64](repeating: 0, count: 1024)
        for hash in hashes { table[Int(hash >> 22)] |= 1 << UInt64((hash >> 16) & 63) }
        let set = Set(hashes)
        return entries.filter { table[Int($0 >> 54)] & (1 << (($0 >> 48) & 63)) != 0 && set.contains(UInt32($0 >> 32)) }
    }

    /// A radix sort by the hashes, which takes a fraction of the time of `sorted()`. It is stable, and the entries were added in
    /// the order of their positions.
    private var sortedEntries: [UInt64] {
        var sorted = entries
        var spare = entries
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

    /// The pages of the index as a file. `end`: the position after the last event of the archive file.
    func file(to end: UInt64, cluster: UInt64) -> [UInt8] {
        let sorted = sortedEntries
        let count = max(1, (sorted.count + ArchiveIndexPage.entryCount - 1) / ArchiveIndexPage.entryCount)
        return (0..<count).flatMap { number in
            let start = number * ArchiveIndexPage.entryCount
            return ArchiveIndexPage(number: number, count: count, events: first..<end, cluster: cluster)
                .encoded(sorted[start..<min(sorted.count, start + ArchiveIndexPage.entryCount)])
        }
    }
}

/// A page of an index file:
///
///     0  digest of what follows, the positions where the file's events begin and end, the cluster, the page's number, and the
///        number of pages
///     16  entries in ascending order, u64 each; the rest of the last page is filled with ones
struct ArchiveIndexPage {
    static let byteCount = 4096
    static let entryCount = (byteCount - digestBytes) / 8
    private static let digestBytes = 16

    var number: Int
    var count: Int
    /// The positions of the events in the archive file. If some were cut off, the index is no longer valid.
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
