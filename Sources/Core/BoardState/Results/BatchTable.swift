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
            place = (batch.isClosed ? 0 : 1, since, batch.series)
            self.name = name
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

    /// For a group without jobs, whose board may have been removed.
    func successes(of group: String, on board: BoardIndex?, named name: String) -> UInt64 {
        let key = GroupKey(board: board ?? .nowhere, name: group)
        return ((board == nil ? nil : self[key]) ?? records[GroupKey(shelved: key, of: name)])?.successes ?? 0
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

    // MARK: Boards that were removed

    /// The row of the notes of loss. Apart from the shelved batches, so that those can't push them out.
    private static let notes = BoardIndex(raw: -2)

    /// The key of a record that belongs to no board: a batch's name has two hashes, and a note's one.
    static func key(ofShelved name: String) -> GroupKey {
        GroupKey(board: name.utf8.dropFirst().contains(0) ? .nowhere : notes, name: name)
    }

    /// Copies the batches of a board that is about to be dropped, since a dependant may still be posted after them. All such
    /// boards together keep `most`.
    mutating func shelve(_ board: BoardIndex, named name: String, at now: JobTimestamp, most: Int) {
        var entries = idle[board]?.all ?? []
        if mayHaveLost(on: board, isOpen: true, at: now), !entries.isEmpty,
            let batch = records[GroupKey(board: board, name: entries.removeFirst().name)]
        {
            noteLoss(of: batch, as: GroupKey(shelved: nil, of: name), at: now)
        }
        for entry in entries {
            let key = GroupKey(board: board, name: entry.name)
            store(records[key], for: GroupKey(shelved: key, of: name))
        }
        while idleCount(on: .nowhere) > most, let first = idle[.nowhere]?.first {
            let key = GroupKey(board: .nowhere, name: first.name)
            guard let batch = records[key] else { return }
            store(nil, for: key)
            guard !batch.isClosed, now.milliseconds - first.place.since < Self.lifetime else { continue }
            noteLoss(of: batch, as: key.noteOfLoss, at: now)
        }
        while idleCount(on: Self.notes) > most, let first = idle[Self.notes]?.first {
            store(nil, for: GroupKey(board: Self.notes, name: first.name))
        }
    }

    /// One record stands for all open batches that a removed board has lost. Its series only has to be unique.
    private mutating func noteLoss(of batch: Batch, as key: GroupKey, at now: JobTimestamp) {
        var note = Batch(series: batch.series)
        note.idleSince = now.milliseconds
        store(note, for: key)
    }

    /// Gives a board that was created again the batch that its group had, or the knowledge that it may be lost.
    mutating func unshelve(_ key: GroupKey, ofBoard name: String, at now: JobTimestamp, most: Int) {
        guard idleCount(on: .nowhere) + idleCount(on: Self.notes) > 0, self[key] == nil else { return }
        let shelved = GroupKey(shelved: key, of: name)
        if let batch = records[shelved] {
            store(nil, for: shelved)
            store(batch, for: key)
            rest(key, at: now, most: most)
        } else if let time = records[shelved.noteOfLoss]?.idleSince {
            var lost = losses[key.board] ?? BatchLosses()
            lost.any = max(lost.any, time)
            lost.open = max(lost.open, time)
            losses[key.board] = lost
        }
    }
}

extension GroupKey {
    /// With a hash in place of the name. No group's name has a control character.
    fileprivate var erased: GroupKey { GroupKey(board: board, name: Self.hash(of: name)) }

    /// The hash of a removed board's name, followed by that of its group's.
    fileprivate init(shelved key: GroupKey?, of board: String) {
        let group = key.map { $0.isErased ? $0.name : $0.erased.name }
        self = BatchTable.key(ofShelved: Self.hash(of: board) + (group ?? ""))
    }

    /// For a shelved key: the one without the group.
    fileprivate var noteOfLoss: GroupKey {
        BatchTable.key(ofShelved: "\0" + String(decoding: name.utf8.dropFirst().prefix { $0 != 0 }, as: UTF8.self))
    }

    private static func hash(of name: String) -> String {
        var name = name
        return "\0" + String(name.withUTF8 { XXH64.checksum(UnsafeRawBufferPointer($0)) }, radix: 36)
    }

    fileprivate var isErased: Bool { name.utf8.first == 0 }
}

/// The count of the jobs that were posted to a group. A batch ends once a dependant has seen the group empty; the next job that
/// is posted to the group begins another.
package struct Batch: Sendable, Equatable {
    /// See `BatchPart`.
    package var series: UInt64
    /// The numbers of the last part before this batch, and of the last part.
    package var after: UInt64 = 0
    package var posted: UInt64 = 0
    package var isClosed = false
    /// It may have had parts before the count began.
    package var isUncertain = false
    /// Of the parts that were purged from the trash: the highest number, and the latest position at which one was trashed.
    package var lastPurged: UInt64 = 0
    package var lastPurgedFailure: UInt64 = 0
    /// How many of the group's jobs were consumed, in all its batches. It is kept here since this outlasts the group.
    package var successes: UInt64 = 0
    /// Since when the group has no jobs, in milliseconds of log time; nil while it exists.
    package var idleSince: Int64?

    package init(series: UInt64) { self.series = series }
}

/// When the batches were last used that a board had no room for, in milliseconds of log time; 0 if it has lost none.
package struct BatchLosses: Sendable, Equatable {
    package var open: Int64 = 0
    package var any: Int64 = 0

    package init() {}
}
