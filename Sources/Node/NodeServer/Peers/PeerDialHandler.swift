import Consensus
import Logging
import NIOCore
import NodeEngine
import Transport
import TransportTLS
import WireFormat

/// The dialling side of a stream between nodes. After the handshake it sends frames and receives only pings.
final class PeerDialHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum State {
        case greeting(DialingHandshake)
        /// The peer has proved its identity, and its opening is being written to disk.
        case meeting
        case open(RecordSealer, StreamMonitor)
        case closed
    }

    private let link: PeerLink
    private let peer: NodeID
    private let context: PeerContext
    private let node: any PeerListener
    private var secured: Secured?
    private var input = StreamInput()
    private var output = ReusedBuffer()
    private var state: State
    private var handshakeTimer: Scheduled<Void>?
    private var channel: ChannelHandlerContext?

    init(link: PeerLink, peer: NodeID, context: PeerContext, node: any PeerListener) {
        self.link = link
        self.peer = peer
        self.context = context
        self.node = node
        node.updateHistory()
        state = .greeting(DialingHandshake(context: context, peer: peer, nonce: PeerContext.nonce()))
    }

    var remoteAddress: SocketAddress? { channel?.remoteAddress }

    func channelActive(context channel: ChannelHandlerContext) {
        self.channel = channel
        let bound = NIOLoopBound(self, eventLoop: channel.eventLoop)
        handshakeTimer = channel.eventLoop.scheduleTask(in: context.handshakeTime) { bound.value.isLate() }
        if case .greeting(let handshake) = state { write(handshake.greeting) }
    }

    func channelInactive(context channel: ChannelHandlerContext) {
        self.channel = nil
        state = .closed
        handshakeTimer?.cancel()
        link.closed(announce: true)
    }

    func channelRead(context channel: ChannelHandlerContext, data: NIOAny) {
        // The cluster file no longer has this address, so a rival there would be judged by the wrong one.
        guard !link.isStopped else { return close() }
        var bytes = unwrapInboundIn(data)
        input.append(&bytes)
        readAll()
    }

    private func readAll() {
        do throws(WireError) {
            while try readNext() {}
        } catch {
            refuse(error.message)
        }
    }

    func errorCaught(context channel: ChannelHandlerContext, error: any Error) {
        guard let failure = error as? TLSFailure else { return channel.close(promise: nil) }
        context.security?.refused(.tls)
        refuse(failure.description)
    }

    func userInboundEventTriggered(context channel: ChannelHandlerContext, event: Any) {
        if let event = event as? Secured { secured = event }
    }

    /// Processes the next frame or record. Returns false if none is complete, or nothing more is to be read.
    private func readNext() throws(WireError) -> Bool {
        switch state {
        case .greeting(var handshake):
            guard let body = try input.nextGreeting() else { return false }
            node.updateHistory()
            let step = try body.withUnsafeReadableBytes { bytes throws(WireError) in try handshake.take(bytes) }
            switch step {
            case .send(let proof):
                state = .greeting(handshake)
                write(proof)
            case .proved(let keys, let facts):
                state = .meeting
                switch context.openings.meeting(peer, facts) {
                case .isFine: node.meet(peer, facts) { self.open(keys) }
                case .lacks(let opening):
                    node.lacks(opening, metBy: peer)
                    throw WireError(StreamText.ownFolderIsOld)
                case .otherLacks: throw WireError(StreamText.folderIsOld)
                }
            }
            return true
        case .open(let sealer, var watch):
            guard let content = try input.nextRecord() else { return false }
            guard content.readableBytes == 0 else { throw WireError("it sent frames on a stream that it should only read") }
            watch.heard(at: PeerContext.now())
            state = .open(sealer, watch)
            return true
        case .meeting, .closed:
            return false
        }
    }

    /// The handshake has taken too long. A peer that does not answer may be starting.
    private func isLate() {
        if case .meeting = state { refuse(StreamText.ownDiskIsSlow) } else { close() }
    }

    private func open(_ keys: StreamKeys) {
        guard case .meeting = state else { return }
        handshakeTimer?.cancel()
        input.begin(keys.receiving)
        state = .open(RecordSealer(keys.sending), StreamMonitor(now: PeerContext.now(), budgets: context.budgets))
        link.opened(self)
        readAll()
    }

    /// The records for these frames, which must be sent next; nil if the stream is not open.
    func seal(_ frames: UnsafeRawBufferPointer) -> ByteBuffer? {
        guard channel != nil, case .open(var sealer, var watch) = state else { return nil }
        watch.sent(at: PeerContext.now())
        let records = sealer.seal(frames, into: &output)
        state = .open(sealer, watch)
        return records
    }

    func send(_ records: ByteBuffer) -> EventLoopFuture<Void>? { channel?.writeAndFlush(wrapOutboundOut(records)) }

    /// Sends a ping after a pause, and closes the stream if the peer has been silent for too long.
    func checkSilence() {
        guard case .open(let sealer, var watch) = state else { return }
        guard context.security?.stillTrusts(secured) ?? true else { return close() }
        let verdict = watch.check(at: PeerContext.now(), isInRecord: input.isInRecord)
        state = .open(sealer, watch)
        switch verdict {
        case .healthy: break
        case .ping: _ = seal(UnsafeRawBufferPointer(start: nil, count: 0)).flatMap(send)
        case .dead(let inRecord): refuse(StreamText.dead(inRecord: inRecord))
        }
    }

    func close() {
        channel?.close(promise: nil)
    }

    private func write(_ frame: [UInt8]) {
        guard let channel else { return }
        channel.writeAndFlush(wrapOutboundOut(channel.channel.allocator.buffer(bytes: frame)), promise: nil)
    }

    private func refuse(_ reason: String) {
        if case .closed = state { return }
        state = .closed
        node.strangers.warning(.dialledPeer, "peer refused", [LogKey.peer: "\(peer)", LogKey.reason: "\(reason)"])
        close()
    }
}

/// Messages that both sides of a stream use.
enum StreamText {
    static let ownFolderIsOld = "this node's data folder is empty or an old copy: the peer has seen a newer state"
    static let ownDiskIsSlow = "this node's disk was too slow to record the handshake"
    static let folderIsOld = "its data folder is empty or an old copy: this node has seen a newer state"

    static func dead(inRecord: Bool) -> String {
        inRecord ? "it sent an incomplete record" : "it has been silent for too long"
    }
}
