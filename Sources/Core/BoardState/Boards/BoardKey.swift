/// A key of a job, which is unique among the jobs on one board.
struct BoardKey: Hashable, Sendable {
    /// First, so that `board` fits into its padding.
    private let hashed: HashedText
    let board: BoardIndex

    init(board: BoardIndex, hashed: HashedText) {
        self.board = board
        self.hashed = hashed
    }

    init(board: BoardIndex, key: String) { self.init(board: board, hashed: HashedText(key)) }

    var key: String { hashed.text }
}

extension SplitDictionary<BoardKey, Slot> {
    /// The slot of the job with this key; nil if there is none.
    subscript(board: BoardIndex, key: String) -> Slot? {
        get { self[BoardKey(board: board, key: key)] }
        set { self[BoardKey(board: board, key: key)] = newValue }
    }
}
