/// When a node's details files are synced and tended, and what they have reported.
struct DetailsUpkeep: Sendable {
    /// The numbers of the last sync that was ordered, and of the last one that has ended.
    private var syncs: (ordered: UInt64, ended: UInt64) = (0, 0)
    /// In monotonic milliseconds; nil during a round.
    private var nextRound: UInt64? = 0
    /// An operator waits until the details are gone whose jobs were purged up to this position.
    private var erasing: UInt64?
    private var erased: UInt64?
    private(set) var fileBytes: UInt64 = 0
    private(set) var isFull = false

    /// Returns the sync's number.
    mutating func sync(into effects: inout [EngineEffect]) -> UInt64 {
        syncs.ordered += 1
        effects.append(.details(.sync(syncs.ordered)))
        return syncs.ordered
    }

    mutating func synced(_ number: UInt64) { (syncs.ended, isFull) = (number, false) }

    func hasEnded(sync number: UInt64) -> Bool { syncs.ended >= number }

    /// Nil unless a round is due.
    mutating func beginRound(now: UInt64) -> DetailsOrders? {
        guard now >= nextRound ?? .max else { return nil }
        nextRound = nil
        var orders = DetailsOrders(now: now)
        orders.erasesThrough = erasing
        return orders
    }

    mutating func endRound(_ progress: DetailsProgress, next: UInt64) {
        (nextRound, fileBytes, isFull) = (progress.hasMore ? 0 : next, progress.fileBytes, progress.isFull)
        guard let position = progress.erasedThrough else { return }
        erased = position
        if erasing == position { erasing = nil }
    }

    func isNew(erasure position: UInt64) -> Bool { position > erasing ?? erased ?? 0 }

    /// Takes an operator's request, and returns whether it is met.
    mutating func erase(through position: UInt64) -> Bool {
        if let erased, erased >= position { return true }
        erasing = max(erasing ?? 0, position)
        return false
    }
}
