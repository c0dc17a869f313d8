import BoardState

/// Keeps new jobs from starting on boards whose workflows fill the memory, so that the started workflows can finish. Only a
/// leader uses it.
struct WorkflowThrottle: Sendable {
    /// `ClaimNext.minRank` for each throttled board. Parked claims use it too, and are tried again when it falls.
    var minRanks: [String: UInt8] = [:]
    /// For each board, the other boards on which its jobs have recently called children. Noted only while their workflows take
    /// much memory.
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
        var boards = [board]
        var next = 0
        while next < boards.count, boards.count < Self.maxBoards {
            boards += childBoards[boards[next], default: []].filter { !boards.contains($0) }
            next += 1
        }
        return boards
    }

    /// The size of a board's started workflows, including those on the boards that it calls into.
    func bytes(ofWorkflowsOn board: String, in machine: borrowing BoardMachine) -> Int {
        guard !childBoards.isEmpty else { return machine.rankedBytes(on: board) }
        var bytes = 0
        for name in boards(calledFrom: board) { bytes += machine.rankedBytes(on: name) }
        return bytes
    }
}
