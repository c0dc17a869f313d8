extension BoardMachine {
    /// Whether a board may add to something that all boards share, such as groups.
    ///
    /// Up to the limit, any board may. Beyond it there is a reserve of the same size, of which a board gets more only while it
    /// holds less than is left. So the board that has used up the limit is refused, and the others are not.
    func hasShare(of limit: Int, all: Int, own: @autoclosure () -> Int, adding: Int) -> Bool {
        all + adding <= limit || format.has(.fairShares) && own() + adding <= 2 * limit - all - adding
    }

    /// The limit with its reserve.
    func withReserve(_ limit: Int) -> Int { format.has(.fairShares) ? 2 * limit : limit }

    /// Whether a board has so few of all jobs that it can't be the reason if memory is short.
    package func isSmall(board: String) -> Bool {
        let counts = boards.indexes[board].map { boards[$0].counts } ?? StateCounts()
        return counts.unclaimed + counts.claimed + counts.trashed < min(1000, slots.count / 100)
    }
}
