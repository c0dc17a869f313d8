import Primitives

/// Consecutive copies of a `DetailsCatalog`, sorted by key. A page allocates little more memory than its rows need.
struct CatalogPage: Sendable {
    /// A `DetailsCopy` in 20 bytes. A key of 64 bits would align it to 24.
    private struct Row {
        let (upperKey, lowerKey, file, offset, size): (UInt32, UInt32, UInt32, UInt32, UInt32)

        init(_ copy: DetailsCopy) {
            upperKey = UInt32(copy.key >> 32)
            lowerKey = UInt32(truncatingIfNeeded: copy.key)
            file = copy.file
            offset = copy.offset
            size = copy.size
        }

        var key: UInt64 { UInt64(upperKey) << 32 | UInt64(lowerKey) }
        var copy: DetailsCopy { DetailsCopy(key: key, file: file, offset: offset, size: size) }
    }

    /// A page is split at this many copies.
    static let limit = 256
    /// A page grows by this many rows at a time, where an array would double.
    private static let step = 8
    /// What an allocation costs besides its elements.
    private static let overheadBytes = 48

    private var rows: [Row] = []
    /// The last row's key, repeated here so that a search among pages doesn't touch their rows.
    private(set) var lastKey: UInt64 = 0
    /// A filter of the files that this page has had copies from: one bit for each file number modulo 64. With it, work on one
    /// file skips most pages.
    private var fileBits: UInt64 = 0

    init() {}

    /// `parts`: consecutive rows.
    private init(_ parts: ArraySlice<Row>...) {
        rows.reserveCapacity(parts.reduce(0) { $0 + $1.count })
        for part in parts { rows += part }
        lastKey = rows.last?.key ?? 0
        fileBits = rows.reduce(0) { $0 | Self.bit(of: $1.file) }
    }

    var count: Int { rows.count }
    var memoryBytes: Int { Self.overheadBytes + rows.capacity * MemoryLayout<Row>.stride }

    func mayHave(file: UInt32) -> Bool { fileBits & Self.bit(of: file) != 0 }

    func appendCopies(of key: UInt64, to found: inout [DetailsCopy]) {
        for row in rows[firstRow(reaching: key)...].prefix(while: { $0.key == key }) { found.append(row.copy) }
    }

    func appendCopies(inFile file: UInt32, to found: inout [DetailsCopy]) {
        for row in rows where row.file == file { found.append(row.copy) }
    }

    /// Inserts the copy before the other copies of its key.
    mutating func insert(_ copy: DetailsCopy) {
        if rows.count == rows.capacity { rows.reserveCapacity(rows.count + Self.step) }
        rows.insert(Row(copy), at: firstRow(reaching: copy.key))
        lastKey = max(lastKey, copy.key)
        fileBits |= Self.bit(of: copy.file)
    }

    /// Keeps the lower half, and returns the upper one.
    mutating func splitIfFull() -> CatalogPage? {
        guard rows.count >= Self.limit else { return nil }
        let upper = CatalogPage(rows[(rows.count / 2)...])
        self = CatalogPage(rows[..<(rows.count / 2)])
        return upper
    }

    func joined(with next: CatalogPage) -> CatalogPage { CatalogPage(rows[...], next.rows[...]) }

    /// Returns false if the page doesn't have the copy.
    mutating func remove(_ copy: DetailsCopy) -> Bool {
        guard let slot = rows.firstIndex(where: { $0.copy == copy }) else { return false }
        self = CatalogPage(rows[..<slot], rows[(slot + 1)...])
        return true
    }

    /// Returns the copies that it has removed.
    mutating func remove(where isRemoved: (DetailsCopy) -> Bool) -> [DetailsCopy] {
        let removed = rows.lazy.map(\.copy).reduce(into: []) { if isRemoved($1) { $0.append($1) } } as [DetailsCopy]
        if !removed.isEmpty { self = CatalogPage(rows.filter { !isRemoved($0.copy) }[...]) }
        return removed
    }

    private func firstRow(reaching key: UInt64) -> Int { rows.firstIndex(bisecting: { $0.key >= key }) }

    private static func bit(of file: UInt32) -> UInt64 { 1 &<< UInt64(file % 64) }
}

extension RandomAccessCollection where Index == Int {
    /// The first index whose element meets the condition, or `endIndex`. Precondition: all later ones meet it too.
    package func firstIndex(bisecting isMet: (Element) -> Bool) -> Int {
        var low = startIndex
        var high = endIndex
        while low < high {
            let middle = (low + high) / 2
            if isMet(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
