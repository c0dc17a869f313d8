/// Complete jobs that are remembered, oldest first: those of one board, or of all boards without a memory of their own. They
/// are kept without details, for look-ups and repeated posts. Their number and total size are limited; the oldest one is
/// forgotten first.
struct CompletedMemory: Sendable {
    struct Entry: Sendable, Comparable {
        /// The position of the job's CONSUMED event.
        let consumed: UInt64
        let slot: Int32
        let cost: Int32

        static func < (left: Entry, right: Entry) -> Bool { left.consumed < right.consumed }
    }

    private(set) var entries = SortedPages<Entry>()
    private(set) var bytes = 0

    var count: Int { entries.count }

    mutating func insert(_ entry: Entry) {
        entries.insert(entry)
        bytes += Int(entry.cost)
    }

    func isOver(_ limits: CompletedLimits) -> Bool {
        entries.count > limits.jobs || bytes > limits.bytes
    }

    /// Removes the oldest job. The caller frees its slot.
    mutating func removeFirst() -> Int32 {
        guard let entry = entries.first else { fatalError("no complete job is remembered") }
        remove(entry)
        return entry.slot
    }

    mutating func remove(_ entry: Entry) {
        entries.remove(entry)
        bytes -= Int(entry.cost)
    }

    /// Takes out some of the jobs, in their order. Takes time in proportion to all of them.
    mutating func split(_ belongs: (Int32) -> Bool) -> CompletedMemory {
        var (kept, taken) = (CompletedMemory(), CompletedMemory())
        entries.forEach { if belongs($0.slot) { taken.insert($0) } else { kept.insert($0) } }
        self = kept
        return taken
    }

    /// The approximate memory for a remembered job, in bytes.
    static func cost(_ job: JobRecord) -> Int {
        256 + job.name.utf8.count + (job.owner?.utf8.count ?? 0) + (job.rare?.values.textBytes ?? 0)
    }
}

extension JobSlots {
    /// The entry of a complete job, whose last event is its CONSUMED event.
    func completedEntry(_ slot: Int32) -> CompletedMemory.Entry {
        CompletedMemory.Entry(
            consumed: self[slot].lastEvent, slot: slot, cost: Int32(clamping: CompletedMemory.cost(self[slot])))
    }
}
