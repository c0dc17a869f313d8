import Consensus

/// What a simulated node has ordered from its disk and is not done yet.
struct DiskWork {
    private(set) var writes: [LogWrite] = []
    private(set) var isSyncing = false
    /// How many of the writes the running sync covers, at most.
    private var covered = 0
    /// Counts syncs, so that a rescheduled sync does not end twice.
    private(set) var sync: UInt64 = 0
    /// The snapshot that is being written.
    var snapshot: SnapshotWork?
    /// The headroom that the log last reported.
    var headroom = DiskHeadroom.ample

    /// The writes that the running sync makes durable.
    var inFlight: [LogWrite] { Array(writes.prefix(covered)) }

    mutating func order(_ write: LogWrite) { writes.append(write) }

    /// Writes that are ordered during the sync wait for the next one, as on a real disk.
    mutating func startSync() {
        isSyncing = true
        sync += 1
        covered = writes.count
    }

    /// The running sync ends at another time than planned.
    mutating func reschedule() { sync += 1 }

    /// The first writes are durable. The sync goes on if it covers more.
    mutating func finish(_ count: Int) {
        isSyncing = count < inFlight.count
        writes.removeFirst(count)
    }

    /// The process has ended.
    mutating func drop() {
        writes = []
        isSyncing = false
        snapshot = nil
    }
}
