import Consensus

/// The log's writes that are not durable yet, and what those that are durable have shown.
struct DiskWrites {
    /// In order. They wait for space while the disk is full, and later writes queue behind them.
    private(set) var waiting: [LogWrite] = []
    /// The last durable entry.
    private(set) var lastIndex: LogIndex
    /// When the last write became durable, in nanoseconds; 0 before the first one.
    private(set) var lastAt: UInt64 = 0
    private(set) var times = WriteTimes()

    init(lastIndex: LogIndex) {
        self.lastIndex = lastIndex
    }

    mutating func add(_ new: [LogWrite]) { waiting += new }

    /// The first `count` writes are durable now; they began at `start`. Returns the number of the last one, if there is any.
    mutating func finish(_ count: Int, since start: UInt64, now: UInt64) -> UInt64? {
        let writes = waiting.prefix(count)
        waiting.removeFirst(count)
        guard let last = writes.last else { return nil }
        lastAt = now
        times.add(nanoseconds: now - start)
        for write in writes {
            if let from = write.truncateFrom { lastIndex = from - 1 }
            if let base = write.reset { lastIndex = base.index }
            if let entry = write.entries.last { lastIndex = entry.index }
        }
        return last.number
    }
}
