/// A sorted list in pages of 4 KiB. However long it is, a change moves the elements of one or two pages, and a change after a
/// copy (for a snapshot) copies no more than these and the list of pages.
///
/// What leaves the list is removed at once. Left-over entries that are skipped and later cleared away would cost less on average,
/// but there can be a million of them at one moment, and a node answers nothing meanwhile.
package struct SortedPages<Element: Comparable & Sendable>: Sendable {
    /// The location of an element, valid until the next change.
    package struct Location: Sendable {
        @usableFromInline var page: Int
        @usableFromInline var index: Int

        @inlinable init(page: Int, index: Int) {
            self.page = page
            self.index = index
        }

        @inlinable package mutating func moveOn() { index += 1 }
    }

    @usableFromInline static var pageLength: Int { max(8, 4096 / MemoryLayout<Element>.stride) }

    /// No page is empty, except if it is the only one.
    @usableFromInline var pages: ContiguousArray<ContiguousArray<Element>> = []
    // Four bytes each, since a board can have a million small lists.
    /// The number of elements that were removed from the first page and are still in it.
    @usableFromInline var taken: Int32 = 0
    @usableFromInline var length: Int32 = 0

    @inlinable package init() {}

    @inlinable package var count: Int { Int(length) }
    @inlinable package var isEmpty: Bool { length == 0 }
    /// For tests of the memory that it takes.
    var pageCount: Int { pages.count }
    @inlinable package var first: Element? { length > 0 ? pages[0][Int(taken)] : nil }
    @inlinable package var last: Element? { length > 0 ? pages[pages.count - 1].last : nil }

    @inlinable package mutating func insert(_ element: Element) {
        let isLast = isEmpty || !(element < pages[pages.count - 1][pages[pages.count - 1].count - 1])
        length += 1
        // Jobs are posted, and most deadlines are set, in ascending order. So add a page instead of splitting a full one.
        if isLast {
            if pages.isEmpty {
                pages.append([])
            } else if pages[pages.count - 1].count >= Self.pageLength {
                pages.append([])
                pages[pages.count - 1].reserveCapacity(Self.pageLength)
            }
            return pages[pages.count - 1].append(element)
        }
        if taken > 0 {
            pages[0].removeFirst(Int(taken))
            taken = 0
        }
        let location = location(after: element)
        pages[location.page].insert(element, at: location.index)
        guard pages[location.page].count > Self.pageLength else { return }
        let middle = Self.pageLength / 2
        pages.insert(ContiguousArray(pages[location.page][middle...]), at: location.page + 1)
        pages[location.page].removeSubrange(middle...)
    }

    /// Removes an element, which must be in the list.
    @inlinable package mutating func remove(_ element: Element) {
        guard removeIfPresent(element) else { fatalError("\(element) is not in the list that it belongs to") }
    }

    /// Removes an element; false if it is not in the list.
    @inlinable package mutating func removeIfPresent(_ element: Element) -> Bool {
        guard let first else { return false }
        if first == element {
            removeFirst()
            return true
        }
        let location = location(after: element)
        let page = location.page
        let index = location.index - 1
        guard index >= (page == 0 ? Int(taken) : 0), pages[page][index] == element else { return false }
        length -= 1
        pages[page].remove(at: index)
        if pages[page].isEmpty {
            pages.remove(at: page)
        } else {
            joinWithNext(page)
            joinWithNext(page - 1)
        }
        return true
    }

    /// Precondition: the list is not empty.
    @inlinable package mutating func removeFirst() {
        length -= 1
        taken += 1
        guard Int(taken) == pages[0].count else { return }
        if pages.count > 1 { pages.removeFirst() } else { pages[0].removeAll(keepingCapacity: true) }
        taken = 0
    }

    /// Joins a page with the next one if both together fill no more than half a page. So the memory falls with the number of
    /// elements. The first page stays as it is, since it is emptied from the front.
    @inlinable mutating func joinWithNext(_ page: Int) {
        guard page > 0, page + 1 < pages.count else { return }
        guard pages[page].count + pages[page + 1].count <= Self.pageLength / 2 else { return }
        pages[page].append(contentsOf: pages[page + 1])
        pages.remove(at: page + 1)
    }

    /// The location of the first element that is greater than `element`.
    @inlinable package func location(after element: Element) -> Location {
        guard !isEmpty else { return Location(page: 0, index: 0) }
        // The last page that starts at or before the element, otherwise the first one.
        var low = 0
        var high = pages.count
        while high - low > 1 {
            let middle = (low + high) / 2
            if element < pages[middle][0] { high = middle } else { low = middle }
        }
        let page = low
        low = page == 0 ? Int(taken) : 0
        high = pages[page].count
        while low < high {
            let middle = (low + high) / 2
            if element < pages[page][middle] { high = middle } else { low = middle + 1 }
        }
        return Location(page: page, index: low)
    }

    /// The location of the first element.
    var start: Location { Location(page: 0, index: Int(taken)) }

    /// The number of elements before a location. Adds up the lengths of at most `limit` pages; if there are more, the result is
    /// too low and not exact.
    func count(before location: Location, pages limit: Int) -> (count: Int, isExact: Bool) {
        guard !isEmpty else { return (0, true) }
        var count = -Int(taken)
        for page in 0..<min(location.page, limit) { count += pages[page].count }
        return location.page <= limit ? (count + location.index, true) : (count, false)
    }

    /// The first element at or after a location; nil at the end. Updates the location.
    @inlinable package func element(from location: inout Location) -> Element? {
        while location.page < pages.count {
            if location.index < pages[location.page].count { return pages[location.page][location.index] }
            location = Location(page: location.page + 1, index: 0)
        }
        return nil
    }

    /// The last element before a location; nil at the start.
    func element(before location: Location) -> Element? {
        guard !isEmpty else { return nil }
        if location.index > (location.page == 0 ? Int(taken) : 0) { return pages[location.page][location.index - 1] }
        return location.page > 0 ? pages[location.page - 1].last : nil
    }

    /// The elements from a location on, or from the start.
    func elements(from location: Location? = nil) -> UnfoldSequence<Element, Location> {
        sequence(state: location ?? start) { location in
            defer { location.moveOn() }
            return element(from: &location)
        }
    }

    /// Calls `body` with each element, in order.
    @inlinable package func forEach(_ body: (Element) -> Void) {
        for page in pages.indices {
            for element in pages[page][(page == 0 ? Int(taken) : 0)...] { body(element) }
        }
    }
}
