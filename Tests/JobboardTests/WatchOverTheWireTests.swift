import BoardRules
import Jobboard
import NIOCore
import TestSupport
import Testing
import WireFormat

@Suite(.alone, .timeLimit(.minutes(5))) struct WatchOverTheWireTests {
    private func event(_ position: UInt64) -> JobEvent {
        JobEvent(
            position: position, kind: .posted, time: JobTimestamp(milliseconds: 1), board: "b",
            job: JobID(high: 0, low: position),
            name: "n")
    }

    /// The events with these positions, and those before them, as a node sends them.
    private func batch(_ positions: ClosedRange<UInt64>) -> Response {
        .events(
            EventBatch(
                after: JobEvent.Cursor(after: positions.lowerBound - 1), events: positions.map(event),
                through: JobEvent.Cursor(after: positions.upperBound)))
    }

    @Test func `a watch goes on after a lost connection without a gap or a repetition`() async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        var events = client.watchAllBoards(from: 3).makeAsyncIterator()
        let first = try #require(await requests.next())
        #expect(first.request == .watch(board: nil, after: JobEvent.Cursor(after: 2)))
        first.answer(.watching(after: JobEvent.Cursor(after: 2)))
        first.answer(batch(3...4))
        #expect(try await events.next()?.position == 3)
        #expect(try await events.next()?.position == 4)
        first.hangUp()
        let second = try #require(await requests.next())
        #expect(second.request == .watch(board: nil, after: JobEvent.Cursor(after: 4)))
        second.answer(.watching(after: JobEvent.Cursor(after: 4)))
        second.answer(batch(5...5))
        #expect(try await events.next()?.position == 5)
        await client.shutdown()
        let error = await #expect(throws: JobboardError.self) { _ = try await events.next() }
        #expect(error?.code == .closed)
    }

    @Test func `a reader that is slower than the node gets every event`() async throws {
        let node = try await FakeNode.start()
        var configuration = JobboardClient.Configuration(endpoints: [try .init(parsing: node.address)])
        configuration.limits.bufferedEvents = 4
        let client = try JobboardClient(configuration)
        var requests = node.requests.makeAsyncIterator()
        let watch = client.watch(board: "b", from: 0)
        let request = try #require(await requests.next())
        request.answer(.watching(after: JobEvent.Cursor(after: 0)))
        for start in stride(from: UInt64(1), to: 20_000, by: 20) { request.answer(batch(start...start + 19)) }
        var expected: UInt64 = 1
        for try await event in watch {
            #expect(event.position == expected)
            expected += 1
            if expected == 20_001 { break }
        }
        await client.shutdown()
    }

    @Test func `a position that is gone ends the watch with that error`() async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        var events = client.watch(from: 1).makeAsyncIterator()
        try #require(await requests.next()).answer(.failed(JobboardError(.compacted, "from 9 on")))
        let error = await #expect(throws: JobboardError.self) { _ = try await events.next() }
        #expect(error?.code == .compacted)
        await client.shutdown()
    }

    @Test func `a watch that is not read any more lets go of its node`() async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        let reader = Task {
            for try await _ in client.watch() {}
        }
        let request = try #require(await requests.next())
        request.answer(.watching(after: JobEvent.Cursor(after: 0)))
        reader.cancel()
        try await request.channel.closeFuture.get()
        try await reader.value
        await client.shutdown()
    }
}
