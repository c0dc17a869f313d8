import Primitives

/// The ranks of jobs, by which workflows that have begun go first when room is short.
///
/// If a backlog of 100,000 workflows all began at once, their steps could fill the memory that their children need, and none
/// would end. So a job has a rank: 0 until it begins, 1 with its first step, and 2 or more if a workflow waits for it. See
/// `Docs/Design/Workflows.md`.
///
/// Each job's record has its rank. This type says which rank a job gets and which job a claim takes, and keeps the indexes for
/// that. They follow from the records, so snapshots leave them out.
struct RankedJobs: Sendable {
    private struct Entry: Sendable, Comparable {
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

    /// The ready jobs with a rank and a group. Ranked jobs without a group need no index: they are at the front of their lanes.
    private var inGroups = SortedPages<Entry>()
    /// Has only the boards with a count above 0. Never iterated, since its order differs between nodes.
    private var awaited: [BoardIndex: AwaitedJobs] = [:]

    // MARK: Which rank a job gets

    /// The rank of the children that a job calls now. It rises with the caller's rank and steps, since the workflow that has come
    /// further ends sooner.
    static func rankOfChildren(of caller: JobRecord, format: DataFormat) -> UInt8 {
        guard format.has(.ranks) else { return 0 }
        let rank = max(1, Int(caller.rank)) + 1 + Int(caller.steps.lastOrder)
        return UInt8(min(rank, Int(JobRecord.highestRank)))
    }

    /// The rank of a job that has none from earlier, as after a restore. `isAwaited`: a step of another job waits for it.
    static func plainRank(of job: JobRecord, isAwaited: Bool) -> UInt8 {
        if job.workflow?.values.caller != nil || isAwaited { return JobRecord.awaitedRank }
        return job.hasWaited || !job.steps.isEmpty && job.extras?.values.turn == nil ? 1 : 0
    }

    /// The jobs that rise to a rank when a workflow waits for one job: that job, and the jobs in its `after`. No rank falls.
    static func jobs(promotedWith slot: Slot, to rank: UInt8, in slots: JobSlots) -> [Slot] {
        guard slots[slot].isOnBoard else { return [] }
        let before = slots[slot].extras?.values.after.compactMap { slots.find($0.id, on: slots[slot].board) } ?? []
        return ([slot] + before).filter { slots[$0].isOnBoard && slots[$0].rank < rank }
    }

    // MARK: Changes

    /// Follows a job with a rank that becomes ready, or stops being so.
    mutating func list(_ job: JobRecord, in slot: Slot, isReady: Bool) {
        if job.rank >= JobRecord.awaitedRank { count(on: job.board) { $0.ready += isReady ? 1 : -1 } }
        guard job.extras?.values.group != nil else { return }
        let entry = Entry(board: job.board, priority: job.priority, place: job.place, slot: slot)
        if isReady { inGroups.insert(entry) } else { inGroups.remove(entry) }
    }

    /// `sign`: 1 for a claim that begins, -1 for one that ends.
    mutating func countClaim(of job: JobRecord, _ sign: Int) {
        if job.rank >= JobRecord.awaitedRank { count(on: job.board) { $0.claimed += sign } }
    }

    private mutating func count(on board: BoardIndex, _ change: (inout AwaitedJobs) -> Void) {
        var counts = awaitedJobs(on: board)
        change(&counts)
        awaited[board] = counts == AwaitedJobs() ? nil : counts
    }

    // MARK: Reads

    func awaitedJobs(on board: BoardIndex) -> AwaitedJobs { awaited[board] ?? AwaitedJobs() }

    /// The job in a group that a claim with a least rank gets. Groups don't take turns here. In a `fifo` group, the jobs ahead of
    /// a ranked job must run first, whatever their own ranks. Examines at most `most` jobs.
    func firstInGroups(
        for want: ClaimNext, on board: BoardIndex, _ priority: JobPriority, policy: BoardPolicy?, slots: JobSlots,
        groups: GroupTable, most: Int
    ) -> Slot? {
        for entry in inGroups.elements(from: inGroups.location(after: Entry(board: board, priority: priority))).prefix(most) {
            guard entry.board == board, entry.priority == priority, slots[entry.slot].rank >= want.minRank else { break }
            let index = groups.index(ofJob: entry.slot)
            let slot = groups.jobAhead(of: entry.slot, in: slots) ?? entry.slot
            guard groups.admits(index), slots[slot].isReady, want.includes(slots[slot].priority) else { continue }
            let name = slots.name(of: slot)
            let isAskedFor = !want.isByName || want.name == name || want.names.contains(name)
            if isAskedFor, policy?.stopsClaims(of: name) != true { return slot }
        }
        return nil
    }

    /// Compares the indexes with the jobs' records. `jobs`: at least those with a rank.
    func check(against jobs: [Slot], in slots: JobSlots) throws(BrokenInvariant) {
        var expected = RankedJobs()
        for slot in jobs where slots[slot].rank > 0 {
            if slots[slot].isReady { expected.list(slots[slot], in: slot, isReady: true) }
            if slots[slot].state == .claimed { expected.countClaim(of: slots[slot], 1) }
        }
        let isEqual = awaited == expected.awaited && inGroups.all == expected.inGroups.all
        try require(isEqual, "the jobs with a rank differ from a recount")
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
