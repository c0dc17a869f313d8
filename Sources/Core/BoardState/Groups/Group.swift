/// The jobs of one board that have the same `group`, and the state of its limits.
///
/// Don't keep a copy while the table changes: the group's queues would then be copied.
struct Group: Sendable {
    /// Behind a reference, since many groups share it.
    final class Rule: Sendable {
        let value: GroupRule

        init(_ value: GroupRule) { self.value = value }
    }

    let name: String
    let board: BoardIndex
    /// The posting position of the job that created the group. It breaks ties, and identifies the group's timer.
    let serial: UInt64
    var rule: Rule?
    /// By priority, the virtual time of the group's next turn; 0 while it has no ready job of that priority.
    var passes = SIMD8<UInt64>()
    var pace = GroupPace()

    // All of these follow from the jobs.
    /// By `JobCaller.lead`, and then by posting position.
    var unclaimed, claimed: NamedJobs?
    /// The first job of each of its queues.
    var heads: NamedJobs?
    /// Says which of its queues `queue` is; nil for none. Most groups have no other, and so need no lookup in the table.
    var queueKey: GroupQueue.Key?
    var queue = GroupQueue()
    var ready = 0
    var trashed = 0
    /// How many of the ready jobs claims may get now; an upper bound if the group has a rate.
    var offered = 0
    /// The priorities for which the group is in `GroupTable.open`, one bit for each.
    var listed: UInt8 = 0

    init(name: String, board: BoardIndex, serial: UInt64) {
        self.name = name
        self.board = board
        self.serial = serial
    }

    static let vacant = Group(name: "", board: .nowhere, serial: 0)

    var jobCount: Int { (unclaimed?.count ?? 0) + (claimed?.count ?? 0) }
    var isFIFO: Bool { rule?.value.policy.order == .fifo }
    var freeSlots: Int { rule?.value.policy.running.map { $0 - (claimed?.count ?? 0) } ?? .max }
    /// Whether its limit and its rates allow a claim.
    var isOpen: Bool { freeSlots > 0 && !pace.isBlocked }
    /// The virtual time that a claim takes.
    var stride: UInt64 { GroupTurn.fullStride / UInt64(rule?.value.policy.weight ?? 1) }
    var rates: [GroupPolicy.Rate] { rule?.value.policy.rates ?? [] }
    /// What `offered` should be.
    var offerable: Int {
        guard listed != 0 else { return 0 }
        return isFIFO ? 1 : rates.reduce(min(ready, freeSlots)) { min($0, $1.effectiveBurst) }
    }
    var cost: Int { StateCost.group + name.utf8.count }

    func turn(_ priority: JobPriority, index: GroupIndex) -> GroupTurn {
        GroupTurn(board: board, priority: priority, pass: passes[Int(priority.rawValue)], serial: serial, group: index)
    }
}

/// A group's place in the order in which groups are served: stride scheduling within each board and priority.
struct GroupTurn: Sendable, Comparable {
    /// The stride of a group with weight 1.
    static let fullStride: UInt64 = 1 << 20

    let board: BoardIndex
    let priority: JobPriority
    var pass: UInt64 = 0
    var serial: UInt64 = 0
    var group = GroupIndex.nowhere

    static func < (left: GroupTurn, right: GroupTurn) -> Bool {
        // Serials are equal only in a damaged snapshot, which must be refused and not trap.
        (left.board, left.priority.rawValue, left.pass, left.serial, left.group)
            < (right.board, right.priority.rawValue, right.pass, right.serial, right.group)
    }
}

extension SortedPages<GroupTurn> {
    /// The first turn of a board and priority that meets a condition.
    func first(_ board: BoardIndex, _ priority: JobPriority, where fits: (GroupTurn) -> Bool = { _ in true }) -> GroupTurn? {
        let least = GroupTurn(board: board, priority: priority)
        var location = first.map { least < $0 } == true ? start : location(after: least)
        while let turn = element(from: &location), turn.board == board, turn.priority == priority {
            if fits(turn) { return turn }
            location.moveOn()
        }
        return nil
    }
}
