import BoardRules
import Logging
import NIOCore
import NIOEmbedded
import NodeEngine
import WireFormat

@testable import NodeServer

/// A client's handler on a channel without a socket.
struct ClientHandlerHarness {
    /// A node that sends no answers; the test does.
    final class QuietNode: ClientListener, @unchecked Sendable {
        let logger = Logger(label: "test")
        let strangers = StrangerLog(logger: Logger(label: "test"))
        let connections: ConnectionRegistry
        let hello = ClientHello(cluster: "test", node: 1, leader: nil)
        var inputs: [EngineInput] = []
        var isGone = false

        init(_ connections: ConnectionRegistry) { self.connections = connections }

        func add(_ client: ClientHandler<QuietNode>) -> UInt64 { 1 }
        func remove(client connection: UInt64) { isGone = true }
        func receive(_ input: EngineInput) { inputs.append(input) }
        func countRequest(bytes: Int) { turns.add(bytes: bytes) }

        var turns = ClientTurns<ClientHandler<QuietNode>>(limit: 1 << 20)
        var takesRequests: Bool { turns.takesRequests }
        func wait(_ client: ClientHandler<QuietNode>) { turns.wait(client) }
        /// Ends a round, and lets the clients that wait continue.
        func turn() {
            turns.roundEnded()
            while let client = turns.next() { client.turnCame() }
        }

        var requests: [UInt64] {
            inputs.compactMap { if case .request(let reference, _) = $0 { reference.request } else { nil } }
        }

        /// The changes of the connection's writability that the node was told, in order.
        var blocked: [Bool] {
            inputs.compactMap {
                switch $0 {
                case .connectionBlocked: true
                case .connectionWritable: false
                default: nil
                }
            }
        }
    }

    /// Counts how often the socket is read. While it is stalled, writes stay pending until `letGo`.
    final class Socket: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer
        var reads = 0
        var isStalled = false
        private var written: [EventLoopPromise<Void>] = []
        /// Everything that was written.
        private(set) var bytes: [UInt8] = []

        func read(context: ChannelHandlerContext) {
            reads += 1
            context.read()
        }

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            bytes += Array(buffer: unwrapOutboundIn(data))
            if isStalled, let promise { written.append(promise) } else { promise?.succeed() }
        }

        func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
            letGo()
            context.close(mode: mode, promise: promise)
        }

        /// The client has read everything: completes the pending writes.
        func letGo() {
            let waiting = written
            written = []
            for promise in waiting { promise.succeed() }
        }
    }

    let loop = EmbeddedEventLoop()
    let node: QuietNode
    let socket = Socket()
    let channel: EmbeddedChannel
    let handler: ClientHandler<QuietNode>

    init(_ change: (inout Budgets) -> Void = { _ in }) throws {
        var budgets = Budgets()
        change(&budgets)
        let registry = ConnectionRegistry(
            loop: loop, descriptorLimit: 1024, budgets: budgets, logger: Logger(label: "test"))
        node = QuietNode(registry)
        channel = EmbeddedChannel(loop: loop)
        handler = ClientHandler(node: node, accepted: registry.accept(channel, on: .client), budgets: budgets)
        try channel.pipeline.syncOperations.addHandlers([socket, handler])
        channel.pipeline.fireChannelActive()
    }

    func receive(_ bytes: [UInt8]) throws { try channel.writeInbound(ByteBuffer(bytes: bytes)) }

    func greet() throws { try receive(ClientCodec.encode(ClientHello(cluster: "", node: 0, leader: nil))) }

    func ask(_ numbers: ClosedRange<UInt64>) throws {
        var bytes: [UInt8] = []
        for number in numbers { ClientCodec.append(.read(.status, fresh: false), number: number, to: &bytes) }
        try receive(bytes)
    }

    /// Answers with this many bytes, roughly.
    func answer(_ number: UInt64, bytes: Int = 0) {
        let text = String(repeating: "x", count: bytes)
        _ = handler.write(.failed(JobboardError(.internal, text)), number: number)
        handler.flush()
    }

    func refused(_ budget: Budget) -> UInt64? { node.connections.readings.first { $0.name == budget.name }?.refused }
}
