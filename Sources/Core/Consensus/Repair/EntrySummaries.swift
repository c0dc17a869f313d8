import DequeModule

/// The summaries of consecutive entries, in pages. A log can hold a million entries: an array of that length takes 75 ms to grow,
/// and a node does nothing else meanwhile.
struct EntrySummaries: Sendable {
    private static let pageLength = 1024

    /// All pages but the last one are full.
    private var pages: Deque<ContiguousArray<EntrySummary>> = []
    /// The number of summaries that were removed from the first page and are still in it.
    private var removed = 0
    private(set) var count = 0

    init(_ summaries: [EntrySummary] = []) {
        for summary in summaries { append(summary) }
    }

    var last: EntrySummary? { count > 0 ? pages[pages.count - 1].last : nil }

    subscript(offset: Int) -> EntrySummary {
        pages[(removed + offset) / Self.pageLength][(removed + offset) % Self.pageLength]
    }

    mutating func append(_ summary: EntrySummary) {
        if pages.last?.count ?? Self.pageLength == Self.pageLength { pages.append([]) }
        pages[pages.count - 1].append(summary)
        count += 1
    }

    mutating func removeFirst(_ gone: Int) {
        guard gone < count else {
            self = EntrySummaries()
            return
        }
        removed += gone
        count -= gone
        pages.removeFirst(removed / Self.pageLength)
        removed %= Self.pageLength
    }

    mutating func removeLast(_ gone: Int) {
        guard gone < count else {
            self = EntrySummaries()
            return
        }
        count -= gone
        let end = removed + count
        pages.removeLast(pages.count - (end + Self.pageLength - 1) / Self.pageLength)
        pages[pages.count - 1].removeLast(pages[pages.count - 1].count - (end - 1) % Self.pageLength - 1)
    }
}
