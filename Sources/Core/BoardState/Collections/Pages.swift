/// An array in pages of 128 elements, so that the first change after a copy (for a snapshot) copies only one page and the list of
/// pages.
struct Pages<Element: Sendable>: Sendable, RandomAccessCollection {
    private static var shift: Int { 7 }
    private static var mask: Int { 127 }

    /// All pages but the last one are full, and the last one is not empty.
    private var pages: ContiguousArray<ContiguousArray<Element>> = []
    private(set) var count = 0

    init() {}

    init(_ elements: some Sequence<Element>) {
        for element in elements { append(element) }
    }

    var startIndex: Int { 0 }
    var endIndex: Int { count }

    /// Not `_read`: Swift 6.3 reads fields of a large yielded struct after the coroutine has ended and freed it.
    subscript(index: Int) -> Element {
        @inline(__always) get { pages[index >> Self.shift][index & Self.mask] }
        @inline(__always) _modify { yield &pages[index >> Self.shift][index & Self.mask] }
    }

    mutating func append(_ element: consuming Element) {
        if count & Self.mask == 0 {
            pages.append([])
            // The first page grows step by step, since many arrays stay small.
            if count > 0 { pages[pages.count - 1].reserveCapacity(Self.mask + 1) }
        }
        pages[pages.count - 1].append(element)
        count += 1
    }

    mutating func popLast() -> Element? {
        guard count > 0 else { return nil }
        let element = pages[pages.count - 1].removeLast()
        count -= 1
        if count & Self.mask == 0 { pages.removeLast() }
        return element
    }
}
