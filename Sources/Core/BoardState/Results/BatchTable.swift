import Primitives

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
        get { records[key] ?? records[key.erased] }
        set {
            guard records[key] == nil, case let erased = key.erased, records[erased] != nil else {
                return store(newValue, for: key)
            }
            // A group that has jobs again has its name again.
            store(nil, for: erased)
            store(newValue, for: newValue?.idleSince == nil ? key : erased)
        }
    }

    private mutating func store(_ batch: Batch?, for key: GroupKey) {
        let old = records[key]
        if let entry = Idle(old, key.name) { idle[key.board]?.remove(entry) }
        if let entry = Idle(batch, key.name) { idle[key.board, default: SortedPages()].insert(entry) }
        bytes += ((batch == nil ? 0 : 1) - (old == nil ? 0 : 1)) * (StateCost.batch + key.name.utf8.count)
        records[key] = batch
    }

    /// The name of a group without jobs may be all that is left of a customer. Its count must stay, or a purge would turn a
    /// failure into a success.
    mutating func eraseNames() {
        var named: [(key: GroupKey, batch: Batch)] = []
        records.forEach { if $1.idleSince != nil, !$0.isErased { named.append(($0, $1)) } }
        for (key, batch) in named.sorted(by: { $0.batch.series < $1.batch.series }) {
            store(nil, for: key)
            store(batch, for: key.erased)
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

extension GroupKey {
    /// With a hash in place of the name. No group's name has a control character.
    fileprivate var erased: GroupKey {
        var name = name
        let hash = name.withUTF8 { XXH64.checksum(UnsafeRawBufferPointer($0)) }
        return GroupKey(board: board, name: "\0" + String(hash, radix: 36))
    }

    fileprivate var isErased: Bool { name.utf8.first == 0 }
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
