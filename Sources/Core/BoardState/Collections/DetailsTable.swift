import DequeModule

/// The details of the jobs, by slot.
///
/// A new job's details stay in their own array, which its answers share without a copy. Small ones that are still there many jobs
/// later belong to a backlog, and are packed into one array for each page, which saves 40 to 50 bytes each.
struct DetailsTable: Sendable {
    private struct Page: Sendable {
        private struct Place: Sendable {
            var start = 0 as UInt16
            var count = 0 as UInt16

            var range: Range<Int> { Int(start)..<Int(start) + Int(count) }
        }

        /// So that a page's packed bytes can be counted in 16 bits.
        private static var largestPacked: Int { Int(UInt16.max) / DetailsTable.pageLength }

        // `loose` and `places` have an element for each slot, or none at all.
        private var loose: ContiguousArray<[UInt8]> = []
        private var places: ContiguousArray<Place> = []
        private(set) var packed: [UInt8] = []
        /// How much of `packed` is in use: at least half.
        private var used = 0

        @inline(__always)
        private func isPacked(_ index: Int) -> Bool { !places.isEmpty && places[index].count > 0 }

        subscript(index: Int) -> [UInt8] {
            @inline(__always) get { isPacked(index) ? Array(packed[places[index].range]) : loose.isEmpty ? [] : loose[index] }
        }

        @inline(__always)
        func count(at index: Int) -> Int { isPacked(index) ? Int(places[index].count) : loose.isEmpty ? 0 : loose[index].count }

        @inline(__always)
        func withBytes(at index: Int, _ body: (UnsafeRawBufferPointer) -> Void) {
            guard isPacked(index) else { return self[index].withUnsafeBytes(body) }
            packed.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[places[index].range])) }
        }

        mutating func put(_ details: consuming [UInt8], at index: Int) {
            if loose.isEmpty { loose = ContiguousArray(repeating: [], count: DetailsTable.pageLength) }
            loose[index] = details
        }

        mutating func take(at index: Int) -> [UInt8] {
            var details: [UInt8] = []
            if isPacked(index) {
                details = self[index]
                used -= details.count
                places[index] = Place()
                if 2 * used < packed.count { pack() }
            } else if !loose.isEmpty {
                swap(&details, &loose[index])
            }
            return details
        }

        var isWorthPacking: Bool { loose.count { (1...Self.largestPacked).contains($0.count) } >= DetailsTable.pageLength / 2 }

        mutating func pack() {
            let small = (0..<DetailsTable.pageLength).filter { (1...Self.largestPacked).contains(count(at: $0)) }
            var bytes: [UInt8] = []
            var moved = ContiguousArray(repeating: Place(), count: small.isEmpty ? 0 : DetailsTable.pageLength)
            bytes.reserveCapacity(small.reduce(0) { $0 + count(at: $1) })
            for index in small {
                moved[index] = Place(start: UInt16(bytes.count), count: UInt16(count(at: index)))
                if isPacked(index) {
                    bytes += packed[places[index].range]
                } else {
                    bytes += loose[index]
                    loose[index] = []
                }
            }
            packed = bytes
            places = moved
            used = bytes.count
            // A key path to `isEmpty` would be interpreted for each element.
            if loose.allSatisfy({ $0.isEmpty }) { loose = [] }
        }
    }

    private static var pageLength: Int { 128 }

    private var pages = Pages<Page>()
    /// The page of every 128th job that was put in lately.
    private var recent: Deque<Int32> = []
    private var puts: UInt32 = 0
    private let loosePages: Int32

    /// `loosePages`: for how many pages of later jobs a job's details stay as they are.
    init(loosePages: Int32 = 128) { self.loosePages = loosePages }

    /// For tests of the memory that it takes.
    var packedBytes: Int { pages.reduce(0) { $0 + $1.packed.count } }

    @inline(__always)
    private static func place(of slot: Slot) -> (page: Int, index: Int) { (slot.offset / pageLength, slot.offset % pageLength) }

    subscript(slot: Slot) -> [UInt8] {
        let (page, index) = Self.place(of: slot)
        return pages[page][index]
    }

    @inline(__always)
    func count(of slot: Slot) -> Int {
        let (page, index) = Self.place(of: slot)
        return pages[page].count(at: index)
    }

    /// Unlike the subscript, it doesn't copy packed details.
    @inline(__always)
    func withBytes(of slot: Slot, _ body: (UnsafeRawBufferPointer) -> Void) {
        let (page, index) = Self.place(of: slot)
        pages[page].withBytes(at: index, body)
    }

    /// Precondition: the slot has none, and all lower slots have been used.
    mutating func put(_ details: consuming [UInt8], in slot: Slot) {
        let (page, index) = Self.place(of: slot)
        if page == pages.count { pages.append(Page()) }
        if !details.isEmpty { pages[page].put(details, at: index) }
        puts &+= 1
        guard Int(puts) % Self.pageLength == 0 else { return }
        recent.append(Int32(page))
        guard recent.count > loosePages else { return }
        let old = Int(recent.removeFirst())
        if pages[old].isWorthPacking { pages[old].pack() }
    }

    /// Leaves the slot without details.
    mutating func take(from slot: Slot) -> [UInt8] {
        let (page, index) = Self.place(of: slot)
        return pages[page].take(at: index)
    }
}
