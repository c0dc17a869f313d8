/// The groups of all boards, in numbered places that are reused. Numbers differ between nodes: outcomes, events and orders must
/// not depend on them. `Docs/Design/Flow.md` explains the indexes.
struct GroupTable: Sendable {
    /// Identifies the ready jobs of one group that have the same name and priority.
    struct QueueKey: Hashable, Sendable {
        let group: Int32
        let priority: JobPriority
        let name: String
    }

    struct Queue: Sendable {
        var jobs: NamedJobs?
        /// Its entry in `byName`, whose pass may be out of date: lower than the group's.
        var listing: GroupTurn?
    }

    private var records = Pages<Group>()
    private var free: [Int32] = []
    private(set) var indexes = SplitDictionary<GroupKey, Int32>()
    private(set) var names = SortedPages<SortedName>()
    /// The accounted size.
    private(set) var bytes = 0
    /// Exactly the groups from which a claim of any name can get a job.
    var open = SortedPages<GroupTurn>()
    var queues = SplitDictionary<QueueKey, Queue>()
    /// For each board and job name, at least the groups from which a claim of that name can get a job.
    var byName = SplitDictionary<BoardKey, SortedPages<GroupTurn>>()
    /// For the boards on which a job was claimed while they had groups.
    var clocks: [Int32: GroupClock] = [:]

    var count: Int { names.count }

    subscript(index: Int32) -> Group {
        @inline(__always) get { records[Int(index)] }
        @inline(__always) _modify { yield &records[Int(index)] }
    }

    mutating func add(_ group: Group) -> Int32 {
        let index = free.popLast() ?? Int32(records.count)
        if index < records.count { records[Int(index)] = group } else { records.append(group) }
        indexes[group.board, group.name] = index
        names.insert(SortedName(board: group.board, name: group.name, index: index))
        bytes += group.cost
        return index
    }

    mutating func remove(_ index: Int32) {
        let group = self[index]
        indexes[group.board, group.name] = nil
        names.remove(SortedName(board: group.board, name: group.name))
        bytes -= group.cost
        records[Int(index)] = .vacant
        free.append(index)
    }

    /// Replaces a queue's entry in `byName`.
    mutating func list(_ key: QueueKey, as turn: GroupTurn?) {
        let old = queues[key]?.listing
        guard let board = (turn ?? old)?.board else { return }
        let name = BoardKey(board: board, key: key.name)
        if let old { byName[name]?.remove(old) }
        if let turn {
            byName[name, default: SortedPages()].insert(turn)
        } else if byName[name]?.isEmpty == true {
            byName[name] = nil
        }
        queues[key]?.listing = turn
    }
}

/// The virtual time of a board with groups, by priority.
package struct GroupClock: Sendable, Equatable {
    /// The latest pass at which a job was claimed. No group saves up turns from before it.
    package var now = SIMD8<UInt64>()
    /// The pass of the jobs without a group, which take turns like one group of weight 1.
    package var ungrouped = SIMD8<UInt64>()

    package init() {}

    /// Counts a claim of a group with this pass, and returns its next one.
    mutating func serve(_ pass: UInt64, _ priority: JobPriority, stride: UInt64) -> UInt64 {
        let start = max(pass, now[Int(priority.rawValue)])
        now[Int(priority.rawValue)] = start
        return start &+ stride
    }
}
