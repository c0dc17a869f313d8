import BoardRules
import Consensus
import DiskSimulation
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct WatchTests {
    private func events(_ replies: [LoneEngine.Reply], _ client: ClientReference) -> [JobEvent] {
        replies.filter { $0.client == client }.flatMap { reply -> [JobEvent] in
            if case .events(let batch) = reply.response { batch.events } else { [] }
        }
    }

    @Test func `a watch from the past gets it in slices, one a turn, and then what is new`() throws {
        var node = try LoneEngine()
        for _ in 0..<50 { try node.turn((0..<100).map { _ in node.post() }) }
        _ = node.takeReplies()
        let watch = node.request(1, .watch(board: nil, after: JobEvent.Cursor(after: 0)))
        try node.turn([watch], finishing: false)
        let first = events(node.takeReplies(), watch.client).count
        #expect(first > 0 && first <= 2000)
        #expect(node.engine.hasDeferredWork)
        try node.turn([])
        let rest = events(node.takeReplies(), watch.client)
        #expect(first + rest.count == 5000)
        #expect(rest.map(\.position) == Array(UInt64(first + 1)...5000))
        try node.turn([node.post()])
        #expect(events(node.takeReplies(), watch.client).map(\.position) == [5001])
    }

    @Test func `a watch gets the events of an installed snapshot`() throws {
        var node = try LoneEngine()
        var ahead = try LoneEngine()
        let watch = node.request(1, .watch(board: nil, after: nil))
        try node.turn([watch])
        for _ in 0..<3 { try ahead.turn([ahead.post()]) }
        let last = try #require(ahead.engine.replica.log.summaries.first { $0.index == ahead.engine.state.index })
        let service = SnapshotService(on: SimulatedDisk(), settings: ahead.engine.settings)
        guard case .snapshotTaken(let snapshot?, _) = try service.write(ahead.engine.state, upTo: last) else {
            throw JobboardError(.internal, "no snapshot was taken")
        }
        var engine = node.engine
        engine.snapshots.fetchedState = ahead.engine.state
        engine.install(snapshot)
        engine.advanceWatches()
        var seen: [JobEvent] = []
        for case .reply(_, .events(let batch)) in engine.effects { seen += batch.events }
        #expect(seen.map(\.position) == [1, 2, 3])
    }

    @Test func `a client that does not read falls behind and goes on from there`() throws {
        var node = try LoneEngine()
        try node.turn([.connectionOpened(2)])
        let watch = node.request(2, .watch(board: "default", after: nil))
        try node.turn([watch])
        try node.turn([.connectionBlocked(2)])
        for _ in 0..<10 { try node.turn([node.post(), node.post(board: "other")]) }
        #expect(events(node.takeReplies(), watch.client).isEmpty)
        #expect(!node.engine.hasDeferredWork)
        try node.turn([.connectionWritable(2)])
        #expect(events(node.takeReplies(), watch.client).map(\.position) == stride(from: 1, to: 20, by: 2).map { UInt64($0) })
        try node.turn([node.post()])
        #expect(events(node.takeReplies(), watch.client).map(\.position) == [21])
    }

    @Test func `a client that does not read until its events are forgotten is told so`() throws {
        var node = try LoneEngine { $0.rememberedEvents = 8 }
        try node.turn([.connectionOpened(2)])
        let watch = node.request(2, .watch(board: nil, after: nil))
        try node.turn([watch, .connectionBlocked(2)])
        for _ in 0..<20 { try node.turn([node.post()]) }
        _ = node.takeReplies()
        try node.turn([.connectionWritable(2)])
        guard case .failed(let error)? = node.takeReplies().first?.response else {
            throw JobboardError(.unavailable, "no answer")
        }
        #expect(error.code == .compacted)
        #expect(node.engine.parkedCount == 0)
    }

    @Test func `watches of other boards are not told, and past the turn's bytes a watch waits for the next turn`() throws {
        var node = try LoneEngine { $0.answerBytesPerTurn = 300 }
        let watches = (0..<10).map { node.request(1, .watch(board: $0 < 5 ? "default" : "other", after: nil)) }
        for watch in watches { try node.turn([watch]) }
        _ = node.takeReplies()
        try node.turn([node.post()])
        let replies = node.takeReplies()
        for watch in watches[..<5] { #expect(events(replies, watch.client).map(\.position) == [1]) }
        for watch in watches[5...] { #expect(events(replies, watch.client).isEmpty) }
    }

    @Test func `a watch with a filter gets the events that meet it, old and new`() throws {
        var node = try LoneEngine()
        try node.turn([node.post("resize"), node.post("mail"), node.post("rename")])
        let filter = try JobFilter("name^=re")
        let watch = node.request(1, .watch(board: nil, after: JobEvent.Cursor(after: 0), filter: filter))
        try node.turn([watch])
        #expect(events(node.takeReplies(), watch.client).map(\.name) == ["resize", "rename"])
        try node.turn([node.post("mail"), node.post("report")])
        #expect(events(node.takeReplies(), watch.client).map(\.position) == [5])
        try node.turn([node.request(1, .cancel(watch.client.request))])
        #expect(node.engine.parkedCount == 0 && node.engine.parkedBytes == 0)
    }

    /// Each batch begins where the one before it ended, also when nothing was sent in between.
    @Test func `a filter that takes nothing still tells how far events were examined`() throws {
        var node = try LoneEngine()
        for _ in 0..<50 { try node.turn((0..<100).map { _ in node.post() }) }
        _ = node.takeReplies()
        let watch = node.request(1, .watch(board: nil, after: JobEvent.Cursor(after: 0), filter: try JobFilter("name=other")))
        try node.turn([watch])
        try node.turn([node.post("other")])
        let batches = node.takeReplies().filter { $0.client == watch.client }.compactMap { reply -> EventBatch? in
            if case .events(let batch) = reply.response { batch } else { nil }
        }
        #expect(batches.count > 1 && batches.dropLast().allSatisfy(\.events.isEmpty))
        #expect(batches.last?.events.map(\.position) == [5001])
        var cursor = JobEvent.Cursor(after: 0)
        for batch in batches {
            #expect(batch.after == cursor)
            cursor = batch.through
        }
    }

    @Test func `watches with long filters are served over several turns`() throws {
        var node = try LoneEngine { $0.scannedRecordsPerTurn = 100 }
        let filter = JobFilter((0..<8).map { JobFilter.Term.failure(containing: String(repeating: "\($0)", count: 250)) })
        for _ in 0..<50 { try node.turn([node.request(1, .watch(board: nil, after: nil, filter: filter))]) }
        try node.turn([node.post()], finishing: false)
        #expect(node.engine.hasDeferredWork)
        try node.turn([])
        #expect(node.engine.parkedCount == 50)
    }

    @Test func `a filter that no event can meet is refused`() throws {
        var node = try LoneEngine()
        try node.turn([node.request(1, .watch(board: nil, after: nil, filter: try JobFilter("key=k")))])
        guard case .failed(let error)? = node.takeReplies().first?.response else {
            throw JobboardError(.unavailable, "no answer")
        }
        #expect(error.code == .invalidArgument)
    }
}
