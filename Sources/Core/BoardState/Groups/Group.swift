/// The jobs of one board that have the same `group`, and the state of its limits.
///
/// Don't keep a copy while the table changes: the group's queues would then be copied.
struct Group: Sendable {
    /// Behind a reference, since many groups share it.
    final class Rule: Sendable {
        let value: GroupRule

        init(_ value: GroupRule) { self.value = value }
    }

    /// What may keep its jobs from being claimed.
    struct Limits: Sendable {
        var rule: Rule?
        var pace = GroupPace()
        var pause: GroupPause?
        var sharedLimit: SharedGroupLimits.Number = 0
    }

    let name: String
    let board: BoardIndex
    /// The posting position of the job that created the group. It breaks ties, and identifies the group's timer.
    let serial: UInt64
    var limits = Limits()
    /// By priority, the virtual time of the group's next turn; 0 while it has no ready job of that priority.
    var passes = SIMD8<UInt64>()

    // All of these follow from the jobs.
    /// By `JobCaller.lead`, and then by posting position. Only `claimed` has the jobs that have inherited the group.
    var unclaimed, claimed: NamedJobs?
    var inherited = InheritedJobs()
    /// The first job of each of its queues.
    var heads: NamedJobs?
    /// Says which of its queues `queue` is; nil for none. Most groups have no other, and so need no lookup in the table.
    var queueKey: GroupQueue.Key?
    var queue = GroupQueue()
    var ready = 0
    /// Without the inherited jobs.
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

    /// The jobs on the board, without the inherited ones.
    var jobCount: Int { (unclaimed?.count ?? 0) + (claimed?.count ?? 0) - Int(inherited.claimed) }
    var isFIFO: Bool { limits.rule?.value.policy.order == .fifo }
    var freeSlots: Int { limits.rule?.value.policy.running.map { $0 - (claimed?.count ?? 0) } ?? .max }
    /// Whether its own limit, rates and pause allow a claim.
    var isOpen: Bool { freeSlots > 0 && !limits.pace.isBlocked && limits.pause == nil }
    /// The virtual time that a claim takes.
    var stride: UInt64 { GroupTurn.fullStride / UInt64(limits.rule?.value.policy.weight ?? 1) }
    var rates: [GroupPolicy.Rate] { limits.rule?.value.policy.rates ?? [] }
    /// What `offered` should be.
    var offerable: Int {
        guard listed != 0 else { return 0 }
        return rates.reduce(min(ready, freeSlots, isFIFO ? 1 + Int(inherited.ready) : .max)) { min($0, $1.effectiveBurst) }
    }
    var cost: Int { StateCost.group + name.utf8.count + (limits.pause?.reason?.utf8.count ?? 0) }

    func turn(_ priority: JobPriority, index: GroupIndex) -> GroupTurn {
        GroupTurn(
            board: board, priority: priority, sharedLimit: limits.sharedLimit, pass: passes[Int(priority.rawValue)],
            serial: serial, group: index)
    }
}

/// The jobs that have a group from their callers. They don't wait for its oldest job, so a `fifo` group must find them apart.
struct InheritedJobs: Sendable {
    var unclaimed: Int32 = 0
    var claimed: Int32 = 0
    var trashed: Int32 = 0
    var ready: Int32 = 0
    /// The first of these jobs in each of the group's queues.
    var heads: NamedJobs?

    var isEmpty: Bool { unclaimed == 0 && claimed == 0 && trashed == 0 }

    mutating func count(_ state: JobState?, _ step: Int32) {
        switch state {
        case .unclaimed: unclaimed += step
        case .claimed: claimed += step
        case .trashed: trashed += step
        case .complete, nil: break
        }
    }
}

/// A group's place in the order in which groups are served: stride scheduling within each board and priority.
struct GroupTurn: Sendable, Comparable {
    /// The stride of a group with weight 1.
    static let fullStride: UInt64 = 1 << 20

    let board: BoardIndex
    let priority: JobPriority
    /// Only the passes under the same limit can be compared directly; see `GroupTable.goesFirst`.
    var sharedLimit: SharedGroupLimits.Number = 0
    var pass: UInt64 = 0
    var serial: UInt64 = 0
    var group = GroupIndex.nowhere

    static func < (left: GroupTurn, right: GroupTurn) -> Bool {
        // Serials are equal only in a damaged snapshot, which must be refused and not trap.
        (left.board, left.priority.rawValue, left.sharedLimit, left.pass, left.serial, left.group)
            < (right.board, right.priority.rawValue, right.sharedLimit, right.pass, right.serial, right.group)
    }
}

extension SortedPages<GroupTurn> {
    /// The first turn that meets a condition, of those with the board, priority and shared limit of `least`.
    func first(like least: GroupTurn, where fits: (GroupTurn) -> Bool) -> GroupTurn? {
        var location = first.map { least < $0 } == true ? start : location(after: least)
        while let turn = element(from: &location), turn.board == least.board, turn.priority == least.priority,
            turn.sharedLimit == least.sharedLimit
        {
            if fits(turn) { return turn }
            location.moveOn()
        }
        return nil
    }
}
