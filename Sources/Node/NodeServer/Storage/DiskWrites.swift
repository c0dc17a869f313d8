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

    /// The moving average of the writes' times, in nanoseconds.
    private var average: UInt64 = 0
    /// Until this time the disk counts as slow.
    private var slowUntil: UInt64 = 0

    init(lastIndex: LogIndex) {
        self.lastIndex = lastIndex
    }

    /// Whether recent writes took less than 1 ms on average, and none in the last second took more than 20 ms.
    func areQuick(at now: UInt64) -> Bool { waiting.isEmpty && lastAt > 0 && average < 1_000_000 && now >= slowUntil }

    mutating func add(_ new: [LogWrite]) { waiting += new }

    /// The first `count` writes are durable now; they began at `start`. Returns the number of the last one, if there is any.
    mutating func finish(_ count: Int, since start: UInt64, now: UInt64) -> UInt64? {
        guard count > 0 else { return nil }
        defer { waiting.removeFirst(count) }
        average = lastAt == 0 ? now - start : (15 * average + now - start) / 16
        if now - start > 20_000_000 { slowUntil = now + 1_000_000_000 }
        lastAt = now
        times.add(nanoseconds: now - start)
        for write in waiting.prefix(count) {
            if let from = write.truncateFrom { lastIndex = from - 1 }
            if let base = write.reset { lastIndex = base.index }
            if let entry = write.entries.last { lastIndex = entry.index }
        }
        return waiting[count - 1].number
    }
}
