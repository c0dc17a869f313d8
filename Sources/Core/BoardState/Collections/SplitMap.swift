/// Maps a job's board and id to its slot. An id is unique on its board only. Split into 2,048 tables by bits of the hash, so that
/// the first change after a copy (for a snapshot) copies only one table, and growth rehashes only one.
///
/// Open addressing with linear probing and without tombstones. A look-up touches one or two cache lines, while a standard
/// dictionary touches four. Each command looks up its job, on the leader twice.
struct SplitMap: Sendable {
    private struct Entry: Sendable {
        var id: JobID
        /// Negative if the entry is vacant.
        var slot: Int32
        var board: Int32

        static let vacant = Entry(id: JobID(high: 0, low: 0), slot: -1, board: -1)
    }

    private struct Table: Sendable {
        /// The number of entries is 0 or a power of two. At least a quarter of them are vacant.
        var entries: ContiguousArray<Entry> = []
        var count = 0
    }

    private static let tables = 2048

    private var tables = ContiguousArray(repeating: Table(), count: Self.tables)
    /// Random hash keys, different in each process, so that clients can't choose ids that collide. They affect only the layout of
    /// the tables, which are never iterated.
    private let keys = (
        UInt64(bitPattern: Int64(0.hashValue)), UInt64(bitPattern: Int64(1.hashValue)) | 1,
        UInt64(bitPattern: Int64(2.hashValue)) | 1
    )
    private(set) var count = 0

    /// The slot of the job; nil if there is none.
    subscript(board: Int32, id: JobID) -> Int32? {
        get {
            let hash = hash(board, id)
            let table = table(hash)
            guard let offset = offset(of: board, id, hash, tables[table].entries), tables[table].entries[offset].slot >= 0 else {
                return nil
            }
            return tables[table].entries[offset].slot
        }
        set {
            if let newValue { set(board, id, newValue) } else { remove(board, id) }
        }
    }

    private mutating func set(_ board: Int32, _ id: JobID, _ slot: Int32) {
        guard slot >= 0 else { fatalError("a slot is counted from 0") }
        let hash = hash(board, id)
        let table = table(hash)
        if let offset = offset(of: board, id, hash, tables[table].entries), tables[table].entries[offset].slot >= 0 {
            tables[table].entries[offset].slot = slot
            return
        }
        if 4 * (tables[table].count + 1) > 3 * tables[table].entries.count { grow(table) }
        guard let offset = offset(of: board, id, hash, tables[table].entries) else {
            fatalError("a table is full after it has grown")
        }
        tables[table].entries[offset] = Entry(id: id, slot: slot, board: board)
        tables[table].count += 1
        count += 1
    }

    private mutating func remove(_ board: Int32, _ id: JobID) {
        let hash = hash(board, id)
        let table = table(hash)
        guard var hole = offset(of: board, id, hash, tables[table].entries), tables[table].entries[hole].slot >= 0 else {
            return
        }
        let mask = tables[table].entries.count - 1
        var next = hole
        // Move up the entries after the vacant one that belong at or before it (Knuth, volume 3, section 6.4, algorithm R).
        while true {
            next = (next + 1) & mask
            let entry = tables[table].entries[next]
            guard entry.slot >= 0 else { break }
            let home = Self.home(self.hash(entry.board, entry.id), mask)
            guard (next - home) & mask >= (next - hole) & mask else { continue }
            tables[table].entries[hole] = entry
            hole = next
        }
        tables[table].entries[hole] = .vacant
        tables[table].count -= 1
        count -= 1
    }

    private mutating func grow(_ table: Int) {
        let old = tables[table].entries
        tables[table].entries = ContiguousArray(repeating: .vacant, count: max(8, 2 * old.count))
        for entry in old where entry.slot >= 0 {
            guard let offset = offset(of: entry.board, entry.id, hash(entry.board, entry.id), tables[table].entries) else {
                continue
            }
            tables[table].entries[offset] = entry
        }
    }

    /// The index of the id, or of the vacant entry where it would be inserted; nil if the table has no entries.
    @inline(__always)
    private func offset(of board: Int32, _ id: JobID, _ hash: UInt64, _ entries: ContiguousArray<Entry>) -> Int? {
        guard !entries.isEmpty else { return nil }
        let mask = entries.count - 1
        var offset = Self.home(hash, mask)
        while entries[offset].slot >= 0, entries[offset].id != id || entries[offset].board != board {
            offset = (offset + 1) & mask
        }
        return offset
    }

    @inline(__always)
    private static func home(_ hash: UInt64, _ mask: Int) -> Int {
        Int(truncatingIfNeeded: hash >> 11) & mask
    }

    @inline(__always)
    private func table(_ hash: UInt64) -> Int {
        Int(truncatingIfNeeded: hash & UInt64(Self.tables - 1))
    }

    /// Combines both halves with the keys, multiplies them and folds the product, as wyhash does.
    @inline(__always)
    private func hash(_ board: Int32, _ id: JobID) -> UInt64 {
        let product = (id.high ^ keys.0).multipliedFullWidth(by: id.low ^ keys.1)
        return (product.high ^ product.low) &+ UInt64(truncatingIfNeeded: board) &* keys.2
    }
}
