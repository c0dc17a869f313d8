import DequeModule

/// Limits the bytes of client requests that are taken in one round of the event loop, and queues the clients that have to wait
/// for the next round.
///
/// The cost of a request grows with its size. A dozen requests of 4 MiB that arrive together would block the loop for a second,
/// in which the node neither hears its peers nor sends heartbeats. So they are spread over several rounds, and the loop serves
/// sockets and timers in between. One round may include several turns of the engine, since many small requests fill a turn by
/// their number.
struct ClientTurns<Client> {
    private let limit: Int
    /// Bytes of the requests that were taken in this round.
    private var bytes = 0
    private var waiting: Deque<Client> = []
    /// The clients that have waited are being served.
    private var isGoingOn = false

    init(limit: Int) {
        self.limit = limit
    }

    private var hasCapacity: Bool { bytes < limit }
    /// Whether another request may be taken in this round. The last one may exceed the limit. No client overtakes those that
    /// wait.
    var takesRequests: Bool { hasCapacity && (isGoingOn || waiting.isEmpty) }
    var hasWaiting: Bool { !waiting.isEmpty }

    mutating func add(bytes count: Int) { bytes += count }
    mutating func wait(_ client: Client) { waiting.append(client) }

    /// The loop has processed everything that it read in this round: the next round starts with the full limit.
    mutating func roundEnded() { bytes = 0 }

    /// Removes and returns the client that has waited longest; nil if none waits or the limit is reached. Must be called until it
    /// returns nil.
    mutating func next() -> Client? {
        let client = hasCapacity ? waiting.popFirst() : nil
        isGoingOn = client != nil
        return client
    }
}
