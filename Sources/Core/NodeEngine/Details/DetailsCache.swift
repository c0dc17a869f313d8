import BoardState
import DequeModule
package import Primitives

/// The large details that a node has in memory: the newest of those that jobs refer to, and those on their way to the files.
/// Details whose job ends while they are cached are never written.
package struct DetailsCache: Sendable {
    private struct Entry: Sendable {
        let reference: DetailsReference
        /// Nil once the details are dropped from the cache.
        var bytes: [UInt8]?
        /// The details are in no file yet, and a job still refers to them.
        var needsFile = true
    }

    private let limit: Int
    /// Sorted by key, so the oldest come first.
    private var entries: Deque<Entry> = []
    /// The number of entries that still have their bytes, and the total of those bytes.
    private var count = 0
    private var bytes = 0
    /// The keys of details that no job refers to any more. They stay until `trim`, since an answer of this turn may need them.
    private var ended: [UInt64] = []
    /// Details that were given to the files and are not written yet, by key. Only looked up.
    private var unwritten: [UInt64: LargeDetails] = [:]
    private(set) var unwrittenBytes = 0
    /// The keys of `unwritten` to which no job refers any more.
    private(set) var unneeded: Set<UInt64> = []

    package init(limit: Int) { self.limit = limit }

    subscript(reference: DetailsReference) -> [UInt8]? {
        if let offset = offset(of: reference.key), entries[offset].reference == reference { return entries[offset].bytes }
        return unwritten[reference.key].flatMap { $0.reference == reference ? $0.bytes : nil }
    }

    /// The keys that an audit must not report as missing: their details will still be written, unless their jobs end first.
    var keys: Set<UInt64> { Set(unwritten.keys).union(entries.lazy.filter(\.needsFile).map(\.reference.key)) }

    /// An upper bound of the bytes that remain to be written to the files.
    var unfiledBytes: Int { bytes + unwrittenBytes }

    func unwrittenKeys(where isChosen: (DetailsReference) -> Bool) -> Set<UInt64> {
        Set(unwritten.values.map(\.reference).filter(isChosen).map(\.key))
    }

    /// Caches new details, and notes those whose jobs have ended. Returns how many bytes were added, and how many became unused
    /// in the files.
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

    /// Treats all cached details as ended, since another state replaces the one that has set them.
    mutating func endAll() { for key in entries.map(\.reference.key) { _ = end(key) } }

    /// Drops ended details, and the oldest ones beyond the limit. Returns the dropped details that must be written to the files.
    mutating func trim() -> [LargeDetails] {
        for key in ended { if let offset = offset(of: key) { drop(at: offset) } }
        ended.removeAll(keepingCapacity: true)
        var leaving: [LargeDetails] = []
        // A full cache is trimmed well below its limit, so that the files get large writes.
        let target = bytes > limit ? limit - limit / 8 : limit
        while let first = entries.first, first.bytes == nil || bytes > target {
            if let details = spill(at: 0) { leaving.append(details) }
            drop(at: 0)
            entries.removeFirst()
        }
        if entries.count > 2 * count + 64 { entries.removeAll { $0.bytes == nil } }
        return leaving
    }

    /// Returns all details that must still be written to the files. They stay cached.
    package mutating func flush() -> [LargeDetails] { entries.indices.compactMap { spill(at: $0) } }

    /// Keeps details until the files have them.
    mutating func keepUntilStored(_ details: LargeDetails) {
        if unwritten.updateValue(details, forKey: details.key) == nil { unwrittenBytes += details.bytes.count }
    }

    mutating func stored(_ keys: [UInt64]) {
        for key in keys { unwrittenBytes -= unwritten.removeValue(forKey: key)?.bytes.count ?? 0 }
        if !unneeded.isEmpty { unneeded.subtract(keys) }
    }

    /// Notes that no job refers to the key's details. Returns whether they are in a file, or on their way to one.
    private mutating func end(_ key: UInt64) -> Bool {
        guard let offset = offset(of: key) else { return true }
        ended.append(key)
        return !exchange(&entries[offset].needsFile, with: false)
    }

    /// Returns the entry's details if they still need a file, and keeps them until they are written.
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
