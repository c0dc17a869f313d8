/// Finds a job's slot by its board and id, mostly with one cache miss. An entry holds only 32 bits of the hash, so the caller
/// confirms a match by the job's record, which it is about to read anyway.
///
/// Extendible hashing over pages of 16 KiB: growth splits one page, and the first change after a copy (for a snapshot) copies one
/// page. Within a page, linear probing without tombstones.
///
/// In a large index, the way to an entry takes several cache misses. New jobs therefore stay in a flat table until another one
/// needs their place, and jobs that pass a backlog rarely reach the pages. Jobs that come in bulk are prefetched instead.
struct JobIndex: Sendable {
    private struct Entry: Sendable {
        var hash: UInt32
        /// `nowhere` if the entry is vacant.
        var slot: Slot

        static var vacant: Entry { Entry(hash: 0, slot: .nowhere) }
        var isUsed: Bool { slot != .nowhere }
        var home: Int { Int(hash) & JobIndex.mask }
    }

    private struct Page: Sendable {
        /// At least a quarter of them are vacant.
        var entries = ContiguousArray(repeating: Entry.vacant, count: JobIndex.mask + 1)
        var count = 0
        /// Its entries agree in this many of the bits that select a page.
        let depth: Int

        mutating func insert(_ entry: Entry) {
            var offset = entry.home
            while entries[offset].isUsed { offset = (offset + 1) & JobIndex.mask }
            entries[offset] = entry
            count += 1
        }

        mutating func remove(_ entry: Entry) {
            var hole = entry.home
            while entries[hole].slot != entry.slot {
                guard entries[hole].isUsed else { fatalError("slot \(entry.slot.raw) is not in the index") }
                hole = (hole + 1) & JobIndex.mask
            }
            // Move up the following entries that belong at or before the hole (Knuth, volume 3, section 6.4, algorithm R).
            var next = (hole + 1) & JobIndex.mask
            while entries[next].isUsed {
                if (next - entries[next].home) & JobIndex.mask >= (next - hole) & JobIndex.mask {
                    entries[hole] = entries[next]
                    hole = next
                }
                next = (next + 1) & JobIndex.mask
            }
            entries[hole] = .vacant
            count -= 1
        }
    }

    /// The low bits of a hash select an entry in its page, and the others select the page.
    private static var shift: Int { 11 }
    private static var mask: Int { 1 << shift - 1 }

    private var pages: ContiguousArray = [Page(depth: 0)]
    /// The number of the page for each hash. Its length is a power of two.
    private var directory: ContiguousArray<Int32> = [0]
    /// Empty while the index is small.
    private var newest: ContiguousArray<Entry> = []
    private let manyPages: Int
    /// Different in each process, so that clients can't choose ids that collide. The layout must never affect a result.
    private let keys = (
        UInt64(bitPattern: Int64(0.hashValue)), UInt64(bitPattern: Int64(1.hashValue)) | 1,
        UInt64(bitPattern: Int64(2.hashValue)) | 1
    )

    /// `manyPages`: the size at which the flat table is added; a power of two.
    init(manyPages: Int = 512) { self.manyPages = manyPages }

    var count: Int { pages.reduce(newest.count(where: \.isUsed)) { $0 + $1.count } }

    /// The slot that may be this job's and for which `isJob` is true.
    @inline(__always)
    func slot(_ board: BoardIndex, _ id: JobID, where isJob: (Slot) -> Bool) -> Slot? {
        let hash = hash(board, id)
        if !newest.isEmpty {
            let entry = newest[place(of: hash)]
            if entry.hash == hash, entry.isUsed, isJob(entry.slot) { return entry.slot }
        }
        let page = page(of: hash)
        var offset = Int(hash) & Self.mask
        while true {
            let entry = pages[page].entries[offset]
            guard entry.isUsed else { return nil }
            if entry.hash == hash, isJob(entry.slot) { return entry.slot }
            offset = (offset + 1) & Self.mask
        }
    }

    /// Brings the entries that finding and inserting these jobs will need into the processor's cache. Here the misses overlap,
    /// since no branch waits for them.
    @inline(never)
    func prefetch(_ jobs: () -> [(board: BoardIndex, id: JobID)]) {
        guard pages.count >= manyPages / 8 else { return }
        var lowest = Slot.nowhere.raw
        for job in jobs() {
            let hash = hash(job.board, job.id)
            lowest = min(lowest, pages[page(of: hash)].entries[Int(hash) & Self.mask].slot.raw)
            if !newest.isEmpty { lowest = min(lowest, newest[place(of: hash)].slot.raw) }
        }
        // Without a use, the compiler would drop the loads.
        guard lowest == Slot.nowhere.raw else { fatalError("the index has the slot \(lowest)") }
    }

    /// Precondition: the job is not in the index. `isPrefetched`: its page is in the cache, so it goes straight there.
    mutating func insert(_ board: BoardIndex, _ id: JobID, slot: Slot, isPrefetched: Bool = false) {
        var entry = Entry(hash: hash(board, id), slot: slot)
        if !isPrefetched, pages.count >= manyPages {
            // 2 MiB by default: several times the complete jobs that stay in memory.
            if newest.isEmpty { newest = ContiguousArray(repeating: .vacant, count: 512 * manyPages) }
            swap(&entry, &newest[place(of: entry.hash)])
            guard entry.isUsed else { return }
        }
        while 4 * pages[page(of: entry.hash)].count >= 3 * Self.mask { splitPage(of: entry.hash) }
        pages[page(of: entry.hash)].insert(entry)
    }

    /// Precondition: the job is in the index.
    mutating func remove(_ board: BoardIndex, _ id: JobID, slot: Slot) {
        let hash = hash(board, id)
        if !newest.isEmpty, newest[place(of: hash)].slot == slot {
            newest[place(of: hash)] = .vacant
        } else {
            pages[page(of: hash)].remove(Entry(hash: hash, slot: slot))
        }
    }

    private mutating func splitPage(of hash: UInt32) {
        let number = page(of: hash)
        let old = pages[number]
        guard Self.shift + old.depth < UInt32.bitWidth else { fatalError("too many jobs have the same hash") }
        let bit = 1 << old.depth
        if directory.count == bit { directory += directory }
        for index in stride(from: Int(hash) >> Self.shift & (bit - 1) | bit, to: directory.count, by: 2 * bit) {
            directory[index] = Int32(pages.count)
        }
        pages[number] = Page(depth: old.depth + 1)
        pages.append(Page(depth: old.depth + 1))
        for entry in old.entries where entry.isUsed { pages[page(of: entry.hash)].insert(entry) }
    }

    @inline(__always)
    private func page(of hash: UInt32) -> Int { Int(directory[Int(hash) >> Self.shift & (directory.count - 1)]) }

    @inline(__always)
    private func place(of hash: UInt32) -> Int { Int(hash) & (newest.count - 1) }

    /// Multiplies both halves and folds the product, as wyhash does. The last step mixes the board in.
    @inline(__always)
    private func hash(_ board: BoardIndex, _ id: JobID) -> UInt32 {
        let product = (id.high ^ keys.0).multipliedFullWidth(by: id.low ^ keys.1)
        let mixed = ((product.high ^ product.low) &+ UInt64(truncatingIfNeeded: board.raw)) &* keys.2
        return UInt32(mixed >> 32)
    }
}
