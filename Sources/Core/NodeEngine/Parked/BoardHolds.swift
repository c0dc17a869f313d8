import BoardState

/// The boards on which the leader lets only the workflows go on that have begun.
struct BoardHolds: Sendable {
    /// `ClaimNext.minRank` for each such board. The parked claims go by this, and are tried again when it falls.
    var minRanks: [String: UInt8] = [:]
    /// For a board whose jobs have called children on a board with heavy workflows: that board.
    var childBoards: [String: String] = [:]
    /// For a board with heavy workflows: their size when the memory became nearly full.
    var earlierBytes: [String: Int] = [:]

    func applied(to want: ClaimNext) -> ClaimNext {
        var want = want
        want.minRank = minRanks[want.board] ?? 0
        return want
    }

    /// The size of a board's begun workflows, with those on the boards that it calls into.
    func bytes(ofWorkflowsOn board: String, in machine: borrowing BoardMachine) -> Int {
        var (boards, bytes) = ([board], machine.rankedBytes(on: board))
        while boards.count < 8, let next = childBoards[boards[boards.count - 1]], !boards.contains(next) {
            boards.append(next)
            bytes += machine.rankedBytes(on: next)
        }
        return bytes
    }
}
