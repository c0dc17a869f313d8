import BoardRules

/// The syncs of a node's archive. One runs at a time.
struct ArchiveSyncs: Sendable {
    private(set) var begun: UInt64 = 0
    var ended: UInt64 = 0
    /// Another sync must follow the running one.
    private(set) var isWanted = false
    /// The running sync covers the positions before these.
    private(set) var ends = PerPart<UInt64>(all: 0)
    /// A snapshot is waiting until this time.
    var awaitedUntil: UInt64 = 0

    /// Returns the number of a sync that covers all pages so far.
    mutating func request(of queue: inout ArchiveQueue, into effects: inout [EngineEffect]) -> UInt64 {
        isWanted = begun > ended
        guard !isWanted else { return begun + 1 }
        begun = begun + 1
        ends = queue.ends
        queue.add(.sync, into: &effects)
        return begun
    }
}
