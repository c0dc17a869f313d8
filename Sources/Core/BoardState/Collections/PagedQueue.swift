import DequeModule

/// A queue in pages of 128 elements, so that the first change after a copy (for a snapshot) copies only one page and the list of
/// pages. Each element has a number that stays the same until it leaves the queue.
struct PagedQueue<Element: Sendable>: Sendable {
    private static var shift: Int { 7 }
    private static var mask: Int { 127 }

    /// Elements that left the first page are nil, so that what they refer to is released.
    private var pages: Deque<ContiguousArray<Element?>> = []
    /// The number of the first element, and that of the next one to be added.
    private(set) var start = 0
    private(set) var end = 0

    var count: Int { end - start }

    /// Precondition: the element is in the queue.
    subscript(number: Int) -> Element { pages[page(of: number)][number & Self.mask]! }

    private func page(of number: Int) -> Int { number >> Self.shift - start >> Self.shift }

    mutating func append(_ element: Element) {
        if end & Self.mask == 0 { pages.append([]) }
        pages[pages.count - 1].append(element)
        end += 1
    }

    /// Precondition: the queue is not empty.
    mutating func removeFirst() {
        pages[0][start & Self.mask] = nil
        start += 1
        if start & Self.mask == 0 { pages.removeFirst() }
    }
}
