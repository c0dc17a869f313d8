import Consensus
import Glibc
import Logging
import NIOCore
import NIOPosix
import NodeEngine
import Transport
import TransportTLS

/// Listening for clients and peers, and the links to the peers.
extension NodeServer {
    /// Connects the node to those that the cluster file lists now, and returns them.
    @discardableResult
    func connect(_ node: EngineLoop, _ group: MultiThreadedEventLoopGroup) async throws -> [ClusterConfiguration.Node] {
        let file = configuration
        // Create the links before any peer can dial: an accepted stream is handed to its peer's link.
        let ports = try await node.loop.submit { [self] in
            node.peers.links = peerLinks(node, to: file.nodes)
            node.receive(.addresses(file.clientAddressesByNode))
            return node.connections.ports.count
        }.get()
        guard file.nodes.count > 1 else {
            if ports < 2, network.verifiesPeers { await listenForFormerPeers(node, group) }
            return file.nodes
        }
        if ports < 2 { try await listenForPeers(node, node.connections, group, context) }
        if ports < 3 { try await openDatagrams(node, group) }
        return file.nodes
    }

    /// A single node's file may be outdated, and only a peer can tell it so. It can serve without the port.
    private func listenForFormerPeers(_ node: EngineLoop, _ group: MultiThreadedEventLoopGroup) async {
        do {
            try await listenForPeers(node, node.connections, group, context)
        } catch {
            logger.warning("other nodes may be unable to connect", metadata: [LogKey.reason: "\(error)"])
        }
    }

    /// Keeps the node's links to peers whose address is the same, and stops its others.
    func peerLinks(_ node: any PeerListener, to nodes: [ClusterConfiguration.Node]) -> [NodeID: PeerLink] {
        if let reason = network.unreachable {
            logger.warning("other nodes may be unable to connect", metadata: [LogKey.reason: "\(reason)"])
        }
        context.histories.list(nodes)
        var links: [NodeID: PeerLink] = [:]
        for peer in nodes where peer.id != own.id {
            let id = NodeID(peer.id)
            let old = node.links[id].flatMap { $0.host == peer.host && $0.port == peer.peerPort ? $0 : nil }
            links[id] = old ?? PeerLink(peer: id, host: peer.host, port: peer.peerPort, context: context, node: node)
        }
        for (id, old) in node.links where links[id] !== old { old.stop() }
        return links
    }

    func listenForClients(_ node: some ClientListener, _ group: MultiThreadedEventLoopGroup) async throws {
        let loop = node.connections.loop
        let door = context.security.map { security in
            ClientDoor(security, on: loop, logger: logger) { [weak node] in node?.receive(.principals($0)) }
        }
        let pacer = HandshakePacer(loop: loop) { [weak connections = node.connections] isCongested in
            connections?.ports.first?.channel?.setOption(.autoRead, value: !isCongested).whenFailure { _ in }
        }
        try await open(own.clientPort, "client_port", node.connections) { [self] in
            listener(group, node.connections, "client_port")
                .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
                .childChannelOption(.socketOption(.so_keepalive), value: 1)
                .childChannelOption(KeepAlive.idle.option, value: KeepAlive.idle.value)
                .childChannelOption(KeepAlive.pause.option, value: KeepAlive.pause.value)
                .childChannelOption(KeepAlive.probes.option, value: KeepAlive.probes.value)
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        let accepted = node.connections.accept(channel, on: .client)
                        try self.detectTLS(on: channel, accepted, for: .clientPort, pacer)
                        try Self.serve(channel, accepted, for: node, access: door.map { ClientAccess($0, channel) })
                    }
                }
                .bind(to: self.network.clientAddress)
        }
        try await loop.submit { [localPort, id = own.id] in
            guard let port = node.connections.ports.first else { return }
            port.local = localPort
            localPort.open(on: loop) { channel in
                let access = door.map { ClientAccess($0, channel) }
                // As if it had shown this node's certificate.
                access?.secured = door.map { Secured(nodes: [id], identity: $0.security.files.identity) }
                try Self.serve(channel, node.connections.accept(channel, on: .client), for: node, access: access)
            }
        }.get()
    }

    private static func serve(
        _ channel: any Channel, _ accepted: AcceptedConnection, for node: some ClientListener, access: ClientAccess?
    ) throws {
        let handler = ClientHandler(node: node, accepted: accepted, budgets: node.connections.budgets, access: access)
        try channel.pipeline.syncOperations.addHandler(handler)
    }

    func listenForPeers(
        _ node: any PeerListener, _ connections: ConnectionRegistry, _ group: MultiThreadedEventLoopGroup,
        _ context: PeerContext
    ) async throws {
        // A pacer of its own, so that peers never wait behind clients.
        let pacer = HandshakePacer(loop: connections.loop)
        try await open(own.peerPort, "peer_port", connections) { [self] in
            listener(group, connections, "peer_port")
                .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
                .childChannelOption(.socketOption(.so_keepalive), value: 1)
                .childChannelOption(PeerContext.userTimeout, value: PeerContext.deadAfterMilliseconds)
                // Blocks arrive in large pieces, and small buffers would cost more system calls.
                .childChannelOption(
                    .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 4096, initial: 65_536, maximum: 1 << 20)
                )
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        let accepted = connections.accept(channel, on: .peer)
                        try self.detectTLS(on: channel, accepted, for: .peerPort, pacer)
                        try channel.pipeline.syncOperations.addHandler(
                            PeerAcceptHandler(context: context, node: node, accepted: accepted))
                    }
                }
                .bind(to: self.network.peerAddress)
        }
    }

    private func detectTLS(
        on channel: any Channel, _ accepted: AcceptedConnection, for use: TLSIdentity.Use, _ pacer: HandshakePacer
    ) throws {
        guard let files = context.security?.files else { return }
        try channel.pipeline.syncOperations.addHandler(
            TLSDetector(for: use, identity: { files.identity }, pacer: pacer) { accepted.buffers(undecrypted: $0) })
    }

    /// Makes listening sockets that stay open when descriptors are short.
    private func listener(
        _ group: MultiThreadedEventLoopGroup, _ connections: ConnectionRegistry, _ name: String
    ) -> ServerBootstrap {
        ServerBootstrap(group: group)
            // The system's own limit is usually lower.
            .serverChannelOption(.backlog, value: 4096)
            // NIO accepts 4 connections in each round of the loop by default. Under a flood of connections the queue would then
            // be full all the time, and the system would drop most attempts of honest clients. But a burst must stay well
            // below the budget of handshakes, or its connections would push each other out before their hellos are read.
            .serverChannelOption(.maxMessagesPerRead, value: 64)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(AcceptPause.handlers(connections, name))
                }
            }
    }

    private func openDatagrams(_ node: EngineLoop, _ group: MultiThreadedEventLoopGroup) async throws {
        if !network.otherFamily.isEmpty {
            logger.warning(
                "some peers have no address in this node's IP family: sending their heartbeats over TCP",
                metadata: [
                    LogKey.address: "\(network.peerAddress.text)",
                    LogKey.peers: "\(network.otherFamily.map { "\($0)" }.joined(separator: ","))",
                ])
        }
        let seal = DatagramSeal(
            secret: context.requiresTLS ? nil : context.secret, cluster: context.cluster, own: context.own, epoch: context.epoch)
        let known = network.datagramAddresses
        try await open(own.peerPort, "peer_port (UDP)", node.connections) { [self] in
            DatagramBootstrap(group: group)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        let port = DatagramPort(node: node, addresses: known, seal: node.peers.datagrams?.seal ?? seal)
                        try channel.pipeline.syncOperations.addHandler(port)
                        node.peers.datagrams = port
                    }
                }
                .bind(to: self.network.peerAddress)
        }
    }

    /// Listens on a port until `connections` stops listening.
    private func open(
        _ port: Int, _ key: String, _ connections: ConnectionRegistry, _ start: @escaping () -> EventLoopFuture<any Channel>
    ) async throws {
        let listening = ListeningPort(loop: connections.loop, name: key, logger: logger, bind: start)
        try await bind(port, key) { listening.open() }
        try await connections.loop.submit { connections.ports.append(listening) }.get()
    }

    private func bind<Opened: Sendable>(_ port: Int, _ key: String, _ start: () -> EventLoopFuture<Opened>) async throws {
        do {
            _ = try await start().get()
        } catch let error as IOError where error.errnoCode == EADDRINUSE {
            throw NodeError(.usage, "port \(port) on \(own.listenHost) is already in use (\(key) of node \(own.id))")
        } catch {
            throw NodeError(
                .usage,
                "can't listen on \(own.listenHost):\(port) (\(key) of node \(own.id)): \(ConnectionTrouble.text(error))")
        }
    }
}
