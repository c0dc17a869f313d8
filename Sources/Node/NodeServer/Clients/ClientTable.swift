import NodeEngine
import WireFormat

/// The connected clients of a node, by the numbers of their connections. Used on the node's event loop only.
final class ClientTable<Node: ClientListener> {
    private var clients: [UInt64: ClientHandler<Node>] = [:]
    private var nextConnection: UInt64 = 1
    /// The clients that have responses to send since the last flush.
    private var unflushed: [ClientHandler<Node>] = []
    /// The addresses that new clients are told, and the connections whose clients were told fewer.
    private var announced: [String] = []
    private var outdated: [UInt64] = []
    private var history: ClusterHistory?
    /// Bytes of requests and answers since they were last reported to the engine.
    var traffic = 0

    /// Returns the number of the connection. No number is used twice.
    func add(_ client: ClientHandler<Node>) -> UInt64 {
        defer { nextConnection += 1 }
        clients[nextConnection] = client
        return nextConnection
    }

    func remove(_ connection: UInt64) { clients[connection] = nil }

    /// Queues a response for the next flush. Dropped if the client is gone.
    func reply(_ client: ClientReference, _ response: Response) {
        guard let handler = clients[client.connection] else { return }
        if handler.write(response, number: client.request) { unflushed.append(handler) }
    }

    /// Sends what was queued. A client that is flushed may continue with its next requests at once.
    func flush() {
        for client in unflushed {
            traffic += client.unflushedBytes
            client.flush()
        }
        unflushed.removeAll(keepingCapacity: true)
    }

    func close(_ connection: UInt64) { clients[connection]?.close() }

    /// Clients learn the voters' addresses only from a hello. So when there are new ones, all must connect again, or they would
    /// be stranded once the old voters are gone. Each call closes a few connections; clients repeat what was in flight.
    ///
    /// The same holds for the cluster's history, when it becomes known, gets its mark, or leaves a sole voter behind.
    func announce(_ addresses: [String], _ new: ClusterHistory?) {
        if let new, new != history {
            history = new
            outdated += clients.filter { $1.told.map { $0.isFollowed && $0.history?.isSame(as: new) != true } ?? false }.keys
        }
        if !announced.isEmpty, !addresses.allSatisfy(announced.contains) { outdated = Array(clients.keys) }
        announced = addresses
        for _ in 0..<min(outdated.count, 16 + clients.count / 20) { close(outdated.removeLast()) }
    }

    func closeAll() {
        for client in clients.values { client.close() }
    }
}
