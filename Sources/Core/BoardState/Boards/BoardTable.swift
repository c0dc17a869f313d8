/// The boards, in numbered places that are reused, with their names and what is summed up over all of them. Numbers differ
/// between nodes: outcomes, events and orders must not depend on them.
struct BoardTable: Sendable, RandomAccessCollection {
    /// Including vacant ones.
    private var records = Pages<Board>()
    /// The indexes of the vacant boards.
    private(set) var free: [Int32] = []
    private(set) var indexes = BoardDirectory()
    /// The number of jobs that were consumed on boards that no longer exist.
    var completeElsewhere = 0
    var totals = StateCounts()
    var policies = PolicyTotals()
    /// The boards whose name index is incomplete. Not part of the replicated state: each node builds the indexes at its own pace.
    var unbuiltNames: [Int32] = []
    /// The boards on which claims may find jobs that were ready before, since a pause has changed. Not part of the replicated
    /// state.
    var reopened: [Int32] = []

    var startIndex: Int { 0 }
    var endIndex: Int { records.count }

    subscript(index: Int) -> Board {
        @inline(__always) get { records[index] }
        @inline(__always) _modify { yield &records[index] }
    }

    /// The index of the board, which is remembered for the next look-up; nil if there is none.
    mutating func use(_ name: String) -> Int32? { indexes.use(name) }

    /// Adds a board that does not exist yet. `isNew`: no other board had its index before.
    mutating func add(_ name: String) -> (index: Int32, isNew: Bool) {
        let reused = free.popLast()
        let index = reused ?? Int32(records.count)
        if reused != nil { records[Int(index)] = Board(name: name) } else { records.append(Board(name: name)) }
        indexes.insert(name, index)
        return (index, reused == nil)
    }

    /// Removes a board. Its consumed jobs stay in the cluster's total.
    mutating func remove(_ board: Int32) {
        indexes.remove(records[Int(board)].name)
        completeElsewhere += records[Int(board)].counts.complete
        records[Int(board)] = .vacant
        free.append(board)
    }
}
