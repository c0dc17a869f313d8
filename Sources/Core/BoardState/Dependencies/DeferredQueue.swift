import DequeModule

/// The deferred work of all boards, and the order in which the boards take turns at it.
struct DeferredQueue: Sendable {
    private var items = SortedPages<DeferredWork>()
    /// The boards that have work, except the one whose turn it is.
    private var turns: Deque<BoardIndex> = []
    private(set) var stepsInBlock = 0

    var count: Int { items.count }
    var isEmpty: Bool { items.isEmpty }

    /// All work, by the turns of the boards.
    var inOrder: [DeferredWork] {
        let byBoard = Dictionary(grouping: items.all, by: \.board)
        return ([DeferredWork.anyBoard] + turns).flatMap { byBoard[$0] ?? [] }
    }

    /// The work that this one would replace.
    func work(like other: DeferredWork) -> DeferredWork? {
        items.element(before: items.location(after: other)).flatMap { $0 == other ? $0 : nil }
    }

    /// The work that a board does next.
    func next(on board: BoardIndex) -> DeferredWork? {
        let last = DeferredWork(DependencySource(rawValue: .max), .check, on: board)
        return items.element(before: items.location(after: last)).flatMap { $0.board == board ? $0 : nil }
    }

    /// Adds work, replacing any that is like it. `needsTurn`: its board had none.
    mutating func add(_ work: DeferredWork, needsTurn: Bool) {
        _ = items.removeIfPresent(work)
        items.insert(work)
        if needsTurn { turns.append(work.board) }
    }

    /// Precondition: no board has a turn, as under the old formats.
    mutating func removeAll() -> [DeferredWork] {
        defer { items = SortedPages() }
        return items.all
    }

    mutating func beginBlock() { stepsInBlock = 0 }

    /// The board whose turn it is; nil if there is none, or if the block has taken `limit` steps. `endTurn` must follow.
    mutating func beginTurn(limit: Int) -> BoardIndex? { stepsInBlock < limit ? turns.popFirst() : nil }

    /// Removes the board's next work and counts a step; nil if there is none, or if the block has taken `limit` steps.
    mutating func takeStep(on board: BoardIndex, limit: Int) -> DeferredWork? {
        guard stepsInBlock < limit, let work = next(on: board) else { return nil }
        items.remove(work)
        stepsInBlock += 1
        return work
    }

    /// Returns whether the board has more work, and so gets another turn.
    mutating func endTurn(of board: BoardIndex) -> Bool {
        guard next(on: board) != nil else { return false }
        turns.append(board)
        return true
    }

    /// `marked`: the boards that say they have work, in order.
    func check(marked: [BoardIndex]) throws(BrokenInvariant) {
        let busy = Set(items.all.map(\.board)).sorted()
        try require(turns.sorted() == busy && marked == busy, "a board with deferred work has no turn, or two")
    }
}
