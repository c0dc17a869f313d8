/// What the leader needs to let the workflows that have begun go on alone. It follows from the jobs' records.
struct RankedJobs: Sendable {
    struct Entry: Sendable, Comparable {
        let board: BoardIndex
        let priority: JobPriority
        var place: UInt64 = 0
        var slot = Slot.nowhere

        static func < (left: Entry, right: Entry) -> Bool {
            (left.board, left.priority.rawValue, left.place, left.slot) < (
                right.board, right.priority.rawValue, right.place, right.slot
            )
        }
    }

    /// The ready jobs with a rank and a group. Those without a group are at the front of their lanes.
    private(set) var inGroups = SortedPages<Entry>()
    /// Only looked up, and only for boards that have such jobs.
    private(set) var awaited: [BoardIndex: AwaitedJobs] = [:]

    /// For a job with a rank that becomes ready, or stops being so.
    mutating func list(_ job: JobRecord, in slot: Slot, isReady: Bool) {
        if job.rank >= JobRecord.awaitedRank { count(on: job.board) { $0.ready += isReady ? 1 : -1 } }
        guard job.extras?.values.group != nil else { return }
        let entry = Entry(board: job.board, priority: job.priority, place: job.place, slot: slot)
        if isReady { inGroups.insert(entry) } else { inGroups.remove(entry) }
    }

    mutating func countClaim(of job: JobRecord, _ sign: Int) {
        if job.rank >= JobRecord.awaitedRank { count(on: job.board) { $0.claimed += sign } }
    }

    private mutating func count(on board: BoardIndex, _ change: (inout AwaitedJobs) -> Void) {
        var counts = awaited[board] ?? AwaitedJobs()
        change(&counts)
        awaited[board] = counts == AwaitedJobs() ? nil : counts
    }

    func isEqual(to other: RankedJobs) -> Bool {
        awaited == other.awaited && inGroups.all == other.inGroups.all
    }
}

/// How many jobs that others wait for are ready, and how many are claimed.
package struct AwaitedJobs: Sendable, Equatable {
    package var ready = 0
    package var claimed = 0
}

extension JobRecord {
    /// The least rank of a child, of any other job that a step waits for, and of a hook's job.
    static var awaitedRank: UInt8 { 2 }
    static var highestRank: UInt8 { 63 }

    var rank: UInt8 { workflow?.values.rank ?? 0 }

    /// The job's place among the ready ones: by rank, and then by turn.
    var place: UInt64 {
        guard let values = extras?.values else { return 1 << 63 | position }
        return Self.place(rank: values.workflow?.values.rank ?? 0, turn: values.turn ?? position)
    }

    /// The bits of a place with a rank that hold the turn.
    static var turnMask: UInt64 { 1 << 57 - 1 }

    static func place(rank: UInt8, turn: UInt64) -> UInt64 {
        rank == 0 ? 1 << 63 | turn : UInt64(highestRank - rank) << 57 | turn & turnMask
    }
}
