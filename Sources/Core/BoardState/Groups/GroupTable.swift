/// The groups of all boards, in numbered places that are reused. Numbers differ between nodes: outcomes, events and orders must
/// not depend on them. `Docs/Design/Flow.md` explains the indexes.
struct GroupTable: Sendable {
    private static var jobsPerPage: Int { 256 }

    private var records = Pages<Group>()
    private var free: [GroupIndex] = []
    /// The group of each job and the hash of the job's name, by slot, to save searches and hashing. A page is empty until one of
    /// its slots gets a job with a group.
    private var ofJobs: [[(group: GroupIndex, nameHash: UInt32)]] = []
    private(set) var indexes = SplitDictionary<GroupKey, GroupIndex>()
    private(set) var names = SortedPages<SortedName>()
    /// The accounted size.
    private(set) var bytes = 0
    /// Exactly the groups from which a claim of any name can get a job.
    var open = SortedPages<GroupTurn>()
    /// The queues that are not in their group's record.
    private var otherQueues = SplitDictionary<GroupQueue.Key, GroupQueue>()
    /// For each board and job name, at least the groups from which a claim of that name can get a job.
    var byName = SplitDictionary<BoardKey, SortedPages<GroupTurn>>()
    /// For the boards on which a job was claimed while they had groups.
    var clocks: [BoardIndex: GroupClock] = [:]
    /// The turn of the group whose job is being changed. Nil between commands.
    var heldTurn: GroupTurn?

    var count: Int { names.count }

    subscript(index: GroupIndex) -> Group {
        @inline(__always) get { records[index.offset] }
        @inline(__always) _modify { yield &records[index.offset] }
    }

    mutating func add(_ group: Group) -> GroupIndex {
        let index = free.popLast() ?? GroupIndex(records.count)
        if index.offset < records.count { records[index.offset] = group } else { records.append(group) }
        indexes[group.board, group.name] = index
        names.insert(SortedName(board: group.board, name: group.name, index: index))
        bytes += group.cost
        return index
    }

    mutating func remove(_ index: GroupIndex) {
        let group = self[index]
        indexes[group.board, group.name] = nil
        names.remove(SortedName(board: group.board, name: group.name))
        bytes -= group.cost
        records[index.offset] = .vacant
        free.append(index)
    }

    // MARK: Jobs

    /// The group of a job that has one, and is on a board or in the trash.
    func index(ofJob slot: Slot) -> GroupIndex { ofJobs[slot.offset / Self.jobsPerPage][slot.offset % Self.jobsPerPage].group }

    func nameHash(ofJob slot: Slot) -> UInt32 { ofJobs[slot.offset / Self.jobsPerPage][slot.offset % Self.jobsPerPage].nameHash }

    mutating func assign(job slot: Slot, named name: String, to index: GroupIndex) {
        let (page, offset) = slot.offset.quotientAndRemainder(dividingBy: Self.jobsPerPage)
        if page >= ofJobs.count { ofJobs += repeatElement([], count: page + 1 - ofJobs.count) }
        if ofJobs[page].isEmpty { ofJobs[page] = Array(repeating: (.nowhere, 0), count: Self.jobsPerPage) }
        ofJobs[page][offset] = (index, HashedText(name).hash)
    }

    // MARK: Queues

    /// The number of queues, by a recount.
    var queueCount: Int { otherQueues.count + records.count { $0.queueKey != nil } }

    func queue(_ key: GroupQueue.Key) -> GroupQueue? {
        self[key.group].queueKey == key ? self[key.group].queue : otherQueues[key]
    }

    /// Changes a queue, which is created if there is none.
    mutating func changeQueue(_ key: GroupQueue.Key, _ change: (inout GroupQueue) -> Void) {
        if self[key.group].queueKey == nil, otherQueues[key] == nil { self[key.group].queueKey = key }
        if self[key.group].queueKey == key {
            change(&self[key.group].queue)
        } else {
            change(&otherQueues[key, default: GroupQueue()])
        }
    }

    /// Precondition: the queue has no jobs.
    mutating func removeQueue(_ key: GroupQueue.Key) {
        list(key, as: nil)
        if self[key.group].queueKey == key { self[key.group].queueKey = nil } else { otherQueues[key] = nil }
    }

    /// Replaces a queue's entry in `byName`.
    mutating func list(_ key: GroupQueue.Key, as turn: GroupTurn?) {
        let old = queue(key)?.listing
        guard let board = (turn ?? old)?.board else { return }
        Self.replace(old, by: turn, in: &byName[BoardKey(board: board, hashed: key.hashedName)])
        changeQueue(key) { $0.listing = turn }
    }

    private static func replace(_ old: GroupTurn?, by new: GroupTurn?, in turns: inout SortedPages<GroupTurn>?) {
        if let old { turns?.remove(old) }
        if let new {
            if turns == nil { turns = SortedPages() }
            turns?.insert(new)
        } else if turns?.isEmpty == true {
            turns = nil
        }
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
