import BoardRules
import Logging
import NIOCore
import NIOEmbedded
import NodeEngine
import Testing
import WireFormat

@testable import NodeServer

@Suite struct ClientHandlerTests {
    @Test func `a client with too many requests unanswered is not read from until one is answered`() throws {
        let harness = try ClientHandlerHarness { $0[.requestsPerConnection] = 3 }
        try harness.greet()
        try harness.ask(1...5)
        #expect(harness.node.requests == [1, 2, 3])
        let reads = harness.socket.reads
        harness.channel.read()
        #expect(harness.socket.reads == reads)
        harness.answer(1)
        #expect(harness.node.requests == [1, 2, 3, 4])
        #expect(harness.socket.reads == reads)
        harness.answer(2)
        #expect(harness.node.requests == [1, 2, 3, 4, 5])
        #expect(harness.socket.reads == reads)
        harness.answer(3)
        // It continues with the socket, which NIO wanted to read meanwhile.
        #expect(harness.socket.reads == reads + 1)
    }

    @Test(arguments: [
        "GET / HTTP/1.1\r\nHost: a\r\n\r\n", "POST /v1/boards/b/jobs HTTP/1.1\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
    ])
    func `an HTTP client is told which port is for HTTP`(request: String) throws {
        let harness = try ClientHandlerHarness()
        try harness.receive(Array(request.utf8))
        let answer = String(decoding: harness.socket.bytes, as: UTF8.self)
        #expect(answer.hasPrefix("HTTP/1.1 400 ") && answer.contains("http_port, 7301 by default.\n"), "\(answer)")
        #expect(harness.node.isGone)
    }

    /// The answers so far, by request number.
    private func answers(_ harness: ClientHandlerHarness) throws -> [UInt64: Response] {
        var answers: [UInt64: Response] = [:]
        var rest = harness.socket.bytes.dropFirst(ClientCodec.encode(harness.node.hello).count)
        while !rest.isEmpty {
            let length = rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            let body = Array(rest.dropFirst(4).prefix(length))
            let (number, response) = try body.withUnsafeBytes { try ClientCodec.decodeResponse($0) }
            answers[number] = response
            rest = rest.dropFirst(4 + length)
        }
        return answers
    }

    @Test func `requests that only newer nodes know are answered as unsupported, and the connection stays open`() throws {
        let harness = try ClientHandlerHarness { $0[.requestsPerConnection] = 1 }
        try harness.greet()
        // An unknown request, an unknown field of the envelope, and a write with an unknown command.
        for body in [[99, 7, 0, 1, 2], [6, 8, 2, 1], [1, 9, 0, 0, 1, 0, 99, 1, 1, 1]] as [[UInt8]] {
            try harness.receive([UInt8(body.count), 0, 0, 0] + body)
        }
        let answers = try answers(harness)
        for number in 7...9 as ClosedRange<UInt64> {
            guard case .failed(let error) = answers[number] else { throw WireError("no answer to \(number)") }
            #expect(error.code == .unsupported && error.outcome == .notApplied)
        }
        try harness.ask(1...1)
        #expect(harness.node.requests == [1] && !harness.node.isGone)
        // Damage still ends the connection.
        harness.answer(1)
        try harness.receive([3, 0, 0, 0, 6, 10, 0])
        harness.loop.run()
        #expect(harness.node.isGone)
    }

    @Test func `a client that does not read what it is told about unknown requests is not read from`() throws {
        let harness = try ClientHandlerHarness()
        try harness.greet()
        harness.socket.isStalled = true
        let count = 20_000
        try harness.receive(Array(repeatElement([3, 0, 0, 0, 99, 7, 0] as [UInt8], count: count).joined()))
        for _ in 0..<5 { harness.node.turn() }
        #expect(harness.node.blocked == [true])
        #expect(try answers(harness).count == 1 && harness.socket.bytes.count < 5 << 18)
    }

    @Test func `a read that is cancelled, or whose number is taken, leaves nothing counted`() throws {
        let harness = try ClientHandlerHarness { $0[.requestsPerConnection] = 3 }
        try harness.greet()
        for number in UInt64(1)...20 {
            try harness.ask(number...number)
            try harness.ask(number...number)
            var bytes: [UInt8] = []
            ClientCodec.append(.cancel(number), number: 0, to: &bytes)
            try harness.receive(bytes)
        }
        #expect(harness.node.requests.count == 60)
    }

    @Test func `a write that can't wait is counted, whatever time it names`() throws {
        let harness = try ClientHandlerHarness { $0[.requestsPerConnection] = 3 }
        try harness.greet()
        let post = SessionCommand(
            session: 1, sequence: 1, acknowledgedBelow: 1,
            command: .post(board: "b", jobs: [NewJob(name: "n", details: Array("1".utf8))]))
        var bytes: [UInt8] = []
        for number in UInt64(1)...5 {
            ClientCodec.append(.write(post, Sending(term: 1, waitMilliseconds: 1000)), number: number, to: &bytes)
        }
        try harness.receive(bytes)
        #expect(harness.node.requests == [1, 2, 3])
        harness.answer(1)
        #expect(harness.node.requests == [1, 2, 3, 4])
    }

    @Test func `requests past a turn's bytes wait for the next turn, and their connection is not read from`() throws {
        let harness = try ClientHandlerHarness()
        harness.node.turns = ClientTurns(limit: 1)
        try harness.greet()
        try harness.ask(1...3)
        #expect(harness.node.requests == [1])
        let reads = harness.socket.reads
        harness.channel.read()
        #expect(harness.socket.reads == reads)
        harness.node.turn()
        #expect(harness.node.requests == [1, 2])
        harness.node.turn()
        #expect(harness.node.requests == [1, 2, 3])
        #expect(harness.socket.reads == reads)
        harness.node.turn()
        #expect(harness.socket.reads == reads + 1)
    }

    @Test func `a burst of small requests is spread over several rounds`() throws {
        let harness = try ClientHandlerHarness { $0[.requestsPerConnection] = 100_000 }
        try harness.greet()
        try harness.ask(1...6000)
        #expect(harness.node.requests.count <= 4096)
        harness.node.turn()
        #expect(harness.node.requests.count == 6000)
    }

    @Test func `unknown requests wait for their turn like all others`() throws {
        let harness = try ClientHandlerHarness()
        harness.node.turns = ClientTurns(limit: 1)
        try harness.greet()
        try harness.receive([3, 0, 0, 0, 99, 7, 0] + [3, 0, 0, 0, 99, 8, 0])
        #expect(try answers(harness).keys.sorted() == [7])
        harness.node.turn()
        #expect(try answers(harness).keys.sorted() == [7, 8])
    }

    @Test func `a client that does not read its answers is not read from until it has read half of them`() throws {
        let harness = try ClientHandlerHarness { $0[.blockingBytes] = 10_000 }
        try harness.greet()
        try harness.ask(1...1)
        harness.socket.isStalled = true
        harness.answer(1, bytes: 9000)
        #expect(harness.node.blocked == [])
        harness.answer(2, bytes: 2000)
        #expect(harness.node.blocked == [true])
        try harness.ask(2...3)
        #expect(harness.node.requests == [1])
        let reads = harness.socket.reads
        harness.channel.read()
        #expect(harness.socket.reads == reads)
        harness.socket.letGo()
        #expect(harness.node.blocked == [true, false])
        #expect(harness.node.requests == [1, 2, 3])
        #expect(harness.socket.reads == reads + 1)
        #expect(harness.channel.isActive || !harness.node.isGone)
    }

    @Test func `a client that leaves more unread than its budget is disconnected, and that is counted`() throws {
        let harness = try ClientHandlerHarness {
            $0[.blockingBytes] = 1000
            $0[.unsentBytesPerConnection] = 5000
        }
        try harness.greet()
        harness.socket.isStalled = true
        harness.answer(1, bytes: 4000)
        #expect(!harness.node.isGone)
        harness.answer(2, bytes: 2000)
        harness.loop.run()
        #expect(harness.node.isGone)
        #expect(harness.refused(.unsentBytesPerConnection) == 1)
    }

    @Test func `large jobs that were read at the same time are refused before they close the connection`() throws {
        let harness = try ClientHandlerHarness { $0[.unsentBytesPerConnection] = 5000 }
        try harness.greet()
        harness.socket.isStalled = true
        let details = [UInt8](repeating: UInt8(ascii: "7"), count: 1500)
        let time = JobTimestamp(milliseconds: 1)
        let job = Job(
            id: .random(), board: "b", name: "a", details: details, priority: .normal, createdOn: time, position: 1,
            state: .complete, lastModified: time)
        for number: UInt64 in 1...6 { _ = harness.handler.write(.job(job), number: number) }
        harness.handler.flush()
        harness.loop.run()
        #expect(!harness.node.isGone)
        #expect(
            try answers(harness).values.count { if case .failed(let error) = $0 { error.code == .overloaded } else { false } }
                == 4)
    }

    @Test func `the connection that holds the most unread answers is closed when all together hold too much`() throws {
        let harness = try ClientHandlerHarness { $0[.unsentBytes] = 5000 }
        try harness.greet()
        harness.socket.isStalled = true
        harness.answer(1, bytes: 6000)
        harness.loop.run()
        #expect(harness.node.isGone)
        #expect(harness.refused(.unsentBytes) == 1)
    }

    @Test func `a client that says nothing has as long as the budget for a greeting`() throws {
        let harness = try ClientHandlerHarness { $0[.handshakeTime] = 700 }
        harness.loop.advanceTime(by: .milliseconds(699))
        #expect(!harness.node.isGone)
        harness.loop.advanceTime(by: .milliseconds(1))
        #expect(harness.node.isGone)
        let polite = try ClientHandlerHarness { $0[.handshakeTime] = 700 }
        try polite.greet()
        polite.loop.advanceTime(by: .seconds(60))
        #expect(!polite.node.isGone)
    }

    @Test func `a request that does not come to its end is late, and one that the node keeps waiting is not`() throws {
        let harness = try ClientHandlerHarness {
            $0[.frameTime] = 1000
            $0[.requestsPerConnection] = 1
        }
        try harness.greet()
        var bytes: [UInt8] = []
        for number in UInt64(1)...2 { ClientCodec.append(.read(.status, fresh: false), number: number, to: &bytes) }
        // The node has paused reading: the second request waits for an answer to the first.
        try harness.receive(bytes)
        try harness.receive(Array(bytes.prefix(6)))
        harness.loop.advanceTime(by: .seconds(3))
        harness.node.connections.sweep()
        harness.loop.run()
        #expect(!harness.node.isGone && harness.node.requests == [1])
        harness.answer(1)
        harness.answer(2)
        #expect(harness.node.requests == [1, 2])
        // Now the client itself does not complete its third request.
        for _ in 1...2 {
            #expect(!harness.node.isGone)
            harness.loop.advanceTime(by: .seconds(1))
            harness.node.connections.sweep()
            harness.loop.run()
        }
        #expect(harness.node.isGone)
        #expect(harness.refused(.frameTime) == 1)
    }

    @Test func `each client gets its own answers, and those for a client that is gone are dropped`() throws {
        let loop = EmbeddedEventLoop()
        let node = ClientHandlerHarness.QuietNode(
            ConnectionRegistry(loop: loop, descriptorLimit: 1024, logger: Logger(label: "test")))
        let table = ClientTable<ClientHandlerHarness.QuietNode>()
        var numbers: [UInt64] = []
        let channels = try (0..<3).map { _ in
            let channel = EmbeddedChannel(loop: loop)
            let handler = ClientHandler(
                node: node, accepted: node.connections.accept(channel, on: .client), budgets: Budgets())
            try channel.pipeline.syncOperations.addHandler(handler)
            channel.pipeline.fireChannelActive()
            numbers.append(table.add(handler))
            return channel
        }
        #expect(numbers == [1, 2, 3])
        table.remove(2)
        for connection in UInt64(1)...3 {
            for number in 1...connection {
                table.reply(ClientReference(connection: connection, request: number), .ready(true))
            }
        }
        #expect(try channels[0].readOutbound(as: ByteBuffer.self) == nil)
        table.flush()
        table.flush()
        // All answers of a flush are one write.
        let sent = try channels.map { channel in
            var writes: [Int] = []
            while let buffer = try channel.readOutbound(as: ByteBuffer.self) { writes.append(buffer.readableBytes) }
            return writes
        }
        #expect(sent[0].count == 1 && sent[1].isEmpty && sent[2] == sent[0].map { 3 * $0 })
        for channel in channels { _ = try? channel.finish(acceptAlreadyClosed: true) }
    }
}
