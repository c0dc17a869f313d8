import Consensus
import Logging
import NIOCore
import NIOPosix
import NodeEngine
import PeerProtocol
import Transport
import WireFormat

/// The streams between this node and one peer: one that this node dials and sends on, and one that the peer dials and this node
/// receives on.
///
/// A broken stream is dialled again, at first after a few milliseconds, later once a second.
final class PeerLink {
    private enum State {
        case waiting(until: NIODeadline)
        case dialling
        case open(PeerDialHandler, since: NIODeadline)
        case stopped
    }

    private let peer: NodeID
    let host: String
    let port: Int
    private let context: PeerContext
    private unowned let node: any PeerListener
    private var state = State.waiting(until: .now())
    /// Consecutive failures; a stream that lasted for more than 5 s resets the count.
    private var failures: Int64 = 0
    private var isNameFailing = false
    private var output = ByteWriter()
    /// Bytes written to the channel that the system has not accepted yet.
    private(set) var unsent = 0
    /// How often the stream was closed because the peer did not read, and the bytes sent and received since they were last
    /// reported to the engine.
    var counts: (overflows: UInt64, traffic: Int) = (0, 0)
    /// The stream that the peer has dialled. There is at most one.
    private var incoming: PeerAcceptHandler?
    /// Where the peer last proved its identity on a stream that this node dialled.
    private(set) var address: SocketAddress?

    init(peer: NodeID, host: String, port: Int, context: PeerContext, node: any PeerListener) {
        self.peer = peer
        self.host = host
        self.port = port
        self.context = context
        self.node = node
    }

    func tick() {
        switch state {
        case .waiting(let deadline) where deadline <= .now(): dial()
        case .open(let stream, _): stream.checkSilence()
        default: break
        }
        incoming?.checkSilence()
    }

    /// The peer has dialled us and proved its identity. So it is up, and this node dials it without further delay. An earlier
    /// stream from the peer is dead, even if this side has not noticed that yet.
    func accepted(_ stream: PeerAcceptHandler) {
        incoming?.end()
        incoming = stream
        if case .waiting = state { dial() }
    }

    func lost(_ stream: PeerAcceptHandler) {
        if incoming === stream { incoming = nil }
    }

    /// The key of this node's datagrams to the peer, once a stream inside TLS has carried it there.
    private(set) lazy var datagramKey = DatagramKey(context.datagramKey(for: peer))
    private var removals = 0

    /// True if an authority has been removed since the last call.
    func renewsDatagramKey() -> Bool {
        guard let current = context.security?.files.removals, current != removals else { return false }
        removals = current
        datagramKey = DatagramKey(context.datagramKey(for: peer))
        return true
    }

    private func dial() {
        state = .dialling
        let bound = NIOLoopBound(self, eventLoop: node.loop)
        let context = context
        let peer = peer
        let node = node
        ClientBootstrap(group: node.loop)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.socketOption(.so_keepalive), value: 1)
            .channelOption(PeerContext.userTimeout, value: PeerContext.deadAfterMilliseconds)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try context.security?.dialer(to: peer.rawValue)?.secure(channel, bound.value.host)
                    try channel.pipeline.syncOperations.addHandler(
                        PeerDialHandler(link: bound.value, peer: peer, context: context.dialling, node: node))
                }
            }
            // The system repeats a lost request for a connection after 1 s.
            .connect(toHost: host, port: port, within: .milliseconds(1500), on: node.loop)
            .whenComplete { result in
                bound.value.reportName()
                if case .failure = result { bound.value.closed(announce: false) }
            }
    }

    private func reportName() {
        guard NameResolver.isFailing(host) != isNameFailing else { return }
        isNameFailing.toggle()
        let metadata: Logger.Metadata = [LogKey.peer: "\(peer)", LogKey.address: "\(host)"]
        guard isNameFailing else { return node.logger.info("a peer's name resolves again", metadata: metadata) }
        node.logger.warning("DNS is slow or failing for a peer's name: using its last address, if any", metadata: metadata)
    }

    /// The handshake is complete.
    func opened(_ stream: PeerDialHandler) {
        guard case .dialling = state else { return stream.close() }
        state = .open(stream, since: .now())
        address = stream.remoteAddress
        context.histories.reached(peer)
        node.logger.debug("peer connected", metadata: [LogKey.peer: "\(peer)"])
    }

    func closed(announce: Bool) {
        if case .stopped = state { return }
        var wasOpen = false
        if case .open(_, let since) = state {
            wasOpen = true
            if NIODeadline.now() - since > .seconds(5) { failures = 0 }
        }
        failures += 1
        state = .waiting(until: .now() + .milliseconds(min(1000, 20 << min(failures, 6))))
        output.removeAll(keepingUpTo: 0)
        guard wasOpen, announce else { return }
        node.logger.info("peer disconnected", metadata: [LogKey.peer: "\(peer)"])
        node.receive(.peerStreamLost(peer))
    }

    /// Queues a frame for the next flush. Drops it if the stream is not open: the protocol tolerates lost messages.
    func send(_ frame: PeerFrame) {
        guard case .open = state else { return }
        PeerCodec.append(frame, to: &output)
    }

    func send(_ transfer: Transfer, from own: NodeID) {
        guard case .open = state else { return }
        var frame: [UInt8] = []
        TransferCodec.append(transfer, from: own, to: &frame)
        output.raw(frame)
    }

    func flush() {
        guard case .open(let stream, _) = state, output.count > 0 else { return }
        let count = output.count
        unsent += count
        counts.traffic += count
        guard unsent <= context.budgets[.unsentToPeer] else {
            unsent -= count
            counts.overflows += 1
            node.logger.warning("peer is not reading", metadata: [LogKey.peer: "\(peer)"])
            return stream.close()
        }
        // Sending may close the stream, which empties `output`.
        let records = output.withBytes(stream.seal)
        output.removeAll(keepingUpTo: 4 << 20)
        if let sending = records.flatMap(stream.send) {
            sending.assumeIsolated().whenComplete { _ in self.unsent -= count }
        } else {
            unsent -= count
        }
    }

    /// The use of the budget for unsent bytes to a peer, by the peer with the most.
    static func reading(_ links: some Collection<PeerLink>, _ budgets: Budgets) -> BudgetReading {
        BudgetReading(
            name: Budget.unsentToPeer.name, used: UInt64(links.reduce(0) { max($0, $1.unsent) }),
            limit: UInt64(budgets[.unsentToPeer]), refused: links.reduce(0) { $0 + $1.counts.overflows })
    }

    /// Whether a stream is open in either direction: then the peer was heard in the last few seconds.
    var isOpen: Bool { canSend || canReceive }

    var canSend: Bool { if case .open = state { true } else { false } }
    var canReceive: Bool { incoming != nil }

    var isStopped: Bool { if case .stopped = state { true } else { false } }

    /// Closes the open streams. They are dialled again.
    func disconnect() {
        if case .open(let stream, _) = state { stream.close() }
        incoming?.end()
        incoming = nil
    }

    func stop() {
        disconnect()
        state = .stopped
    }
}
