/// The ready jobs of one board with the same name, by priority and then posting order. Jobs that are no longer ready are removed
/// at once. Many names have only one job, which therefore needs no allocation.
enum NamedJobs: Sendable {
    case one(NamedEntry)
    case several(SortedPages<NamedEntry>)

    var count: Int {
        switch self {
        case .one: 1
        case .several(let pages): pages.count
        }
    }

    /// The first job with this priority.
    func first(_ priority: JobPriority) -> NamedEntry? {
        switch self {
        case .one(let entry): entry.priority == priority ? entry : nil
        case .several(let pages): pages.first(priority)
        }
    }

    func forEach(_ body: (NamedEntry) -> Void) {
        switch self {
        case .one(let entry): body(entry)
        case .several(let pages): pages.forEach(body)
        }
    }
}

/// The jobs of one name; nil if there are none.
extension NamedJobs? {
    mutating func insert(_ entry: NamedEntry) {
        switch self {
        case nil: self = .one(entry)
        case .one(let other): self = .several(SortedPages(other, entry))
        case .several(var pages):
            // The pages must have a single reference while they change; otherwise they would be copied.
            self = nil
            pages.insert(entry)
            self = .several(pages)
        }
    }

    /// Removes an entry, which must exist.
    mutating func remove(_ entry: NamedEntry) {
        switch self {
        case .several(var pages):
            self = nil
            pages.remove(entry)
            if pages.count == 1, let last = pages.first { self = .one(last) } else { self = .several(pages) }
        case .one(entry): self = nil
        case .one, nil: fatalError("a ready job is not in the order of its name")
        }
    }
}

/// A ready job, ordered as claims by name take them.
struct NamedEntry: Sendable, Comparable {
    let position: UInt64
    let slot: Int32
    let priority: JobPriority

    static func < (left: NamedEntry, right: NamedEntry) -> Bool {
        (left.priority.rawValue, left.position) < (right.priority.rawValue, right.position)
    }

    static func == (left: NamedEntry, right: NamedEntry) -> Bool {
        left.priority == right.priority && left.position == right.position
    }
}

extension SortedPages<NamedEntry> {
    fileprivate init(_ first: NamedEntry, _ second: NamedEntry) {
        self.init()
        insert(first)
        insert(second)
    }

    /// The first job with this priority.
    fileprivate func first(_ priority: JobPriority) -> NamedEntry? {
        var location = location(after: NamedEntry(position: 0, slot: 0, priority: priority))
        return element(from: &location).flatMap { $0.priority == priority ? $0 : nil }
    }
}
