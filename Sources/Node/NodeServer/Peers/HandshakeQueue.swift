import DequeModule

/// The connections of one port that have not completed their handshake, from the oldest to the newest.
///
/// When a limit is reached, the oldest is closed. So a client that sends its hello at once gets through a flood of silent
/// connections: to push it out, as many connections as the limit would have to arrive between its own arrival and its hello.
struct HandshakeQueue {
    private var order: Deque<(number: UInt64, address: ConnectionAddress)> = []
    private var perAddress: [ConnectionAddress: Int] = [:]

    var count: Int { order.count }

    /// Adds a connection. If a limit is reached, removes and returns the one that must be closed.
    mutating func add(_ number: UInt64, from address: ConnectionAddress, limit: Int, perAddress limitPerAddress: Int) -> UInt64? {
        let ofAddress = perAddress[address, default: 0]
        var victim: UInt64?
        if ofAddress >= limitPerAddress {
            victim = order.first { $0.address == address }?.number
        } else if order.count >= limit {
            victim = order.first?.number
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
