/// Complete jobs that are remembered, oldest first. They are kept without details, for look-ups and repeated posts.
struct CompletedMemory: Sendable {
    struct Entry: Sendable, Comparable {
        /// The position of the job's CONSUMED event.
        let consumed: UInt64
        let slot: Slot
        let cost: Int32

        static func < (left: Entry, right: Entry) -> Bool { left.consumed < right.consumed }
    }

    private(set) var entries = SortedPages<Entry>()
    private(set) var bytes = 0
    /// The board has limits of its own, and takes nothing of the memory that boards share.
    var isOwn = false
    /// The board is in `SharedRetention.changed`.
    var isChanged = false

    var count: Int { entries.count }

    mutating func insert(_ entry: Entry) {
        entries.insert(entry)
        bytes += Int(entry.cost)
    }

    func isOver(_ limits: CompletedLimits) -> Bool {
        entries.count > limits.jobs || bytes > limits.bytes
    }

    mutating func remove(_ entry: Entry) {
        entries.remove(entry)
        bytes -= Int(entry.cost)
    }
}

extension JobSlots {
    /// The entry of a complete job, whose last event is its CONSUMED event.
    func completedEntry(_ slot: Slot) -> CompletedMemory.Entry {
        // The approximate memory for a remembered job. A moved result counts, so that moving doesn't change what is remembered.
        let texts = name(of: slot).utf8.count + (owner(of: slot)?.utf8.count ?? 0) + (self[slot].rare?.values.textBytes ?? 0)
        let cost = 256 + texts + (movedResultBytes > 0 ? self[slot].movedResultBytes : 0)
        return CompletedMemory.Entry(consumed: self[slot].lastEvent, slot: slot, cost: Int32(clamping: cost))
    }
}
