/// The schedules of all boards.
struct ScheduleTable: Sendable {
    /// A schedule that is not paused, ordered by when a leader must look at it.
    struct Due: Sendable, Comparable {
        let time: JobTimestamp
        let revision: UInt64
        let key: BoardKey

        static func < (left: Due, right: Due) -> Bool {
            (left.time, left.revision, left.key.board, left.key.key) < (
                right.time, right.revision, right.key.board, right.key.key
            )
        }
    }

    private var records = SplitDictionary<BoardKey, ScheduleStatus>()
    private(set) var names = SortedPages<SortedName>()
    private(set) var order = SortedPages<Due>()
    /// The accounted size.
    private(set) var bytes = 0
    /// The unclaimed and claimed jobs by the name of their schedule, which may have been deleted since.
    var live = SplitDictionary<BoardKey, NamedJobs>()

    var count: Int { records.count }

    subscript(key: BoardKey) -> ScheduleStatus? {
        get { records[key] }
        set {
            let old = records[key]
            let name = SortedName(board: key.board, name: key.key)
            if let old, !old.isPaused { order.remove(Due(time: old.due, revision: old.revision, key: key)) }
            if let new = newValue, !new.isPaused { order.insert(Due(time: new.due, revision: new.revision, key: key)) }
            if old == nil, newValue != nil { names.insert(name) }
            if old != nil, newValue == nil { names.remove(name) }
            bytes += (newValue?.schedule.cost ?? 0) - (old?.schedule.cost ?? 0)
            records[key] = newValue
        }
    }
}
