import DequeModule

/// What nodes must not serve from their disks. It is replicated, so that a node which catches up by snapshot learns of it. Boards
/// go by name here, since their finished jobs outlast them.
struct Deletions: Sendable {
    struct Record: Sendable {
        /// Jobs that were consumed up to this time are deleted.
        var floor: Int64 = 0
        /// In the order in which they are dropped: those from the trash, and then by `completedOn`.
        var tombstones: Deque<Tombstone> = []
    }

    /// The board with the most tombstones is first.
    private struct Share: Sendable, Comparable {
        let count: Int
        let board: String

        static func < (left: Share, right: Share) -> Bool { (right.count, left.board) < (left.count, right.board) }
    }

    private(set) var boards: [String: Record] = [:]
    private var shares = SortedPages<Share>()
    private(set) var count = 0
    /// The floor of all boards, from the records that there was no room for.
    var floor: Int64 = 0
    /// No node has stored a job that was consumed up to this position.
    var storedAfter: UInt64 = 0

    /// The accounted size.
    var bytes: Int { boards.count * StateCost.deletions + count * StateCost.tombstone }

    /// The board with the most tombstones.
    var boardWithLargestShare: String? { shares.first?.board }

    func count(on board: String) -> Int { boards[board]?.tombstones.count ?? 0 }

    func floor(of board: String) -> Int64 { max(floor, boards[board]?.floor ?? 0) }

    mutating func raiseFloor(of board: String, to time: Int64, maxBoards: Int) {
        if boards[board] == nil, boards.count >= maxBoards { dropOldestRecord() }
        boards[board, default: Record()].floor = max(time, boards[board]?.floor ?? 0)
    }

    /// Precondition: the board has a record.
    mutating func insert(_ new: Tombstone, on board: String) {
        let rank = new.completedOn ?? -1
        var low = 0
        var high = count(on: board)
        while low < high {
            let middle = (low + high) / 2
            if boards[board]?.tombstones[middle].completedOn ?? -1 <= rank { low = middle + 1 } else { high = middle }
        }
        boards[board]?.tombstones.insert(new, at: low)
        recount(board, by: 1)
    }

    /// The floor takes its place, and so also deletes all jobs that were consumed before it.
    mutating func dropTombstone(on board: String) {
        guard let first = boards[board]?.tombstones.popFirst() else { return }
        recount(board, by: -1)
        raiseFloor(of: board, to: first.completedOn ?? 0, maxBoards: .max)
    }

    private mutating func dropOldestRecord() {
        let reaches = boards.lazy.map { (time: max($1.floor, $1.tombstones.last?.completedOn ?? 0), name: $0) }
        guard let oldest = reaches.min(by: <), let record = boards.removeValue(forKey: oldest.name) else { return }
        floor = max(floor, oldest.time)
        recount(oldest.name, by: -record.tombstones.count)
    }

    /// To be called after the board's tombstones have changed.
    private mutating func recount(_ board: String, by change: Int) {
        let own = count(on: board)
        if own > change { shares.remove(Share(count: own - change, board: board)) }
        if own > 0 { shares.insert(Share(count: own, board: board)) }
        count += change
    }
}

/// A job that was purged.
package struct Tombstone: Sendable, Equatable {
    package var job: JobID
    /// Its posting position.
    package var position: UInt64
    package var part: BatchPart?
    /// When it was consumed, in log time; nil if it was purged from the trash, and 0 if the archive has its mark.
    package var completedOn: Int64?

    package init(job: JobID, position: UInt64, part: BatchPart?, completedOn: Int64?) {
        self.job = job
        self.position = position
        self.part = part
        self.completedOn = completedOn
    }
}
