import BoardState

/// Decides which results leave a memory that is nearly full. Only a leader uses it.
struct ResultMoves: Sendable {
    /// In milliseconds: the pause after a search has run out of results to move, and the least time between its restarts.
    private static let pauses: (look: UInt64, restart: UInt64) = (20, 10_000)

    private var search = ResultSearch()
    private var exhaustedAt: UInt64?
    private var nextRestart: UInt64 = 0

    /// Whether to search again. Beyond the memory limit, the pause is cut short.
    func isDue(now: UInt64, isOverLimit: Bool) -> Bool {
        exhaustedAt.map { now >= $0 + (isOverLimit ? 1 : Self.pauses.look) } ?? true
    }

    /// The next jobs whose results should move. `archived`: the positions whose jobs the archive has.
    mutating func next(
        _ wanted: ResultSearch.Wanted, in machine: BoardMachine, archived: RangeSet<UInt64>, now: UInt64
    ) -> [JobLink] {
        let found = archived.isEmpty ? nil : search.next(wanted, in: machine, archived: archived)
        if found?.isExhausted ?? true {
            exhaustedAt = now
            // The search starts over, since results that it has skipped may be free to move by now.
            if now >= nextRestart { restart(now: now) }
        }
        return found?.jobs ?? []
    }

    private mutating func restart(now: UInt64) {
        search = ResultSearch()
        nextRestart = now + Self.pauses.restart
    }
}
