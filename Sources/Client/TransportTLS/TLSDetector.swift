package import NIOCore
import NIOSSL
import Transport
import WireFormat

/// The first handler of a port that takes both TLS and plain text. It adds TLS if the client starts with it, paces the handshake,
/// and limits the bytes that NIOSSL holds.
package final class TLSDetector: ChannelInboundHandler {
    package typealias InboundIn = ByteBuffer
    package typealias InboundOut = ByteBuffer

    private enum State {
        case undecided, plain, starting
        case encrypted(TLSLayer)
        case closed
    }

    private let use: TLSIdentity.Use
    private let identity: () -> TLSIdentity
    private let pacer: HandshakePacer
    private let buffers: (Int) -> Void
    private var state = State.undecided
    /// Bytes that wait for the decision or for the pacer.
    private var pending: ByteBuffer?
    private var isQueued = false
    /// Received since data was last decrypted.
    private var undecrypted = 0

    /// `buffers`: told how many received bytes are waiting here or in NIOSSL.
    package init(
        for use: TLSIdentity.Use, identity: @escaping () -> TLSIdentity, pacer: HandshakePacer,
        buffers: @escaping (Int) -> Void = { _ in }
    ) {
        self.use = use
        self.identity = identity
        self.pacer = pacer
        self.buffers = buffers
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if case .plain = state { return context.fireChannelRead(data) }
        var bytes = unwrapInboundIn(data)
        undecrypted += bytes.readableBytes
        if case .encrypted(let layer) = state, layer.isSecured, pending == nil { return context.fireChannelRead(data) }
        pending.setOrWriteBuffer(&bytes)
        guard case .undecided = state, let start = pending?.readableBytesView.prefix(3).map(\.self) else { return }
        // A frame of 790 bytes also starts with 16 03, but then has a zero.
        if !zip(start, [0x16, 0x03]).allSatisfy(==) || start.dropFirst(2).first == 0 {
            state = .plain
            if let bytes = pending.take() { context.fireChannelRead(wrapInboundOut(bytes)) }
        } else if start.count == 3 {
            state = .starting
        }
    }

    package func channelReadComplete(context: ChannelHandlerContext) {
        if case .plain = state { return context.fireChannelReadComplete() }
        guard pending != nil else { return passed(context) }
        checkLimit(context)
        if case .undecided = state { return }
        guard !isQueued else { return }
        isQueued = true
        pacer.run { self.step(context) }
    }

    package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // What the client sent comes before the end of its input.
        if case .encrypted = state, case ChannelEvent.inputClosed? = event as? ChannelEvent { _ = step(context) }
        context.fireUserInboundEventTriggered(event)
    }

    package func channelInactive(context: ChannelHandlerContext) {
        // The last message of a failed handshake says why it failed.
        if case .encrypted = state { _ = step(context) }
        state = .closed
        pending = nil
        context.fireChannelInactive()
    }

    private func step(_ context: ChannelHandlerContext) -> Bool {
        isQueued = false
        guard let bytes = pending.take() else { return false }
        if case .starting = state {
            do {
                try addTLS(context)
            } catch {
                context.close(promise: nil)
                return true
            }
        }
        context.fireChannelRead(wrapInboundOut(bytes))
        passed(context)
        return true
    }

    private func addTLS(_ context: ChannelHandlerContext) throws {
        let identity = identity()
        let tls = NIOSSLServerHandler(context: try identity.context(for: use))
        let layer = TLSLayer(tls, identity: identity, side: .accepting)
        state = .encrypted(layer)
        try context.pipeline.syncOperations.addHandler(layer, position: .after(self))
        try context.pipeline.syncOperations.addHandler(tls, position: .after(self))
        // NIOSSL's buffer grows to the bytes of all reads in a row, and never shrinks.
        if use != .peerPort { try context.channel.syncOptions?.setOption(.maxMessagesPerRead, value: 1) }
    }

    private func passed(_ context: ChannelHandlerContext) {
        context.fireChannelReadComplete()
        guard case .encrypted(let layer) = state else { return }
        if layer.hasDelivered {
            undecrypted = 0
            layer.hasDelivered = false
        } else {
            // The handlers above have seen nothing, so they won't ask for the rest of the record.
            context.read()
        }
        checkLimit(context)
    }

    private func checkLimit(_ context: ChannelHandlerContext) {
        buffers(undecrypted)
        // The end of a handshake may wait for the pacer together with the first read of data.
        guard undecrypted > SecurityLimits.undecryptedBytes else { return }
        if case .encrypted = state, pending != nil {
            _ = step(context)
            return
        }
        context.fireErrorCaught(TLSFailure("it sent \(undecrypted) bytes of TLS without any data"))
        context.close(promise: nil)
    }
}
