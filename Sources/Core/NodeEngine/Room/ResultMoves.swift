import BoardState

/// Decides which results leave a memory that is nearly full. Only a leader uses it.
struct ResultMoves: Sendable {
    /// Milliseconds until the next look after one that has taken all there was, and until the search may start over.
    private static let pauses: (look: UInt64, restart: UInt64) = (20, 10_000)

    private var search = ResultSearch()
    private var exhaustedAt: UInt64?
    private var nextRestart: UInt64 = 0

    /// A burst that has taken the state beyond the limit can't wait for the pause.
    func isDue(now: UInt64, isOverLimit: Bool) -> Bool {
        exhaustedAt.map { now >= $0 + (isOverLimit ? 1 : Self.pauses.look) } ?? true
    }

    /// `archived`: the positions whose jobs the archive has.
    mutating func next(
        _ wanted: ResultSearch.Wanted, in machine: BoardMachine, archived: RangeSet<UInt64>, now: UInt64
    ) -> [JobLink] {
        let found = archived.isEmpty ? nil : search.next(wanted, in: machine, archived: archived)
        if found?.isExhausted ?? true {
            exhaustedAt = now
            // Results that it has passed over may no longer be needed.
            if now >= nextRestart { restart(now: now) }
        }
        return found?.jobs ?? []
    }

    private mutating func restart(now: UInt64) {
        search = ResultSearch()
        nextRestart = now + Self.pauses.restart
    }
}
