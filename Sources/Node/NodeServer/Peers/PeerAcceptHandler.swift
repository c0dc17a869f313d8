import Consensus
import EventLog
import Logging
import NIOCore
import NodeEngine
import PeerProtocol
import Transport
import TransportTLS
import WireFormat

/// The accepting side of a stream between nodes. After the handshake it receives the peer's frames and sends only pings.
final class PeerAcceptHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum State {
        case greeting(AcceptingHandshake)
        /// The peer has proved its identity, and its opening is being written to disk.
        case meeting
        case open(NodeID, RecordSealer, StreamMonitor)
        case closed
    }

    private let context: PeerContext
    private let node: any PeerListener
    private let cluster: UInt64
    private var secured: Secured?
    private var input = StreamInput()
    private var splitter = FrameSplitter()
    /// When the engine was last told that a frame is arriving, in milliseconds.
    private var flowedAt: UInt64 = 0
    private var state: State
    private var handshakeTimer: Scheduled<Void>?
    private var channel: ChannelHandlerContext?
    private let accepted: AcceptedConnection

    init(context: PeerContext, node: any PeerListener, accepted: AcceptedConnection) {
        self.accepted = accepted
        self.context = context
        self.node = node
        cluster = BlockCodec.clusterTag(context.cluster)
        state = .greeting(AcceptingHandshake(context: context, nonce: PeerContext.nonce()))
    }

    func channelActive(context channel: ChannelHandlerContext) {
        self.channel = channel
        let bound = NIOLoopBound(self, eventLoop: channel.eventLoop)
        handshakeTimer = channel.eventLoop.scheduleTask(in: context.handshakeTime) { bound.value.isLate() }
    }

    func channelInactive(context channel: ChannelHandlerContext) {
        self.channel = nil
        end()
    }

    func channelRead(context channel: ChannelHandlerContext, data: NIOAny) {
        if case .closed = state { return }
        var bytes = unwrapInboundIn(data)
        let count = bytes.readableBytes
        input.append(&bytes)
        do {
            while try readNext() {}
            if case .open(let peer, _, _) = state { noteFlow(of: count, from: peer) }
            // Count received bytes only before the proof. A known peer's incomplete frame has a limited length, and its stream
            // must not be closed because other connections hold many bytes.
            if case .greeting = state { accepted.buffers(received: input.count) } else { accepted.buffers(received: 0) }
        } catch {
            guard case .greeting = state, input.beginsWithHTTP else { return refuse("\(error)") }
            channel.writeAndFlush(wrapOutboundOut(MisdirectedHTTP.answer(onPortOf: "the other nodes")), promise: nil)
            refuse("it sent an HTTP request; HTTP is served on http_port")
        }
    }

    /// The engine sees only whole frames, and a large one may take seconds.
    private func noteFlow(of bytes: Int, from peer: NodeID) {
        node.links[peer]?.counts.traffic += bytes
        guard input.isInRecord || splitter.count > 0, case let now = PeerContext.now(), now >= flowedAt + 20 else { return }
        flowedAt = now
        node.receive(.peerStreamFlows(peer))
    }

    func errorCaught(context channel: ChannelHandlerContext, error: any Error) {
        if let failure = error as? TLSFailure { return refuse(failure.description, as: .tls) }
        node.logger.debug("peer connection failed", metadata: [LogKey.reason: "\(ConnectionTrouble.text(error))"])
        channel.close(promise: nil)
    }

    func userInboundEventTriggered(context channel: ChannelHandlerContext, event: Any) {
        guard let event = event as? Secured, case .greeting = state else { return }
        secured = event
        state = .greeting(AcceptingHandshake(context: context.insideTLS, nonce: PeerContext.nonce()))
        if event.nodes.isEmpty { refuse("its TLS certificate does not name a node of this cluster", as: .tls) }
    }

    /// Whether the sender of this hello may go on. If not, it has been refused before it learns anything.
    private func admits(_ body: ByteBuffer) -> Bool {
        guard let secured else {
            if context.requiresTLS { refuse("this node requires TLS from its peers", as: .plain) }
            return !context.requiresTLS
        }
        // Anything but a hello is for the handshake to judge.
        guard let claimed = body.withUnsafeReadableBytes({ try? PeerCodec.decodeHello($0).from }),
            !secured.nodes.contains(claimed.rawValue)
        else { return true }
        refuse("it claims to be node \(claimed), but has the TLS certificate of node \(secured.nodes[0])", as: .tls)
        return false
    }

    /// Processes the next frame or record. Returns false if none is complete, or nothing more is to be read.
    private func readNext() throws -> Bool {
        switch state {
        case .greeting(var handshake):
            guard let body = try input.nextGreeting(), admits(body) else { return false }
            node.updateHistory()
            let step = try body.withUnsafeReadableBytes { bytes throws(WireError) in try handshake.take(bytes) }
            state = .greeting(handshake)
            switch step {
            case .send(let greeting):
                write(greeting)
            case .refuse(let greeting, let reason):
                write(greeting)
                refuse(reason)
            case .checked(let peer, let proof):
                write(proof)
                node.logger.info("a peer is checking its configuration", metadata: [LogKey.peer: "\(peer)"])
                end()
            case .proved(let peer, let proof, let keys, let facts):
                _ = accepted.greeted()
                guard node.links[peer] != nil else {
                    // With our proof the peer can trust our hello, which tells it so.
                    write(proof)
                    throw WireError("node \(peer) is not in this node's cluster file")
                }
                switch context.openings.meeting(peer, facts) {
                case .isFine:
                    state = .meeting
                    node.meet(peer, facts) { self.open(peer, proof, keys) }
                case .lacks(let opening):
                    node.lacks(opening, metBy: peer)
                    throw WireError(StreamText.ownFolderIsOld)
                case .otherLacks:
                    // Our hello contains the opening that we have seen. With our proof the peer can trust it, and notices that
                    // its folder is an old copy.
                    write(proof)
                    throw WireError(StreamText.folderIsOld)
                }
            }
            return true
        case .open(let peer, let sealer, var watch):
            guard var content = try input.nextRecord() else { return false }
            watch.heard(at: PeerContext.now())
            state = .open(peer, sealer, watch)
            guard content.readableBytes > 0 else { return true }
            splitter.append(&content)
            while let frame = try splitter.next(maximum: Framing.maximumPeerFrame) { try take(frame, from: peer) }
            return true
        case .meeting, .closed:
            return false
        }
    }

    /// The handshake has taken too long.
    private func isLate() {
        if case .meeting = state { refuse(StreamText.ownDiskIsSlow) } else { refuse("handshake timed out") }
    }

    /// Sends the proof and opens the stream. The dialler sends no records before it has the proof.
    private func open(_ peer: NodeID, _ proof: [UInt8], _ keys: StreamKeys) {
        guard case .meeting = state, let link = node.links[peer] else { return }
        handshakeTimer?.cancel()
        write(proof)
        input.begin(keys.receiving)
        state = .open(peer, RecordSealer(keys.sending), StreamMonitor(now: PeerContext.now(), budgets: context.budgets))
        if secured == nil { context.security?.countPlain(.peer, isOpen: true) }
        link.accepted(self)
    }

    private func take(_ body: ByteBuffer, from peer: NodeID) throws {
        let transfer = try body.withUnsafeReadableBytes { bytes throws(WireError) in
            TransferCodec.isTransfer(bytes) ? try TransferCodec.decode(bytes) : nil
        }
        if let transfer {
            guard transfer.from == peer else { throw WireError("it sent a message claiming to be from node \(transfer.from)") }
            return node.receive(.transfer(from: peer, transfer.transfer))
        }
        let frame = try body.withUnsafeReadableBytes { bytes in
            try PeerCodec.decodeBody(bytes) { try BlockCodec.parse($0, cluster: cluster) }
        }
        guard frame.from == peer else { throw WireError("it sent a message claiming to be from node \(frame.from)") }
        node.receive(.peer(frame, via: .stream))
    }

    /// Sends a ping after a pause, and closes the stream if the peer has been silent for too long.
    func checkSilence() {
        guard let channel, case .open(let peer, var sealer, var watch) = state else { return }
        guard context.security?.stillTrusts(secured) ?? true else { return end() }
        switch watch.check(at: PeerContext.now(), isInRecord: input.isInRecord) {
        case .healthy:
            state = .open(peer, sealer, watch)
        case .ping:
            let ping = sealer.seal([])
            state = .open(peer, sealer, watch)
            channel.writeAndFlush(wrapOutboundOut(ping), promise: nil)
        case .dead(let inRecord):
            refuse(StreamText.dead(inRecord: inRecord))
        }
    }

    /// Closes the stream. Data that arrives afterwards is ignored.
    func end() {
        handshakeTimer?.cancel()
        channel?.close(promise: nil)
        guard case .open(let peer, _, _) = state else {
            state = .closed
            return
        }
        state = .closed
        if secured == nil { context.security?.countPlain(.peer, isOpen: false) }
        node.links[peer]?.lost(self)
        node.receive(.peerStreamLost(peer))
    }

    private func write(_ frame: [UInt8]) {
        guard let channel else { return }
        channel.writeAndFlush(wrapOutboundOut(channel.channel.allocator.buffer(bytes: frame)), promise: nil)
    }

    private func refuse(_ reason: String, as kind: SecurityStatus.Refusal? = nil) {
        if let kind { context.security?.refused(kind) }
        guard let channel else { return end() }
        let address = channel.remoteAddress?.text ?? "?"
        switch state {
        case .greeting, .meeting:
            node.strangers.warning(
                .peerPort, "peer connection refused", [LogKey.address: "\(address)", LogKey.reason: "\(reason)"])
        case .open(let peer, _, _):
            node.strangers.warning(
                .peerStream, "peer stream closed",
                [LogKey.peer: "\(peer)", LogKey.address: "\(address)", LogKey.reason: "\(reason)"])
        case .closed: break
        }
        end()
    }
}
