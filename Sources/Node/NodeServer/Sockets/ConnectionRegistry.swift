import EventLog
import Logging
import NIOCore
import NodeEngine
import Transport
import WireFormat

/// All connections that a node has accepted, and their use of its budgets.
///
/// `@unchecked`: used on `loop` only, which the entry points check.
final class ConnectionRegistry: @unchecked Sendable {
    let loop: any EventLoop
    let budgets: Budgets
    private let logger: Logger
    /// The process's limit of open descriptors.
    private let descriptorLimit: Int
    private let others: OtherConnections
    /// Open descriptors that are neither connections nor files that `PosixDisk` counts.
    private var otherDescriptors = 0
    /// The ports on which connections are accepted.
    var ports: [ListeningPort] = []
    private var table: ConnectionTable
    private var open: [UInt64: AcceptedConnection] = [:]
    private var nextNumber: UInt64 = 1
    private var received: ByteLedger
    private var unsent: ByteLedger
    private var refused: [Budget: UInt64] = [:]
    private let strangers: StrangerLog
    private var acceptMessages = LineLimit(atOnce: 1)

    init(
        loop: any EventLoop, descriptorLimit: Int, others: OtherConnections = .absent, budgets: Budgets = Budgets(),
        logger: Logger
    ) {
        self.loop = loop
        self.budgets = budgets
        self.descriptorLimit = descriptorLimit
        self.others = others
        self.logger = logger
        strangers = StrangerLog(logger: logger, budgets: budgets)
        table = ConnectionTable(limits: Self.limits(budgets, descriptorLimit, others))
        received = ByteLedger(limit: budgets[.receivedBytes])
        unsent = ByteLedger(limit: budgets[.unsentBytes])
    }

    /// A long log has many open files, which leave fewer descriptors for connections.
    private static func limits(_ budgets: Budgets, _ descriptorLimit: Int, _ others: OtherConnections) -> ConnectionTable.Limits {
        let peerHandshakes = max(1, min(budgets[.peerHandshakes], descriptorLimit / 8))
        let possible = Descriptors.connections(
            limit: descriptorLimit - others.limit, files: PosixDisk.openDescriptors, peerHandshakes: peerHandshakes)
        let total = min(budgets[.connections], possible)
        let greeting = max(1, min(budgets[.handshakes], total / 4))
        return ConnectionTable.Limits(
            total: total, greeting: greeting,
            handshakesPerAddress: max(1, min(budgets[.handshakesPerAddress], greeting / 2)),
            peerHandshakes: peerHandshakes, peerHandshakesPerAddress: max(1, peerHandshakes / 2))
    }

    /// Counts the open descriptors, once. Afterwards only files and connections come and go, and those are tracked.
    func countDescriptors() {
        loop.preconditionInEventLoop()
        otherDescriptors = max(0, Descriptors.count() - PosixDisk.openDescriptors - table.count - others.count())
    }

    // MARK: Connections

    /// Registers an accepted connection. If that exceeds a limit, another connection is closed.
    func accept(_ channel: any Channel, on port: ConnectionTable.Port) -> AcceptedConnection {
        loop.preconditionInEventLoop()
        let connection = AcceptedConnection(nextNumber, channel: channel, registry: self)
        nextNumber += 1
        open[connection.number] = connection
        let victim = table.accept(connection.number, on: port, from: ConnectionAddress(connection.remoteAddress))
        let number = connection.number
        channel.closeFuture.whenComplete { [weak self] _ in self?.closed(number) }
        if let victim {
            shed(victim, for: port == .client ? .handshakes : .peerHandshakes)
        }
        return connection
    }

    fileprivate func closed(_ number: UInt64) {
        table.close(number)
        guard let connection = open.removeValue(forKey: number) else { return }
        connection.closed()
        _ = received.set(0, of: number)
        _ = unsent.set(0, of: number)
    }

    func greeted(_ connection: AcceptedConnection) -> Bool {
        switch table.greet(connection.number, isIdle: { open[$0]?.takeIdleness() ?? true }) {
        case .welcome(let victim):
            if let victim { shed(victim, for: .connections) }
            return true
        case .refused:
            shed(connection.number, for: .connections)
            return false
        }
    }

    private var relayLimit: Int { min(budgets[.relayedConnections], descriptorLimit / 32) }

    /// Whether one more client may be relayed to the leader. If so, `endRelay` must follow.
    func beginRelay(of client: AcceptedConnection) -> Bool {
        guard table.beginRelay(for: ConnectionAddress(client.remoteAddress), limit: relayLimit) else {
            exceeded(.relayedConnections)
            return false
        }
        client.isRelayed = true
        return true
    }

    /// Sends the clients that are relayed to other nodes.
    func endRelays() {
        for client in open.values where client.isRelayed { client.close() }
    }

    /// The connection to the leader is closed, or could not be made.
    func endRelay(of client: AcceptedConnection) {
        table.endRelay(for: ConnectionAddress(client.remoteAddress))
        client.close()
    }

    private func shed(_ number: UInt64, for budget: Budget) {
        // Until it is closed, its bytes exceed the limit again with everything that others send.
        guard let connection = open[number], !connection.isShed else { return }
        connection.isShed = true
        refused[budget, default: 0] += 1
        strangers.warning(
            .shed, "connection closed: a budget is exceeded",
            [LogKey.address: "\(connection.remoteAddress?.text ?? "?")", LogKey.budget: "\(budget.name)"])
        // Close it later: its own handler may be the caller.
        loop.execute { self.open[number]?.close() }
    }

    /// Accepts no more connections.
    func stopListening() {
        loop.preconditionInEventLoop()
        for port in ports { port.close() }
        ports = []
    }

    /// Closes connections that take too long to send a frame. To be called once a second.
    func sweep() {
        loop.preconditionInEventLoop()
        table.limits = Self.limits(budgets, descriptorLimit - table.relays, others)
        let now = loop.now
        let limit = TimeAmount.milliseconds(Int64(budgets[.frameTime]))
        for number in Array(received.connections) where open[number]?.isLate(at: now, after: limit) == true {
            shed(number, for: .frameTime)
        }
    }

    // MARK: Bytes

    func changed(received bytes: Int, of number: UInt64) {
        let now = loop.now
        // Weigh connections by bytes and time. By size alone, many connections that each hold back half a request would push out
        // a client that is sending a large one.
        let victim = received.set(bytes, of: number) { number, _ in open[number]?.byteTime(at: now) ?? 0 }
        if let victim { shed(victim, for: .receivedBytes) }
    }

    func changed(unsent bytes: Int, of number: UInt64) {
        if let victim = unsent.set(bytes, of: number) { shed(victim, for: .unsentBytes) }
    }

    /// Counts a connection that was closed because it exceeded a budget per connection.
    func exceeded(_ budget: Budget) {
        refused[budget, default: 0] += 1
    }

    // MARK: For people

    /// The system could not accept a connection. It will be tried again.
    func cannotAccept(on port: String, _ reason: String, lacksDescriptors: Bool) {
        if lacksDescriptors { refused[.descriptors, default: 0] += 1 }
        guard acceptMessages.take() != nil else { return }
        logger.warning(
            "temporarily unable to accept connections", metadata: [LogKey.port: "\(port)", LogKey.reason: "\(reason)"])
    }

    /// The use of each budget.
    var readings: [BudgetReading] {
        let descriptors = otherDescriptors + PosixDisk.openDescriptors + table.count + table.relays + others.count()
        return [
            reading(.descriptors, used: descriptors, limit: descriptorLimit),
            reading(.connections, used: table.clients, limit: table.limits.total),
            reading(.handshakes, used: table.greetingClients, limit: table.limits.greeting),
            reading(.peerHandshakes, used: table.greetingPeers, limit: table.limits.peerHandshakes),
            reading(.receivedBytes, used: received.total, limit: received.limit),
            reading(.frameTime, used: 0, limit: budgets[.frameTime]),
            reading(.unsentBytesPerConnection, used: unsent.most, limit: budgets[.unsentBytesPerConnection]),
            reading(.unsentBytes, used: unsent.total, limit: unsent.limit),
            reading(.relayedConnections, used: table.relays, limit: relayLimit),
        ]
    }

    private func reading(_ budget: Budget, used: Int, limit: Int) -> BudgetReading {
        BudgetReading(name: budget.name, used: UInt64(used), limit: UInt64(limit), refused: refused[budget] ?? 0)
    }
}
