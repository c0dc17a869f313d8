/// The connections that a node has accepted. When a limit is reached, the table decides which one to close; the caller closes the
/// socket.
struct ConnectionTable {
    enum Port: Sendable {
        case client, peer
    }

    struct Limits: Equatable {
        /// All client connections.
        var total: Int
        /// Client connections that have not completed their handshake.
        var greeting: Int
        var handshakesPerAddress: Int
        /// Connections on the peer port that have not completed their handshake. Clients can't use up this limit.
        var peerHandshakes: Int
        var peerHandshakesPerAddress: Int

        /// Client connections that have completed their handshake. The rest of the total is reserved for those that have not.
        var greeted: Int { max(1, total - greeting) }
    }

    /// Whether a connection that has completed its handshake may stay.
    enum Verdict: Equatable {
        /// It may stay. `shedding`: another connection that must be closed for it.
        case welcome(shedding: UInt64?)
        /// The table is full, and no address has more than one connection.
        case refused
    }

    private struct Entry {
        let port: Port
        let address: ConnectionAddress
        var hasGreeted = false
    }

    var limits: Limits
    /// Connections to the leader that are open or being made for clients.
    private(set) var relays = 0
    private var relaysByAddress: [ConnectionAddress: Int] = [:]
    private var entries: [UInt64: Entry] = [:]
    private var clientHandshakes = HandshakeQueue()
    private var peerHandshakes = HandshakeQueue()
    private var connectionsByAddress = ConnectionsByAddress()
    private var peerCount = 0

    init(limits: Limits) {
        self.limits = limits
    }

    /// All client connections.
    var clients: Int { entries.count - peerCount }
    var greetingClients: Int { clientHandshakes.count }
    var greetingPeers: Int { peerHandshakes.count }
    /// All connections, on both ports.
    var count: Int { entries.count }

    /// Adds an accepted connection. Returns the connection that must be closed for it, if a limit is reached.
    mutating func accept(_ number: UInt64, on port: Port, from address: ConnectionAddress) -> UInt64? {
        entries[number] = Entry(port: port, address: address)
        switch port {
        case .client:
            return clientHandshakes.add(
                number, from: address, limit: limits.greeting, perAddress: limits.handshakesPerAddress)
        case .peer:
            peerCount += 1
            return peerHandshakes.add(
                number, from: address, limit: limits.peerHandshakes, perAddress: limits.peerHandshakesPerAddress)
        }
    }

    /// Notes that a connection has completed its handshake; on the peer port that includes a proof.
    ///
    /// From here on, connections per address are limited only when the table is nearly full, since a thousand workers may share
    /// the address of one gateway.
    mutating func greet(_ number: UInt64, isIdle: (UInt64) -> Bool) -> Verdict {
        guard let entry = entries[number], !entry.hasGreeted else { return .welcome(shedding: nil) }
        guard entry.port == .client else {
            peerHandshakes.remove(number)
            entries[number]?.hasGreeted = true
            return .welcome(shedding: nil)
        }
        let isFull = connectionsByAddress.count >= limits.greeted
        var victim: UInt64?
        if connectionsByAddress.count >= limits.greeted * 9 / 10, let largest = connectionsByAddress.largest, largest.count > 1 {
            let entries = entries
            victim = connectionsByAddress.oldest(
                of: largest.address, evenBusy: isFull, isOpen: { entries[$0] != nil }, isIdle: isIdle)
        }
        guard victim != nil || !isFull else { return .refused }
        clientHandshakes.remove(number)
        self.entries[number]?.hasGreeted = true
        let entries = self.entries
        connectionsByAddress.add(number, from: entry.address) { entries[$0] != nil }
        return .welcome(shedding: victim)
    }

    /// Counts a relay, if there is room. One address gets three quarters at most: that leaves some for others, and most for the
    /// many workers that may share it.
    mutating func beginRelay(for address: ConnectionAddress, limit: Int) -> Bool {
        guard relays < limit, relaysByAddress[address, default: 0] < max(1, limit * 3 / 4) else { return false }
        relays += 1
        relaysByAddress[address, default: 0] += 1
        return true
    }

    mutating func endRelay(for address: ConnectionAddress) {
        relays -= 1
        let left = relaysByAddress[address, default: 1] - 1
        relaysByAddress[address] = left > 0 ? left : nil
    }

    mutating func close(_ number: UInt64) {
        guard let entry = entries.removeValue(forKey: number) else { return }
        if entry.port == .peer { peerCount -= 1 }
        if entry.hasGreeted, entry.port == .client { connectionsByAddress.remove(from: entry.address) }
        if !entry.hasGreeted {
            switch entry.port {
            case .client: clientHandshakes.remove(number)
            case .peer: peerHandshakes.remove(number)
            }
        }
    }
}
