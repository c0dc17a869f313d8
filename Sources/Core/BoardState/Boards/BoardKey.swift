/// A key of a job, which is unique among the jobs on one board.
struct BoardKey: Hashable, Sendable {
    let board: Int32
    let key: String
}

extension SplitDictionary<BoardKey, Int32> {
    /// The slot of the job with this key; nil if there is none.
    subscript(board: Int32, key: String) -> Int32? {
        get { self[BoardKey(board: board, key: key)] }
        set { self[BoardKey(board: board, key: key)] = newValue }
    }
}
