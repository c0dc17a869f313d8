import BoardState

/// The boards on which the leader lets only the workflows go on that have begun.
struct BoardHolds: Sendable {
    /// `ClaimNext.minRank` for each such board. The parked claims go by this, and are tried again when it falls.
    var minRanks: [String: UInt8] = [:]
    /// The other boards on which a board's jobs have last called children, if the workflows of either were heavy.
    var childBoards: [String: [String]] = [:]
    /// For a board with heavy workflows: their size when the memory became nearly full.
    var earlierBytes: [String: Int] = [:]

    func applied(to want: ClaimNext) -> ClaimNext {
        var want = want
        want.minRank = minRanks[want.board] ?? 0
        return want
    }

    private static let maxBoards = 8

    mutating func noteCall(from board: String, to other: String) {
        guard other != board, childBoards[board]?.contains(other) != true else { return }
        childBoards[board] = childBoards[board, default: []].suffix(Self.maxBoards - 2) + [other]
    }

    /// The board, and those that it calls into, directly or not.
    func boards(calledFrom board: String) -> [String] {
        var (boards, next) = ([board], 0)
        while next < boards.count, boards.count < Self.maxBoards {
            boards += childBoards[boards[next], default: []].filter { !boards.contains($0) }
            next += 1
        }
        return boards
    }

    /// The size of a board's begun workflows, with those on the boards that it calls into.
    func bytes(ofWorkflowsOn board: String, in machine: borrowing BoardMachine) -> Int {
        guard !childBoards.isEmpty else { return machine.rankedBytes(on: board) }
        var bytes = 0
        for name in boards(calledFrom: board) { bytes += machine.rankedBytes(on: name) }
        return bytes
    }
}
