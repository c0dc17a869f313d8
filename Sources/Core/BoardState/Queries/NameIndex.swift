/// The ready jobs of one board by name, or all together but for those of some names. The first `claimNext` with a name creates
/// the former, the first pause of a name the latter. Whether a board has an index is part of the replicated state; how far the
/// index is built is not.
///
/// The index is built in steps, by a walk through the board's jobs in the order of priority and position. It contains the ready
/// jobs that the walk has passed, and those posted since the walk began. So if the walk has passed the first entry of a name,
/// that entry is the board's first ready job with this name: no job's turn is before its position. Jobs of groups are left out.
struct NameIndex: Sendable {
    /// A position in the order of claims.
    struct OrderKey: Sendable, Comparable {
        var priority: JobPriority
        var position: UInt64

        static func < (left: OrderKey, right: OrderKey) -> Bool {
            (left.priority.rawValue, left.position) < (right.priority.rawValue, right.position)
        }
    }

    private(set) var names = SplitDictionary<HashedText, NamedJobs>()
    /// The last job that the walk has passed; nil once the index is complete.
    var walked: OrderKey?
    /// Jobs with a higher position are added when they become ready, independently of the walk.
    let began: UInt64

    /// The names whose jobs are left out. All others are then under one name that no job has; nil in an index by name.
    private let paused: Set<String>?
    static let unpausedName = ""

    /// `began`: the position of the last event so far.
    init(began: UInt64, without paused: Set<String>? = nil) {
        self.began = began
        self.paused = paused
        walked = OrderKey(priority: JobPriority.allCases[0], position: 0)
    }

    /// The complete index of a board without jobs.
    static func complete(without paused: Set<String>? = nil) -> NameIndex {
        var index = NameIndex(began: 0, without: paused)
        index.walked = nil
        return index
    }

    var isComplete: Bool { walked == nil }

    /// Whether the walk has passed this position.
    func hasPassed(_ priority: JobPriority, _ position: UInt64) -> Bool {
        guard let walked else { return true }
        return OrderKey(priority: priority, position: position) <= walked
    }

    /// The name under which a job is in the index; nil if it is left out.
    private func key(_ name: String) -> HashedText? {
        guard let paused else { return HashedText(name) }
        return paused.contains(name) ? nil : HashedText(Self.unpausedName)
    }

    /// The first job in the index with this name and priority.
    func first(_ name: String, _ priority: JobPriority) -> NamedEntry? { names[HashedText(name)]?.first(priority) }

    /// Adds a job that became ready, unless the walk will reach it later.
    mutating func insert(_ entry: NamedEntry, of name: String, postedAt position: UInt64) {
        guard let name = key(name) else { return }
        if position > began || hasPassed(entry.priority, position) { names[name].insert(entry) }
    }

    /// Removes a job that is no longer ready.
    mutating func remove(_ entry: NamedEntry, of name: String, postedAt position: UInt64) {
        guard let name = key(name) else { return }
        if position > began || hasPassed(entry.priority, position) { names[name].remove(entry) }
    }

    /// Adds a ready job that the walk has reached.
    mutating func pass(_ entry: NamedEntry, of name: String, postedAt position: UInt64) {
        walked = OrderKey(priority: entry.priority, position: position)
        if let name = key(name) { names[name].insert(entry) }
    }
}
