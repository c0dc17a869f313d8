/// The jobs that share a name, group or schedule, by priority and then position. Many such sets have only one job, which
/// therefore needs no allocation.
enum NamedJobs: Sendable {
    case one(NamedEntry)
    case several(SortedPages<NamedEntry>)

    var count: Int {
        switch self {
        case .one: 1
        case .several(let pages): pages.count
        }
    }

    /// The first job with this priority that meets a condition.
    @inline(__always)
    func first(_ priority: JobPriority, where fits: (NamedEntry) -> Bool = { _ in true }) -> NamedEntry? {
        switch self {
        case .one(let entry): return entry.priority == priority && fits(entry) ? entry : nil
        case .several(let pages):
            var location = pages.location(after: NamedEntry(position: 0, slot: .nowhere, priority: priority))
            while let entry = pages.element(from: &location), entry.priority == priority {
                if fits(entry) { return entry }
                location.moveOn()
            }
            return nil
        }
    }

    /// Takes time in proportion to the offset.
    func entry(at offset: Int) -> NamedEntry? {
        switch self {
        case .one(let entry): return offset == 0 ? entry : nil
        case .several(let pages):
            var location = pages.start
            for _ in 0..<offset where pages.element(from: &location) != nil { location.moveOn() }
            return pages.element(from: &location)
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
    let slot: Slot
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
}
