import Consensus
import EventLog
import Logging
import NIOCore
import NIOEmbedded
import NodeEngine
import PeerProtocol
import Testing
import WireFormat

@testable import NodeServer

/// Handshakes with a node whose disk does not record that it has met a peer.
@Suite struct SlowMeetingTests {
    private final class SlowNode: PeerListener, @unchecked Sendable {
        let loop: any EventLoop
        let logger: Logger
        let strangers: StrangerLog
        var links: [NodeID: PeerLink] = [:]
        private(set) var met: [NodeID] = []

        init(_ loop: any EventLoop, _ logger: Logger) {
            self.loop = loop
            self.logger = logger
            strangers = StrangerLog(logger: logger)
        }

        func meet(_ peer: NodeID, _ facts: PeerFacts, then go: @escaping () -> Void) { met.append(peer) }
        func lacks(_ opening: OpeningMark, metBy peer: NodeID) {}
        func receive(_ input: EngineInput) {}
    }

    /// Keeps the reasons of all lines.
    private final class Lines: LogHandler, @unchecked Sendable {
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.debug
        private(set) var reasons: [String] = []

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            if let reason = event.metadata?[LogKey.reason] { reasons.append("\(reason)") }
        }
    }

    private static func context(_ node: UInt64) -> PeerContext {
        PeerContext(
            cluster: "c", own: NodeID(node), membership: Membership(voters: [1, 2, 3]), secret: ClusterSecret("s", cluster: "c"),
            epoch: node)
    }

    @Test func `a peer is not blamed for this node's slow disk`() throws {
        let loop = EmbeddedEventLoop()
        let lines = Lines()
        let logger = Logger(label: "test", factory: { _ in lines })
        let node = SlowNode(loop, logger)
        let context = Self.context(2)
        node.links[NodeID(1)] = PeerLink(peer: NodeID(1), host: "127.0.0.1", port: 1, context: context, node: node)
        let connections = ConnectionRegistry(loop: loop, descriptorLimit: 1024, logger: logger)
        let channel = EmbeddedChannel(loop: loop)
        try channel.pipeline.syncOperations.addHandler(
            PeerAcceptHandler(context: context, node: node, accepted: connections.accept(channel, on: .peer)))
        channel.pipeline.fireChannelActive()

        var dialler = DialingHandshake(context: Self.context(1), peer: NodeID(2), nonce: Array(repeating: 1, count: 32))
        try channel.writeInbound(ByteBuffer(bytes: dialler.greeting))
        let greeting = try #require(try channel.readOutbound(as: ByteBuffer.self)).readableBytesView.dropFirst(
            Framing.prefixLength)
        guard case .send(let proof) = try Array(greeting).withUnsafeBytes({ try dialler.take($0) }) else {
            Issue.record("no proof")
            return
        }
        try channel.writeInbound(ByteBuffer(bytes: proof))
        #expect(node.met == [NodeID(1)])
        loop.advanceTime(by: context.handshakeTime + .milliseconds(1))
        #expect(lines.reasons == [StreamText.ownDiskIsSlow])
        _ = try? channel.finish(acceptAlreadyClosed: true)
    }
}
