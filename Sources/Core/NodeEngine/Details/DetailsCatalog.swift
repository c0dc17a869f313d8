package import Primitives

/// The index of a node's details files: it finds the records (*copies*) of a key. Any record may be in any file, even twice.
///
/// All copies are in one list, sorted by key, so a look-up doesn't depend on how many files overlap. That list is cut into small
/// pages, so no change moves or allocates much at once. A copy takes about 21 bytes.
package struct DetailsCatalog: Sendable {
    package struct File: Sendable, Equatable {
        package let number: UInt32
        /// The file's size. For the open file, this is the end of its last record.
        package fileprivate(set) var bytes: UInt64 = 0
        /// The bytes of the file's copies, without the forgotten ones.
        package fileprivate(set) var recordBytes: UInt64 = 0
        /// The file is complete and synced, so its records survive a loss of power.
        package fileprivate(set) var isClosed = false
        /// The file has records that the catalog has forgotten.
        package fileprivate(set) var hasSurplus = false
    }

    /// No page is empty. The copies of one key may continue on the next page.
    private var pages: [CatalogPage] = []
    /// Walked only in the order of `files`.
    private var filesByNumber: [UInt32: File] = [:]
    /// The number of copies.
    package private(set) var count = 0
    /// The size of all files.
    package private(set) var bytes: UInt64 = 0

    package init() {}

    // MARK: Questions

    /// All files, sorted by number.
    package var files: [File] { filesByNumber.values.sorted { $0.number < $1.number } }

    /// The copies of a key, the newest first.
    package func copies(of key: UInt64) -> [DetailsCopy] {
        var found: [DetailsCopy] = []
        for page in pages[firstPage(reaching: key)...] {
            page.appendCopies(of: key, to: &found)
            if page.lastKey > key { break }
        }
        return found
    }

    package subscript(file number: UInt32) -> File? { filesByNumber[number] }

    /// The copies in a file, sorted by key.
    package func copies(inFile number: UInt32) -> [DetailsCopy] {
        var found: [DetailsCopy] = []
        for page in pages where page.mayHave(file: number) { page.appendCopies(inFile: number, to: &found) }
        return found
    }

    /// The memory that the pages have allocated.
    var memoryBytes: Int { pages.reduce(pages.capacity * MemoryLayout<CatalogPage>.stride) { $0 + $1.memoryBytes } }

    // MARK: Changes

    /// Adds records that were appended to the open file, or found in another. Precondition: none of them is in the catalog yet.
    package mutating func add(_ copies: [DetailsCopy]) {
        for copy in copies {
            change(copy.file) { file in
                file.bytes = max(file.bytes, copy.end)
                file.recordBytes = file.recordBytes + UInt64(copy.size)
            }
            if pages.isEmpty { pages = [CatalogPage()] }
            let slot = min(firstPage(reaching: copy.key), pages.count - 1)
            pages[slot].insert(copy)
            if let upper = pages[slot].splitIfFull() { pages.insert(upper, at: slot + 1) }
        }
        count += copies.count
    }

    /// Notes that the file is durable and has this size. It may have no records.
    package mutating func close(file number: UInt32, bytes: UInt64) {
        change(number) {
            $0.bytes = bytes
            $0.isClosed = true
        }
    }

    /// Forgets a damaged copy, which still takes its space in the file. Does nothing if the copy is unknown.
    package mutating func forget(_ copy: DetailsCopy) {
        for slot in firstPage(reaching: copy.key)..<pages.count {
            if pages[slot].remove(copy) {
                if pages[slot].count == 0 { pages.remove(at: slot) }
                return forgot(copy)
            }
            if pages[slot].lastKey > copy.key { return }
        }
    }

    /// Forgets a file with all its copies. Does nothing if it is unknown.
    package mutating func forget(file number: UInt32) {
        guard let file = filesByNumber.removeValue(forKey: number) else { return }
        bytes -= file.bytes
        for slot in pages.indices where pages[slot].mayHave(file: number) {
            count -= pages[slot].remove { $0.file == number }.count
        }
        joinPages()
    }

    /// Forgets all copies of these keys, which still take their space in the files.
    package mutating func forget(keys isDead: (UInt64) -> Bool) {
        for slot in pages.indices { for copy in pages[slot].remove(where: { isDead($0.key) }) { forgot(copy) } }
        joinPages()
    }

    private mutating func forgot(_ copy: DetailsCopy) {
        change(copy.file) {
            $0.recordBytes = $0.recordBytes - UInt64(copy.size)
            $0.hasSurplus = true
        }
        count -= 1
    }

    private mutating func joinPages() {
        var kept = 0
        for slot in pages.indices {
            // Otherwise each job that outlasts its neighbours would keep a page of its own.
            if kept > 0, pages[kept - 1].count + pages[slot].count <= CatalogPage.limit / 2 {
                pages[kept - 1] = pages[kept - 1].joined(with: pages[slot])
            } else if pages[slot].count > 0 {
                pages.swapAt(kept, slot)
                kept += 1
            }
        }
        pages.removeLast(pages.count - kept)
        // After a drain, the list would stay as large as the backlog had made it.
        if pages.capacity > 4 * pages.count { pages = pages.map { $0 } }
    }

    private mutating func change(_ number: UInt32, _ change: (inout File) -> Void) {
        var file = filesByNumber[number] ?? File(number: number)
        bytes -= file.bytes
        change(&file)
        bytes += file.bytes
        filesByNumber[number] = file
    }

    /// The first page with this key or a later one; the number of pages if there is none.
    private func firstPage(reaching key: UInt64) -> Int { pages.firstIndex(bisecting: { $0.lastKey >= key }) }
}
