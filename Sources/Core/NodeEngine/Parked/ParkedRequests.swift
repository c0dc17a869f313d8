/// Requests that are parked at any node, leader or not: waits and watches. The leader's parked claims are in its `ClaimQueue`.
struct ParkedRequests: Sendable {
    var waits = ParkedWaits()
    var watches = Watches()

    var count: Int { waits.count + watches.count }
    var byteCount: Int { waits.byteCount + watches.byteCount }
    /// Whether there are requests of closed connections.
    var hasAbandoned: Bool { waits.hasAbandoned || watches.hasAbandoned }

    /// False if the client has no such request here.
    mutating func cancel(_ client: ClientReference) -> Bool { watches.cancel(client) || waits.cancel(client) }

    mutating func close(_ connection: UInt64) {
        watches.close(connection)
        waits.close(connection)
    }

    /// Removes requests of closed connections, at most `left` of them, and lowers `left` by their number.
    mutating func removeAbandoned(_ left: inout Int) {
        waits.removeAbandoned(&left)
        watches.removeAbandoned(&left)
    }
}
