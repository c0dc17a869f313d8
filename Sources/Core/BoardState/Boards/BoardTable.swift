/// The boards, with their names and the sums over all of them.
struct BoardTable: Sendable, RandomAccessCollection {
    /// Including vacant ones.
    private var records = Pages<Board>()
    /// The indexes of the vacant boards.
    private(set) var free: [BoardIndex] = []
    private(set) var indexes = BoardDirectory()
    /// The number of jobs that were consumed on boards that no longer exist.
    var completeElsewhere = 0
    var totals = StateCounts()
    var policies = PolicyTotals()
    /// The size of the pinned jobs.
    private(set) var pinnedBytes = 0
    /// The boards whose name index is incomplete. Not part of the replicated state: each node builds the indexes at its own pace.
    var unbuiltNames: [BoardIndex] = []
    /// The boards on which claims may find jobs that were ready before, since a pause has changed. Not part of the replicated
    /// state.
    var reopened: [BoardIndex] = []

    var startIndex: BoardIndex { BoardIndex(0) }
    var endIndex: BoardIndex { BoardIndex(records.count) }

    subscript(index: BoardIndex) -> Board {
        @inline(__always) get { records[index.offset] }
        @inline(__always) _modify { yield &records[index.offset] }
    }

    /// The index of the board, which is remembered for the next look-up; nil if there is none.
    mutating func use(_ name: String) -> BoardIndex? { indexes.use(name) }

    /// Adds a board that does not exist yet. `isNew`: no other board had its index before.
    mutating func add(_ name: String) -> (index: BoardIndex, isNew: Bool) {
        let reused = free.popLast()
        let index = reused ?? endIndex
        if reused != nil { records[index.offset] = Board(name: name) } else { records.append(Board(name: name)) }
        indexes.insert(name, index)
        return (index, reused == nil)
    }

    mutating func pin(_ entry: CompletedMemory.Entry, on board: BoardIndex) {
        self[board].pinned.insert(entry)
        pinnedBytes += Int(entry.cost)
    }

    mutating func unpin(_ entry: CompletedMemory.Entry, on board: BoardIndex) {
        self[board].pinned.remove(entry)
        pinnedBytes -= Int(entry.cost)
    }

    /// Removes a board. Its consumed jobs stay in the cluster's total.
    mutating func remove(_ board: BoardIndex) {
        indexes.remove(records[board.offset].name)
        completeElsewhere += records[board.offset].counts.complete
        records[board.offset] = .vacant
        free.append(board)
    }
}
