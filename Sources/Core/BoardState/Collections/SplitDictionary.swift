/// A dictionary in parts of about 256 entries. Growth splits one part into two (linear hashing), and the first change after a
/// copy (for a snapshot) copies one part. A standard dictionary with 100,000 entries takes 20 ms to grow, and a node answers
/// nothing meanwhile.
///
/// Uses Swift's own hash, under which equal strings have equal hashes even if their bytes differ. It is different in each
/// process, so results must not depend on the parts nor on the order of entries.
package struct SplitDictionary<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    @inlinable static var entriesPerPart: Int { 256 }

    @usableFromInline var parts: ContiguousArray<[Key: Value]> = [[:]]
    @usableFromInline var length = 0

    @inlinable package init() {}

    @inlinable package var count: Int { length }
    @inlinable package var isEmpty: Bool { length == 0 }

    @inlinable package subscript(key: Key) -> Value? {
        get { parts[part(of: key)][key] }
        _modify {
            let part = part(of: key)
            let before = parts[part].count
            defer { changed(part, from: before) }
            yield &parts[part][key]
        }
    }

    @inlinable package subscript(key: Key, default value: @autoclosure () -> Value) -> Value {
        get { parts[part(of: key)][key] ?? value() }
        _modify {
            let part = part(of: key)
            let before = parts[part].count
            defer { changed(part, from: before) }
            yield &parts[part][key, default: value()]
        }
    }

    @inlinable package mutating func removeValue(forKey key: Key) -> Value? {
        let part = part(of: key)
        guard let value = parts[part].removeValue(forKey: key) else { return nil }
        changed(part, from: parts[part].count + 1)
        return value
    }

    /// Calls `body` with each entry, in no order.
    @inlinable package func forEach(_ body: (Key, Value) -> Void) {
        guard length > 0 else { return }
        for part in parts { for (key, value) in part { body(key, value) } }
    }

    @inlinable func part(of key: Key) -> Int {
        guard parts.count > 1 else { return 0 }
        let hash = UInt(bitPattern: key.hashValue) >> 8
        // Parts before the next one to split were already split in this round, so their index has one more bit.
        let whole = 1 << roundBits
        let part = Int(hash & UInt(whole - 1))
        return part < parts.count - whole ? Int(hash & UInt(2 * whole - 1)) : part
    }

    /// The number of parts at the start of the current round is this power of two.
    @inlinable var roundBits: Int { Int.bitWidth - parts.count.leadingZeroBitCount - 1 }

    @inlinable mutating func changed(_ part: Int, from before: Int) {
        length += parts[part].count - before
        if parts.count > 1, parts[part].isEmpty { parts[part] = [:] }
        if length > parts.count * Self.entriesPerPart { splitNext() }
    }

    /// Splits the next part into two.
    @inlinable mutating func splitNext() {
        let source = parts.count - 1 << roundBits
        let entries = parts[source]
        parts.append([:])
        let target = parts.count - 1
        var kept: [Key: Value] = [:]
        var moved: [Key: Value] = [:]
        for (key, value) in entries {
            if part(of: key) == target { moved[key] = value } else { kept[key] = value }
        }
        parts[source] = kept
        parts[target] = moved
    }
}
