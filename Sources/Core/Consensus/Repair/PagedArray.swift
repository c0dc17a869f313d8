/// An array whose copies share all pages but those that change.
struct PagedArray<Element: Sendable & Equatable>: RandomAccessCollection, Sendable, Equatable {
    private static var pageSize: Int { 512 }

    private var pages: [[Element]] = []
    private(set) var endIndex = 0

    init(_ elements: some Sequence<Element>) {
        for element in elements { append(element) }
    }

    var startIndex: Int { 0 }

    subscript(index: Int) -> Element {
        get { pages[index / Self.pageSize][index % Self.pageSize] }
        set { pages[index / Self.pageSize][index % Self.pageSize] = newValue }
    }

    mutating func append(_ element: Element) {
        if endIndex % Self.pageSize == 0 { pages.append([]) }
        pages[pages.count - 1].append(element)
        endIndex += 1
    }
}
