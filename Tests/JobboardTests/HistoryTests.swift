import BoardRules
import Jobboard
import JobboardTesting
import TestSupport
import Testing
import WireFormat

@Suite(.alone, .timeLimit(.minutes(5))) struct HistoryTests {
    private static let job = JobID(high: 1, low: 2)

    private func events(_ positions: ClosedRange<UInt64>) -> [JobEvent] {
        positions.map {
            JobEvent(
                position: $0, kind: .extended, time: JobTimestamp(milliseconds: 1), board: "default", job: Self.job, name: "n",
                previous: $0 == 1 ? nil : $0 - 1)
        }
    }

    /// Asks with a limit, and answers with the pages. Returns the history and the requests.
    private func history(limit: Int, _ pages: [HistoryPage]) async throws -> (JobHistory, [HistoryQuery]) {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        async let history = client.history(of: Self.job, limit: limit)
        var requests = node.requests.makeAsyncIterator()
        var queries: [HistoryQuery] = []
        for page in pages {
            let received = try #require(await requests.next())
            if case .read(.history(let query), fresh: true) = received.request { queries.append(query) }
            received.answer(.history(page))
        }
        let result = (try await history, queries)
        await client.shutdown()
        return result
    }

    private func query(from: UInt64?, _ limit: UInt32) -> HistoryQuery {
        HistoryQuery(board: "default", job: Self.job, from: from, limit: limit)
    }

    @Test func `a history is put together from its pages`() async throws {
        let pages = [HistoryPage(events: events(6...9), isLast: false), HistoryPage(events: events(1...5), isLast: true)]
        let (history, queries) = try await history(limit: 100, pages)
        #expect(history.events == events(1...9) && history.isComplete)
        #expect(queries == [query(from: nil, 100), query(from: 5, 96)])
    }

    @Test func `a history that ends early says so`() async throws {
        let (limited, _) = try await history(limit: 4, [HistoryPage(events: events(6...9), isLast: false)])
        #expect(limited.events == events(6...9) && !limited.isComplete)
        let (forgotten, _) = try await history(limit: 100, [HistoryPage(events: events(6...9), isLast: true)])
        #expect(forgotten.events == events(6...9) && !forgotten.isComplete)
        let (empty, _) = try await history(limit: 100, [HistoryPage(events: [], isLast: true)])
        #expect(empty.events.isEmpty && !empty.isComplete)
    }

    @Test func `a watch from position 0 begins where the node says`() async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        var seen = client.watchAllBoards(from: 0).makeAsyncIterator()
        let request = try #require(await requests.next())
        #expect(request.request == .watch(board: nil, after: .oldest))
        request.answer(.watching(after: JobEvent.Cursor(after: 4)))
        let batch = EventBatch(after: JobEvent.Cursor(after: 4), events: events(5...5), through: JobEvent.Cursor(after: 5))
        request.answer(.events(batch))
        #expect(try await seen.next()?.position == 5)
        request.hangUp()
        #expect(await requests.next()?.request == .watch(board: nil, after: JobEvent.Cursor(after: 5)))
        await client.shutdown()
    }

    @Test func `the board in memory has histories, too`() async throws {
        let board = InMemoryJobBoard()
        let job = try await board.post(NewJob(name: "a"), board: nil, timeout: nil).job
        _ = try await board.post(NewJob(name: "b"), board: nil, timeout: nil)
        _ = try await board.claim(job.id, worker: "w", lease: nil, board: nil, timeout: nil)
        let history = try await board.history(of: job.id)
        #expect(history.isComplete && history.events.map(\.kind) == [.posted, .claimed])
        let error = await #expect(throws: JobboardError.self) { try await board.history(of: JobID(high: 1, low: 1)) }
        #expect(error?.code == .notFound)
    }
}
