import NIOCore
import NIOEmbedded
import NodeEngine
import Testing

@testable import NodeServer

@Suite struct RelayHandlerTests {
    /// The harness has 1,024 descriptors.
    @Test(arguments: [2, 256]) func `relays are limited by their budget and by the descriptors`(budget: Int) throws {
        let harness = try ClientHandlerHarness { $0[.relayedConnections] = budget }
        let registry = harness.node.connections
        let clients = try (0...min(budget, 32)).map { try Self.accept(from: $0, harness) }
        for client in clients.dropFirst() { #expect(registry.beginRelay(of: client)) }
        #expect(!registry.beginRelay(of: clients[0]))
        #expect(harness.refused(.relayedConnections) == 1)
        registry.endRelay(of: clients[1])
        harness.loop.run()
        #expect(!clients[1].isOpen && registry.beginRelay(of: clients[0]))
    }

    @Test func `one address can't hold all relays`() throws {
        let harness = try ClientHandlerHarness { $0[.relayedConnections] = 8 }
        let registry = harness.node.connections
        let clients = try (0..<8).map { _ in try Self.accept(from: 1, harness) }
        let relayed = clients.filter { registry.beginRelay(of: $0) }
        #expect(relayed.count == 6 && harness.refused(.relayedConnections) == 2)
        let other = try Self.accept(from: 2, harness)
        #expect(registry.beginRelay(of: other))
        registry.endRelay(of: clients[0])
        harness.loop.run()
        #expect(registry.beginRelay(of: clients[7]))
    }

    private static func accept(from host: Int, _ harness: ClientHandlerHarness) throws -> AcceptedConnection {
        let channel = EmbeddedChannel(loop: harness.loop)
        channel.remoteAddress = try SocketAddress(ipAddress: "10.0.0.\(host)", port: 1000)
        return harness.node.connections.accept(channel, on: .client)
    }

    @Test func `bytes pass both ways, and an end is not read from while the other can't be written to`() throws {
        let harness = try ClientHandlerHarness()
        defer { withExtendedLifetime(harness) {} }
        let channels = [EmbeddedChannel(loop: harness.loop), EmbeddedChannel(loop: harness.loop)]
        let sockets = [ClientHandlerHarness.Socket(), ClientHandlerHarness.Socket()]
        let accepted = harness.node.connections.accept(channels[0], on: .client)
        let near = RelayHandler(accepted)
        try channels[0].pipeline.syncOperations.addHandlers([sockets[0], near])
        try channels[1].pipeline.syncOperations.addHandlers([sockets[1], RelayHandler(accepted, other: near)])
        for (source, target) in [(0, 1), (1, 0)] {
            try channels[source].writeInbound(ByteBuffer(string: "from \(source)"))
            #expect(sockets[target].bytes == Array("from \(source)".utf8))
            channels[target].isWritable = false
            channels[source].read()
            #expect(sockets[source].reads == 0)
            channels[target].isWritable = true
            channels[target].pipeline.fireChannelWritabilityChanged()
            #expect(sockets[source].reads == 1)
        }
    }
}
