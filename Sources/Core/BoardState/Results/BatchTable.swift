/// The batches of all boards. Those of groups that exist always stay. Of the others, each board keeps a limited number.
struct BatchTable: Sendable {
    /// Closed batches are forgotten first, since no further part belongs to them.
    private struct Idle: Sendable, Comparable {
        let place: (isOpen: UInt8, since: Int64, series: UInt64)
        let name: String

        static func < (left: Idle, right: Idle) -> Bool { left.place < right.place }
        static func == (left: Idle, right: Idle) -> Bool { left.place == right.place }

        init?(_ batch: Batch?, _ name: String) {
            guard let batch, let since = batch.idleSince else { return nil }
            (place, self.name) = ((batch.isClosed ? 0 : 1, since, batch.series), name)
        }
    }

    /// A batch that was forgotten after so long without a job counts as over.
    private static let lifetime: Int64 = 86_400_000

    private(set) var records = SplitDictionary<GroupKey, Batch>()
    private var idle: [BoardIndex: SortedPages<Idle>] = [:]
    var losses: [BoardIndex: BatchLosses] = [:]
    /// The accounted size.
    private(set) var bytes = 0

    subscript(key: GroupKey) -> Batch? {
        get { records[key] }
        set {
            let old = records[key]
            if let entry = Idle(old, key.name) { idle[key.board]?.remove(entry) }
            if let entry = Idle(newValue, key.name) { idle[key.board, default: SortedPages()].insert(entry) }
            bytes += ((newValue == nil ? 0 : 1) - (old == nil ? 0 : 1)) * (StateCost.batch + key.name.utf8.count)
            records[key] = newValue
        }
    }

    func idleCount(on board: BoardIndex) -> Int { idle[board]?.count ?? 0 }

    /// Whether the board may have forgotten a batch that still counts. `isOpen`: one that could get further parts.
    func mayHaveLost(on board: BoardIndex, isOpen: Bool, at now: JobTimestamp) -> Bool {
        let time = losses[board].map { isOpen ? $0.open : $0.any } ?? 0
        return time > 0 && now.milliseconds - time < Self.lifetime
    }

    /// The group is dropped.
    mutating func rest(_ key: GroupKey, at now: JobTimestamp, most: Int) {
        self[key]?.idleSince = now.milliseconds
        guard idleCount(on: key.board) > most, let first = idle[key.board]?.first else { return }
        self[GroupKey(board: key.board, name: first.name)] = nil
        var lost = losses[key.board] ?? BatchLosses()
        lost.any = max(lost.any, first.place.since)
        if first.place.isOpen == 1 { lost.open = max(lost.open, first.place.since) }
        losses[key.board] = lost
    }

    /// The board is dropped, and so has no groups.
    mutating func removeAll(on board: BoardIndex) {
        losses[board] = nil
        guard let entries = idle.removeValue(forKey: board) else { return }
        entries.forEach { self[GroupKey(board: board, name: $0.name)] = nil }
    }
}

/// The count of the jobs that were posted to a group. A batch ends once a dependant has seen the group empty; the next job that
/// is posted to the group begins another.
package struct Batch: Sendable, Equatable {
    /// See `BatchPart`.
    package var series: UInt64
    /// The numbers of the last part before this batch, and of the last part.
    package var (after, posted): (UInt64, UInt64) = (0, 0)
    package var isClosed = false
    /// It may have had parts before the count began.
    package var isUncertain = false
    /// Of the parts that were purged from the trash: the highest number, and the latest position at which one was trashed.
    package var (lastPurged, lastPurgedFailure): (UInt64, UInt64) = (0, 0)
    /// Since when the group has no jobs, in milliseconds of log time; nil while it exists.
    package var idleSince: Int64?

    package init(series: UInt64) { self.series = series }
}

/// When the batches were last used that a board had no room for, in milliseconds of log time; 0 if it has lost none.
package struct BatchLosses: Sendable, Equatable {
    package var (open, any): (Int64, Int64) = (0, 0)

    package init() {}
}
