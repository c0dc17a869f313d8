extension BoardMachine {
    /// A job on a board, in the trash, or complete and remembered (then without its details).
    package func job(_ id: JobID, on board: String) -> Job? {
        guard let index = boards.indexes[board], let slot = slots.find(id, on: index) else { return nil }
        return job(in: slot)
    }

    /// The position of a job's last event; nil if there is no such job.
    package func lastEvent(of id: JobID, on board: String) -> UInt64? {
        guard let index = boards.indexes[board], let slot = slots.find(id, on: index) else { return nil }
        return slots[slot].lastEvent
    }

    /// A job whose board is not known; on the first board, by name, if several have a job with this id. Looks at all boards.
    package func job(_ id: JobID) -> Job? {
        var found: Job?
        for index in boards.indexes.unorderedIndexes {
            guard let slot = slots.find(id, on: index) else { continue }
            if let other = found?.board, other < boardName(of: slot) { continue }
            found = job(in: slot)
        }
        return found
    }

    /// The exact number of jobs in a state. Without a state, the jobs on the board: unclaimed and claimed. COMPLETE counts all
    /// jobs that were ever consumed. 0 for an unknown board.
    package func count(board: String, state: JobState?) -> Int {
        guard let index = boards.indexes[board] else { return 0 }
        return Self.count(boards[index].counts, state)
    }

    /// The number of jobs in this state on all boards together.
    package func totals(state: JobState?) -> Int {
        Self.count(boards.totals, state)
    }

    private static func count(_ counts: StateCounts, _ state: JobState?) -> Int {
        state.map { counts[$0] } ?? counts.unclaimed + counts.claimed
    }

    /// The number of jobs on the board that can be claimed now. Jobs whose name is paused count, too.
    package func claimableCount(board: String) -> Int {
        guard let board = boards.indexes[board] else { return 0 }
        if let policy = boards[board].policy, policy.stopsClaims(of: nil) { return 0 }
        return boards[board].ready - limitedCount(on: board)
    }

    /// Whether any job on the board can be claimed now. May be true although the names of all ready jobs are paused, while this
    /// node still sorts them.
    package func hasClaimableJob(board: String) -> Bool {
        guard claimableCount(board: board) > 0, let board = boards.indexes[board] else { return false }
        guard let unpaused = boards[board].unpaused, unpaused.isComplete else { return true }
        return !unpaused.names.isEmpty || JobPriority.allCases.contains { openGroup(on: board, $0, named: nil) != nil }
    }

    /// The accounted size of a board's jobs that have begun, or that others wait for.
    package func rankedBytes(on board: String) -> Int { boards.indexes[board].map { boards[$0].bytes.ranked } ?? 0 }

    package func awaitedJobs(on names: [String]) -> AwaitedJobs {
        let counts = names.compactMap { boards.indexes[$0].map(ranked.awaitedJobs(on:)) }
        return AwaitedJobs(ready: counts.reduce(0) { $0 + $1.ready }, claimed: counts.reduce(0) { $0 + $1.claimed })
    }

    /// The number of callers above a job.
    package func callDepth(of id: JobID, on board: String) -> Int {
        (try? find(id, on: board)).map { lineage(of: $0).count - 1 } ?? 0
    }

    /// The names of all boards, sorted.
    package var boardNames: [String] { boards.indexes.names }
}
