import BoardRules
import Jobboard
import NIOCore
import NIOPosix
import TestSupport
import Testing
import WireFormat

/// A client beside nodes of other versions.
@Suite(.alone, .timeLimit(.minutes(5))) struct NewerNodeTests {
    private static func frame(_ body: [UInt8]) -> [UInt8] { [UInt8(body.count), 0, 0, 0] + body }

    private static func varint(_ value: UInt64) -> [UInt8] {
        var writer = ByteWriter()
        writer.varint(value)
        return writer.bytes
    }

    @Test func `an answer that only newer clients know ends its call, and the connection stays open`() async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        let first = Task { try await client.count() }
        let received = try #require(await requests.next())
        received.answer(frame: Self.frame([99] + Self.varint(received.number) + [1, 2, 3]))
        let error = await #expect(throws: JobboardError.self) { try await first.value }
        #expect(error?.code == .unsupported)
        async let second = client.count()
        let next = try #require(await requests.next())
        next.answer(.count(7))
        #expect(try await second == 7)
        #expect(next.channel === received.channel)
        await client.shutdown()
    }

    @Test func `an answer that can't be read ends its call, and the connection stays open`() async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        let post = Task { try await client.post(NewJob(name: "n")) }
        let received = try #require(await requests.next())
        // Another call waits on the same connection.
        async let count = client.count()
        let other = try #require(await requests.next())
        // An answer to a post that announces more jobs than there are bytes.
        received.answer(frame: Self.frame([3] + Self.varint(received.number) + [0x7f]))
        let error = await #expect(throws: JobboardError.self) { try await post.value }
        #expect(error?.code == .internal && error?.outcome == .unknown)
        other.answer(.count(7))
        #expect(try await count == 7)
        let read = Task { try await client.count() }
        let next = try #require(await requests.next())
        #expect(next.channel === received.channel)
        next.answer(frame: Self.frame([12] + Self.varint(next.number) + [9]))
        let unread = await #expect(throws: JobboardError.self) { try await read.value }
        #expect(unread?.code == .internal && unread?.outcome == .notApplied, "a read changes nothing")
        await client.shutdown()
    }

    @Test func `a client that finds an HTTP server says so and names the right port`() async throws {
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { $0.pipeline.addHandler(HTTPGreeter()) }
            .bind(host: "127.0.0.1", port: 0).get()
        var configuration = JobboardClient.Configuration(endpoints: [
            try .init(parsing: "127.0.0.1:\(server.localAddress?.port ?? 0)")
        ])
        let advice = "this is an HTTP port: use the node's client_port"
        var message = ""
        // The call tries until its timeout, which on a slow machine may come before the greeting.
        for seconds in [1, 4, 16, 64] where !message.contains(advice) {
            configuration.timeouts.call = .seconds(seconds)
            let client = try JobboardClient(configuration)
            message = await #expect(throws: JobboardError.self) { try await client.count() }?.message ?? ""
            await client.shutdown()
        }
        #expect(message.contains(advice))
        try await server.close()
    }

    @Test func `an operation that the node does not know ends as unsupported and not applied`() async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        let post = Task { try await client.post(NewJob(name: "n")) }
        try #require(await requests.next()).answer(.failed(JobboardError(.unsupported, "unknown request 99")))
        let error = await #expect(throws: JobboardError.self) { try await post.value }
        #expect(error?.code == .unsupported && error?.outcome == .notApplied)
        await client.shutdown()
    }

    @Test func `a watch delivers events of unknown kinds`() async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        var events = client.watch(from: 1).makeAsyncIterator()
        let request = try #require(await requests.next())
        let start = JobEvent.Cursor(after: 0)
        request.answer(.watching(after: start))
        let event = JobEvent(
            position: 3, kind: JobEvent.Kind(rawValue: 200), time: JobTimestamp(milliseconds: 1), board: "default",
            job: JobID(high: 0, low: 1), name: "n")
        request.answer(.events(EventBatch(after: start, events: [event], through: event.cursor)))
        #expect(try await events.next() == event)
        await client.shutdown()
    }

    @Test func `a board that is elsewhere is followed there`() async throws {
        let second = try await FakeNode.start()
        let first = try await FakeNode.start()
        let client = try JobboardClient(nodes: [first.address])
        async let count = client.count(board: "far")
        var requests = first.requests.makeAsyncIterator()
        try #require(await requests.next()).answer(.elsewhere(Elsewhere(.moved, addresses: [second.address])))
        var others = second.requests.makeAsyncIterator()
        try #require(await others.next()).answer(.count(3))
        #expect(try await count == 3)
        await client.shutdown()
    }
}

/// Answers like an HTTP server to what is no HTTP.
private final class HTTPGreeter: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: "HTTP/1.1 400 Bad Request\r\n\r\n")), promise: nil)
    }
}
