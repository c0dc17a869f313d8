/// Schedules the syncs and the rounds of upkeep of a node's details files, and keeps their latest results.
struct DetailsUpkeep: Sendable {
    /// The numbers of the last sync that was ordered, and of the last one that has ended.
    private var syncs: (ordered: UInt64, ended: UInt64) = (0, 0)
    /// When the next round of upkeep is due, in monotonic milliseconds; nil while one is running.
    private var nextRound: UInt64? = 0
    /// An operator waits for the erasure of the details of jobs that were purged up to this position.
    private var erasing: UInt64?
    /// The position up to which such an erasure is complete.
    private var erased: UInt64?
    private(set) var fileBytes: UInt64 = 0
    private(set) var isFull = false

    /// Orders a sync, and returns its number.
    mutating func sync(into effects: inout [EngineEffect]) -> UInt64 {
        syncs.ordered += 1
        effects.append(.details(.sync(syncs.ordered)))
        return syncs.ordered
    }

    mutating func synced(_ number: UInt64) {
        syncs.ended = number
        isFull = false
    }

    func hasEnded(sync number: UInt64) -> Bool { syncs.ended >= number }

    /// Starts a round of upkeep and returns its orders; nil if none is due.
    mutating func beginRound(now: UInt64) -> DetailsOrders? {
        guard now >= nextRound ?? .max else { return nil }
        nextRound = nil
        var orders = DetailsOrders(now: now)
        orders.erasesThrough = erasing
        return orders
    }

    mutating func endRound(_ progress: DetailsProgress, next: UInt64) {
        nextRound = progress.hasMore ? 0 : next
        fileBytes = progress.fileBytes
        isFull = progress.isFull
        guard let position = progress.erasedThrough else { return }
        erased = position
        if erasing == position { erasing = nil }
    }

    func isNew(erasure position: UInt64) -> Bool { position > erasing ?? erased ?? 0 }

    /// Records an operator's request for erasure. Returns whether that erasure is already complete.
    mutating func erase(through position: UInt64) -> Bool {
        if let erased, erased >= position { return true }
        erasing = max(erasing ?? 0, position)
        return false
    }
}
