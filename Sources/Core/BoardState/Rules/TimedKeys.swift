/// Keys that are held until a certain time, whatever becomes of their jobs.
struct TimedKeys: Sendable {
    private(set) var order = SortedPages<TimedKey>()
    /// The positions of their jobs.
    private var positions = SplitDictionary<BoardKey, UInt64>()
    /// The accounted size.
    private(set) var bytes = 0

    var count: Int { order.count }
    var isEmpty: Bool { order.isEmpty }

    /// The key if it is held.
    func find(_ key: String, on board: BoardIndex) -> TimedKey? {
        positions[BoardKey(board: board, key: key)].flatMap { self.key(of: $0, on: board) }
    }

    /// The key of the job that was posted at a position.
    func key(of position: UInt64, on board: BoardIndex) -> TimedKey? {
        var location = self.location(after: position - 1, on: board)
        return order.element(from: &location).flatMap { $0.board == board && $0.position == position ? $0 : nil }
    }

    /// The place of the first key of a board whose job has a greater position.
    private func location(after position: UInt64, on board: BoardIndex) -> SortedPages<TimedKey>.Location {
        order.location(after: TimedKey(board: board, position: position, job: JobID(high: 0, low: 0), end: 0, key: ""))
    }

    /// The keys of a board, by the posting positions of their jobs.
    func on(_ board: BoardIndex) -> some Sequence<TimedKey> {
        order.elements(from: location(after: 0, on: board)).lazy.prefix { $0.board == board }
    }

    mutating func insert(_ key: TimedKey) {
        order.insert(key)
        positions[BoardKey(board: key.board, key: key.key)] = key.position
        bytes += key.cost
    }

    /// The job is purged from the trash, so it will never be complete.
    mutating func notePurge(ofJobAt position: UInt64, on board: BoardIndex) {
        guard var key = key(of: position, on: board) else { return }
        order.remove(key)
        key.wasTrashed = true
        order.insert(key)
    }

    mutating func remove(_ key: TimedKey) {
        order.remove(key)
        positions[BoardKey(board: key.board, key: key.key)] = nil
        bytes -= key.cost
    }
}

/// A key that is held until a certain time.
struct TimedKey: Sendable, Comparable {
    let board: BoardIndex
    /// The posting position of the job.
    let position: UInt64
    let job: JobID
    /// In milliseconds of log time.
    let end: Int64
    let key: String
    /// Whether the job was purged from the trash. Format 1 does not record that.
    var wasTrashed = false

    var cost: Int { StateCost.timedKey + key.utf8.count }
    var timer: Timer { Timer(deadline: end, position: position, owner: .board(board, .key)) }

    static func < (left: TimedKey, right: TimedKey) -> Bool { (left.board, left.position) < (right.board, right.position) }
    static func == (left: TimedKey, right: TimedKey) -> Bool { (left.board, left.position) == (right.board, right.position) }
}
