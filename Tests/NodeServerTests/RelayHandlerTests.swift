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
        for _ in 0..<min(budget, 32) { #expect(registry.beginRelay()) }
        #expect(!registry.beginRelay())
        #expect(harness.refused(.relayedConnections) == 1)
        let accepted = registry.accept(EmbeddedChannel(loop: harness.loop), on: .client)
        registry.endRelay(of: accepted)
        harness.loop.run()
        #expect(!accepted.isOpen && registry.beginRelay())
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
