import BoardState
import Consensus
import DequeModule

/// Finds parked requests by client and by connection, so that the cost of a cancellation or a closed connection depends only on
/// the requests concerned. Only looked up, never walked, except for the tickets of one connection.
///
/// A connection can have a hundred thousand parked requests. When it is closed, they are removed over several turns.
struct ClientIndex: Sendable {
    private var tickets = SplitDictionary<ClientReference, UInt64>()
    private var connections: [UInt64: SortedPages<UInt64>] = [:]
    /// Tickets of closed connections that must still be removed. The requests of some may have ended since.
    private var abandoned: Deque<SortedPages<UInt64>> = []

    var count: Int { tickets.count }

    subscript(client: ClientReference) -> UInt64? { tickets[client] }

    mutating func insert(_ ticket: UInt64, for client: ClientReference) {
        invariant(tickets[client] == nil, "one request is parked twice")
        tickets[client] = ticket
        connections[client.connection, default: SortedPages()].insert(ticket)
    }

    mutating func remove(_ client: ClientReference) {
        guard let ticket = tickets.removeValue(forKey: client) else { return }
        // The tickets of a closed connection are no longer here.
        guard connections[client.connection]?.removeIfPresent(ticket) == true else { return }
        if connections[client.connection]?.isEmpty == true { connections[client.connection] = nil }
    }

    var hasAbandoned: Bool { !abandoned.isEmpty }

    /// The connection's parked requests are to be removed, in the order of parking.
    mutating func close(_ connection: UInt64) {
        if let tickets = connections.removeValue(forKey: connection) { abandoned.append(tickets) }
    }

    mutating func popAbandoned() -> UInt64? {
        guard let ticket = abandoned.first?.first else { return nil }
        abandoned[0].removeFirst()
        if abandoned[0].isEmpty { abandoned.removeFirst() }
        return ticket
    }
}
