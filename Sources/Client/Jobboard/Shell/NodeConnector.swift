import BoardRules
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Transport
import WireFormat

#if canImport(Darwin)
    import Darwin
#elseif canImport(Musl)
    import Musl
#else
    import Glibc
#endif

/// Opens connections to nodes. They all use one event loop.
struct NodeConnector: Sendable {
    let eventLoop: any EventLoop
    let timeout: TimeAmount
    let cluster: String
    /// Nil to use a node of any history.
    var clusterGuard: ClusterGuard?
    private let tls: TLSDialer?
    private let token: JobboardToken?
    private let shortcut: (@Sendable (String) -> CInt?)?
    private let silent = NIOLockedValueBox(SilentAddresses())

    /// TCP keep-alive: seconds of silence before the first probe, seconds between probes, and how many may stay unanswered. A
    /// watch sends nothing, so only the probes notice that the node's machine is gone.
    private static let keepAlive: [(option: Int32, value: Int)] = [(idle, 5), (TCP_KEEPINTVL, 2), (TCP_KEEPCNT, 3)]
    #if canImport(Darwin)
        private static let idle = TCP_KEEPALIVE
    #else
        private static let idle = TCP_KEEPIDLE
    #endif

    init(eventLoop: any EventLoop, configuration: JobboardClient.Configuration, guardedBy clusterGuard: ClusterGuard) {
        // A client for one particular node wants that node, whatever it belongs to.
        self.clusterGuard = configuration.followsLeader || configuration.learnsNodes ? clusterGuard : nil
        self.eventLoop = eventLoop
        timeout = .nanoseconds(max(1_000_000, configuration.timeouts.connect.clampedNanoseconds))
        cluster = configuration.cluster ?? ""
        tls = configuration.tls?.dialer
        token = configuration.token
        shortcut = configuration.shortcut
    }

    /// Connects and reports the result to `owner`. Must be called on the event loop.
    func connect(to node: String, as connection: UInt64, unreachable: String? = nil, owner: any NodeConversation) {
        let plain = ClientHello(cluster: cluster, unreachable: unreachable).with(token?.current)
        let hello = clusterGuard == nil ? plain : plain.followingHistory
        let bound = NIOLoopBound(owner, eventLoop: eventLoop)
        guard let address = JobboardClient.Endpoint.parse(node) else {
            // Report this later: the owner may still be carrying out other actions.
            let cause = JobboardError.Cause(.other, "'\(node)' is not a valid host:port address")
            eventLoop.execute { bound.value.disconnected(connection, because: cause) }
            return
        }
        let socket = shortcut?(node)
        let hasGreeted = NIOLockedValueBox(false)
        var bootstrap = ClientBootstrap(group: eventLoop)
            .channelInitializer { [tls] channel in
                channel.eventLoop.makeCompletedFuture {
                    if socket == nil { try tls?.secure(channel, address.host) }
                    let handler = NodeChannelHandler(connection: connection, hello: hello, owner: bound.value) { theirs, done in
                        hasGreeted.withLockedValue { $0 = true }
                        guard let clusterGuard else { return done(nil) }
                        clusterGuard.admit(theirs, at: node, on: channel, self, done: done)
                    }
                    try channel.pipeline.syncOperations.addHandler(handler)
                }
            }
        if let socket {
            // Later, like any connection: the owner may still be carrying out other actions.
            return eventLoop.assumeIsolated().execute { [bootstrap] in
                bootstrap.withConnectedSocket(socket).whenFailure { bound.value.disconnected(connection, because: .init($0)) }
            }
        }
        bootstrap = bootstrap.channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.socketOption(.so_keepalive), value: 1)
        for (option, value) in Self.keepAlive {
            let name = NIOBSDSocket.Option(rawValue: option)
            bootstrap = bootstrap.channelOption(ChannelOptions.Types.SocketOption(level: .tcp, name: name), value: value)
        }
        let attempt = bootstrap.connect(toHost: address.host, port: address.port, within: timeout, on: eventLoop) {
            [silent] all in
            silent.withLockedValue { $0.ordering(all) }
        }
        attempt.whenSuccess { [silent] channel in
            guard let remote = channel.remoteAddress else { return }
            channel.closeFuture.whenComplete { _ in
                silent.withLockedValue { $0.note(remote, hasGreeted: hasGreeted.withLockedValue { $0 }) }
            }
        }
        attempt.hop(to: eventLoop).whenFailure { error in
            bound.value.disconnected(connection, because: .init(error))
        }
    }
}
