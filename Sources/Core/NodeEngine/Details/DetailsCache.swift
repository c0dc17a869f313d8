import BoardState
import DequeModule
package import Primitives

/// The large details that a node has in memory: the newest of those that jobs refer to, and those on their way to the files.
/// Details whose job ends while they are cached are never written.
package struct DetailsCache: Sendable {
    private struct Entry: Sendable {
        let reference: DetailsReference
        /// Nil once they are dropped.
        var bytes: [UInt8]?
        /// No file has them, and a job still refers to them.
        var needsFile = true
    }

    private let limit: Int
    /// In the order of their keys.
    private var entries: Deque<Entry> = []
    /// The number of entries that have their bytes, and the length of those.
    private var (count, bytes) = (0, 0)
    /// No job refers to these keys any more, but an answer of this turn may.
    private var ended: [UInt64] = []
    /// Only looked up.
    private var unwritten: [UInt64: LargeDetails] = [:]
    private(set) var unwrittenBytes = 0
    /// The keys of `unwritten` to which no job refers any more.
    private(set) var unneeded: Set<UInt64> = []

    package init(limit: Int) { self.limit = limit }

    subscript(reference: DetailsReference) -> [UInt8]? {
        if let offset = offset(of: reference.key), entries[offset].reference == reference { return entries[offset].bytes }
        return unwritten[reference.key].flatMap { $0.reference == reference ? $0.bytes : nil }
    }

    /// Of the details that the files will get, or don't need.
    var keys: Set<UInt64> { Set(unwritten.keys).union(entries.lazy.filter(\.needsFile).map(\.reference.key)) }

    /// The most that the files have yet to get.
    var unfiledBytes: Int { bytes + unwrittenBytes }

    func unwrittenKeys(where isChosen: (DetailsReference) -> Bool) -> Set<UInt64> {
        Set(unwritten.values.map(\.reference).filter(isChosen).map(\.key))
    }

    /// Returns what the changes mean for the disk.
    mutating func take(_ changes: DetailsChanges) -> DetailsGrowth.Step {
        var step = DetailsGrowth.Step()
        for details in changes.added {
            entries.append(Entry(reference: details.reference, bytes: details.bytes))
            step.added += details.bytes.count
        }
        count += changes.added.count
        bytes += step.added
        for reference in changes.ended where end(reference.key) { step.ended += Int(reference.length) }
        for reference in changes.purged where end(reference.key) { step.purged += Int(reference.length) }
        if !unwritten.isEmpty { unneeded.formUnion((changes.ended + changes.purged).map(\.key).filter(unwritten.keys.contains)) }
        return step
    }

    /// Another state takes the place of the one that has set them.
    mutating func endAll() { for key in entries.map(\.reference.key) { _ = end(key) } }

    /// Drops what has ended, and the oldest details beyond the limit. Returns those of them that the files must get.
    mutating func trim() -> [LargeDetails] {
        for key in ended { if let offset = offset(of: key) { drop(at: offset) } }
        ended.removeAll(keepingCapacity: true)
        var leaving: [LargeDetails] = []
        // Well below the limit, so that the files get large writes.
        let target = bytes > limit ? limit - limit / 8 : limit
        while let first = entries.first, first.bytes == nil || bytes > target {
            if let details = spill(at: 0) { leaving.append(details) }
            drop(at: 0)
            entries.removeFirst()
        }
        if entries.count > 2 * count + 64 { entries.removeAll { $0.bytes == nil } }
        return leaving
    }

    /// Returns all details that the files must get. They stay cached.
    package mutating func flush() -> [LargeDetails] { entries.indices.compactMap { spill(at: $0) } }

    /// Keeps details until the files have them.
    mutating func keepUntilStored(_ details: LargeDetails) {
        if unwritten.updateValue(details, forKey: details.key) == nil { unwrittenBytes += details.bytes.count }
    }

    mutating func stored(_ keys: [UInt64]) {
        for key in keys { unwrittenBytes -= unwritten.removeValue(forKey: key)?.bytes.count ?? 0 }
        if !unneeded.isEmpty { unneeded.subtract(keys) }
    }

    /// Returns whether a file has them, or will.
    private mutating func end(_ key: UInt64) -> Bool {
        guard let offset = offset(of: key) else { return true }
        ended.append(key)
        return !exchange(&entries[offset].needsFile, with: false)
    }

    private mutating func spill(at offset: Int) -> LargeDetails? {
        guard exchange(&entries[offset].needsFile, with: false), let bytes = entries[offset].bytes else { return nil }
        let details = LargeDetails(entries[offset].reference, checked: bytes)
        keepUntilStored(details)
        return details
    }

    private mutating func drop(at offset: Int) {
        guard let dropped = entries[offset].bytes.take() else { return }
        count -= 1
        bytes -= dropped.count
    }

    private func offset(of key: UInt64) -> Int? {
        let offset = entries.firstIndex(bisecting: { $0.reference.key >= key })
        return offset < entries.count && entries[offset].reference.key == key ? offset : nil
    }
}
