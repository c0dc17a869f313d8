import DequeModule

/// The connections of one port that have not completed their handshake, from the oldest to the newest.
///
/// A full queue closes the oldest connection of an address that has used up its share, or else the oldest of all. So a client
/// that sends its hello at once gets through a flood of silent connections. While there is room, one address may exceed its
/// share: thousands of workers may be behind it, and they reconnect together after a fail-over.
struct HandshakeQueue {
    private var order: Deque<(number: UInt64, address: ConnectionAddress)> = []
    private var perAddress: [ConnectionAddress: Int] = [:]

    var count: Int { order.count }

    /// Adds a connection. If the queue is full, removes and returns the one that must be closed.
    mutating func add(_ number: UInt64, from address: ConnectionAddress, limit: Int, perAddress share: Int) -> UInt64? {
        var victim: UInt64?
        if order.count >= limit {
            victim = (order.first { perAddress[$0.address, default: 0] >= share } ?? order.first)?.number
        }
        if let victim { remove(victim) }
        order.append((number, address))
        perAddress[address, default: 0] += 1
        return victim
    }

    /// Returns false if the connection is not in the queue.
    @discardableResult
    mutating func remove(_ number: UInt64) -> Bool {
        guard let offset = order.firstIndex(where: { $0.number == number }) else { return false }
        let address = order.remove(at: offset).address
        let left = perAddress[address, default: 0] - 1
        perAddress[address] = left > 0 ? left : nil
        return true
    }
}
