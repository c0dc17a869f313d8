import NIOCore
import NIOPosix
import Transport
import WireFormat

/// One of the two ends of a connection that a follower relays between a client and the leader.
///
/// Bytes are passed on as they are. An end is not read from while the other one can't be written to, so a relay holds only a few
/// buffers. When one end closes, so does the other.
final class RelayHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let accepted: AcceptedConnection
    private var context: ChannelHandlerContext?
    private weak var other: RelayHandler?
    /// NIO wanted to read from the socket while the other end was not writable.
    private var wantsRead = false

    init(_ accepted: AcceptedConnection, other: RelayHandler? = nil) {
        self.accepted = accepted
        self.other = other
        other?.other = self
    }

    /// Connects to the leader, sends it the client's hello, and takes over the client's channel. Closes that if it fails.
    /// - Parameter leader: "host:port", from the cluster file.
    /// - Parameter handler: the client's own, which is above TLS.
    static func relay(
        _ handler: ChannelHandlerContext, _ accepted: AcceptedConnection, in registry: ConnectionRegistry, hello: ClientHello,
        to leader: String, tls: TLSDialer?
    ) {
        let client = handler.channel
        let near = RelayHandler(accepted)
        guard let colon = leader.lastIndex(of: ":"), let port = Int(leader[colon...].dropFirst()),
            (try? client.pipeline.syncOperations.addHandler(near, position: .before(handler.handler))) != nil
        else { return registry.endRelay(of: accepted) }
        let host = leader[..<colon].filter { !"[]".contains($0) }
        let attempt = ClientBootstrap(group: client.eventLoop)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try tls?.secure(channel, host) } }
            .connect(
                toHost: host, port: port, within: .seconds(1), on: client.eventLoop)
        attempt.assumeIsolated().whenComplete { result in
            guard case .success(let channel) = result else { return registry.endRelay(of: accepted) }
            client.closeFuture.whenComplete { _ in channel.close(promise: nil) }
            channel.closeFuture.assumeIsolated().whenComplete { _ in registry.endRelay(of: accepted) }
            // This fails only if the channel is closed.
            try? channel.pipeline.syncOperations.addHandler(RelayHandler(accepted, other: near))
            channel.writeAndFlush(ByteBuffer(bytes: ClientCodec.encode(hello.relayed)), promise: nil)
        }
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func channelInactive(context: ChannelHandlerContext) {
        self.context = nil
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        // A client sends nothing before it has the leader's hello.
        guard let target = other?.context else { return context.close(promise: nil) }
        accepted.received(left: 0, hasAdvanced: true, isPaused: false)
        target.writeAndFlush(data, promise: nil)
    }

    func read(context: ChannelHandlerContext) {
        guard other?.context?.channel.isWritable ?? true else {
            wantsRead = true
            return
        }
        context.read()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        guard context.channel.isWritable, let other, other.wantsRead else { return }
        other.wantsRead = false
        other.context?.read()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
