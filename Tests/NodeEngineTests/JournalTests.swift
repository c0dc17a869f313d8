import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

/// An engine that has 300 events in memory, and its journal the others.
@Suite struct JournalTests {
    private func archive(_ disk: SimulatedDisk = SimulatedDisk(), maxBytes: UInt64 = 1 << 30) throws -> ArchiveService {
        try ArchiveService(on: disk, cluster: "test", options: ArchiveOptions(maxBytes: maxBytes))
    }

    private func node(_ archive: ArchiveService) throws -> LoneEngine {
        try LoneEngine(archive: archive) { $0.rememberedEvents = 300 }
    }

    private func positions(_ replies: [LoneEngine.Reply], of client: ClientReference) -> [UInt64] {
        replies.filter { $0.client == client }.flatMap { reply -> [UInt64] in
            if case .events(let batch) = reply.response { batch.events.map(\.position) } else { [] }
        }
    }

    private func error(_ replies: [LoneEngine.Reply], of client: ClientReference) -> JobboardError? {
        for reply in replies where reply.client == client { if case .failed(let error) = reply.response { return error } }
        return nil
    }

    private func page(_ replies: [LoneEngine.Reply], of client: ClientReference) -> HistoryPage? {
        for reply in replies where reply.client == client { if case .history(let page) = reply.response { return page } }
        return nil
    }

    private func post(_ count: Int, to node: inout LoneEngine) throws {
        for _ in 0..<count / 50 { try node.turn((0..<50).map { _ in node.post() }) }
        _ = node.takeReplies()
    }

    @Test func `a watch from the beginning reads the journal and goes on from memory without a gap`() throws {
        var node = try node(archive())
        try post(5000, to: &node)
        #expect(node.engine.state.recentEvents.oldest == 4701)
        for start in [JobEvent.Cursor(after: 0), .oldest] {
            let watch = node.request(1, .watch(board: nil, after: start))
            try node.turn([watch])
            #expect(positions(node.takeReplies(), of: watch.client) == Array(1...node.engine.state.machine.lastPosition))
            try node.turn([node.post(), node.request(1, .cancel(watch.client.request))])
            _ = node.takeReplies()
            try node.turn([])
        }
        let other = node.request(1, .watch(board: "other", after: JobEvent.Cursor(after: 0)))
        try node.turn([other, node.post(board: "other")])
        #expect(positions(node.takeReplies(), of: other.client) == [5003])
    }

    @Test(arguments: [DataFormat.three, .newest])
    func `a long shortage of descriptors costs no events, or in format 3 only those of that time`(format: DataFormat) throws {
        let disk = SimulatedDisk()
        var budgets = Budgets()
        budgets[.journalQueueBytes] = 20_000
        let archive = try ArchiveService(on: disk, cluster: "test", options: ArchiveOptions(), budgets: budgets)
        var node = try LoneEngine(archive: archive) {
            $0.rememberedEvents = 300
            $0.newestFormat = format
        }
        try post(1000, to: &node)
        disk.asksUntilScarce = 0
        try post(1000, to: &node)
        disk.asksUntilScarce = nil
        try post(1000, to: &node)
        #expect(
            (archive.failures > 0) == (format == .three) && (archive.oldest == 1) == (format != .three) && archive.next > 2500)
        guard case .events(let events, _) = archive.answer(.back(from: 1, limit: 1)) else {
            Issue.record("the first event is gone")
            return
        }
        #expect(events.map(\.position) == [1])
    }

    @Test func `a few reads run at a time, and the watches take turns`() throws {
        var node = try node(archive())
        try post(5000, to: &node)
        node.journalIsStalled = true
        let watches = (0..<10).map { _ in node.request(1, .watch(board: nil, after: JobEvent.Cursor(after: 0))) }
        try node.turn(watches)
        #expect(node.journalReads.count == node.engine.settings.journalReads)
        #expect(!node.engine.hasDeferredWork)
        // One of those that are read for, and one that waits, end meanwhile.
        try node.turn([watches[0], watches[9]].map { node.request(1, .cancel($0.client.request)) })
        node.journalIsStalled = false
        try node.turn([])
        let replies = node.takeReplies()
        for watch in watches[1..<9] { #expect(positions(replies, of: watch.client) == Array(1...5000)) }
        for watch in [watches[0], watches[9]] { #expect(positions(replies, of: watch.client).isEmpty) }
        #expect(node.engine.parkedCount == 8)
    }

    @Test func `what was read for a client that no longer reads is read again`() throws {
        var node = try node(archive())
        try post(1000, to: &node)
        try node.turn([.connectionOpened(2)])
        node.journalIsStalled = true
        let watch = node.request(2, .watch(board: nil, after: JobEvent.Cursor(after: 0)))
        try node.turn([watch])
        try node.turn([.connectionBlocked(2)])
        node.journalIsStalled = false
        try node.turn([])
        #expect(positions(node.takeReplies(), of: watch.client).isEmpty && !node.engine.hasDeferredWork)
        try node.turn([.connectionWritable(2)])
        #expect(positions(node.takeReplies(), of: watch.client) == Array(1...1000))
    }

    /// A job with an event after every 100 events of others, and its history.
    private func extended(_ node: inout LoneEngine) throws -> JobID {
        try node.turn([node.post("long"), node.claim("long")])
        let job = try #require(node.takeReplies().compactMap(\.claimed).first?.first)
        for _ in 0..<20 {
            try post(100, to: &node)
            try node.turn([
                node.write(
                    .extend(ClaimCredential(board: "default", job: job.id, who: "w", fence: nil), leaseMilliseconds: 600_000))
            ])
        }
        _ = node.takeReplies()
        return job.id
    }

    @Test func `a history follows the job's events through memory and journal`() throws {
        var node = try node(archive())
        let job = try extended(&node)
        let whole = node.request(1, .read(.history(HistoryQuery(board: "default", job: job, limit: 100)), fresh: true))
        try node.turn([whole])
        let history = try #require(page(node.takeReplies(), of: whole.client))
        #expect(history.isLast && history.events.map(\.kind) == [.posted, .claimed] + Array(repeating: .extended, count: 20))
        #expect(history.events.dropFirst().map(\.previous) == history.events.dropLast().map(\.position))

        var found: [JobEvent] = []
        var from: UInt64? = nil
        repeat {
            let query = HistoryQuery(board: "default", job: job, from: from, limit: 5)
            let part = node.request(1, .read(.history(query), fresh: true))
            try node.turn([part])
            let next = try #require(page(node.takeReplies(), of: part.client))
            #expect(next.events.count <= 5 && next.isLast == (next.events.first?.previous == nil))
            found = next.events + found
            from = next.events.first?.previous
        } while from != nil
        #expect(found == history.events)
    }

    @Test func `a history refuses what it can't answer`() throws {
        var node = try node(archive())
        let job = try extended(&node)
        let unknown = JobID(high: 1, low: 1)
        let queries: [(HistoryQuery, JobboardError.Code)] = [
            (HistoryQuery(board: "default", job: unknown, limit: 1), .notFound),
            (HistoryQuery(board: "other", job: job, limit: 1), .notFound),
            (HistoryQuery(board: "default", job: job, limit: 0), .invalidArgument),
            (HistoryQuery(board: "default", job: job, from: 0, limit: 1), .invalidArgument),
            (HistoryQuery(board: "default", job: job, from: .max, limit: 1), .invalidArgument),
            // Events of other jobs: one in the journal and one in memory.
            (HistoryQuery(board: "default", job: job, from: 50, limit: 1), .invalidArgument),
            (HistoryQuery(board: "default", job: job, from: 2000, limit: 1), .invalidArgument),
        ]
        for (query, code) in queries {
            let request = node.request(1, .read(.history(query), fresh: true))
            try node.turn([request])
            #expect(error(node.takeReplies(), of: request.client)?.code == code, "\(query)")
        }
    }

    @Test func `a limited number of histories wait for the journal`() throws {
        var node = try LoneEngine(on: SimulatedDisk(), archive: archive()) {
            $0.rememberedEvents = 300
            $0.journalHistories = 2
        }
        let query = HistoryQuery(board: "default", job: try extended(&node), limit: 100)
        node.journalIsStalled = true
        let histories = (0..<3).map { _ in node.request(1, .read(.history(query), fresh: true)) }
        try node.turn(histories)
        #expect(error(node.takeReplies(), of: histories[2].client)?.code == .overloaded)
        #expect(node.refused(.journalHistories) == 1)
        node.journalIsStalled = false
        try node.turn([])
        let later = node.request(1, .read(.history(query), fresh: true))
        try node.turn([later])
        let replies = node.takeReplies()
        for history in [histories[0], histories[1], later] { #expect(page(replies, of: history.client)?.events.count == 22) }
    }

    @Test func `a damaged journal costs old events and nothing else`() throws {
        let disk = SimulatedDisk()
        let service = try archive(disk)
        var node = try node(service)
        let job = try extended(&node)
        let file = try #require(try disk.list().first)
        disk.flipBit(3, ofByte: 100, in: file)
        let watch = node.request(1, .watch(board: nil, after: JobEvent.Cursor(after: 0)))
        try node.turn([watch])
        #expect(error(node.takeReplies(), of: watch.client)?.code == .compacted)
        #expect(service.failures == 1 && service.takeFailure() != nil && service.takeFailure() == nil)
        try node.turn([.archive(.oldest(service.oldest))])
        let late = node.request(1, .watch(board: nil, after: JobEvent.Cursor(after: 0)))
        let history = node.request(1, .read(.history(HistoryQuery(board: "default", job: job, limit: 100)), fresh: true))
        try node.turn([late, history])
        let replies = node.takeReplies()
        // The first block is lost, with the first four events of the job.
        #expect(error(replies, of: late.client)?.oldest == 257)
        let rest = try #require(page(replies, of: history.client))
        #expect(rest.isLast && rest.events.count == 18 && rest.events.first?.previous == 204)
        let oldest = node.request(1, .watch(board: nil, after: .oldest))
        try node.turn([oldest])
        #expect(positions(node.takeReplies(), of: oldest.client) == Array(257...node.engine.state.machine.lastPosition))
    }

    /// What is asked first is in memory, then in the journal's last file, and at last behind the indexes of other files.
    @Test func `a job that its board has forgotten still has a history`() throws {
        let disk = SimulatedDisk()
        var node = try node(archive(disk, maxBytes: 2 << 20))
        try node.turn([node.post("gone"), node.claim("gone")])
        let job = try #require(node.takeReplies().compactMap(\.claimed).first?.first)
        let credential = ClaimCredential(board: "default", job: job.id, who: "w")
        try node.turn([node.write(.consume(credential, result: nil, followUps: []))])
        try node.turn([node.write(.purge(board: "default", job: job.id))])
        for posts in [0, 500, 20_000] {
            try post(posts, to: &node)
            let request = node.request(
                1, .read(.history(HistoryQuery(board: "default", job: job.id, limit: 100)), fresh: true))
            try node.turn([request])
            let history = try #require(page(node.takeReplies(), of: request.client))
            #expect(history.isLast && history.events.map(\.kind) == [.posted, .claimed, .consumed, .purged])
        }
        let indexes = try disk.list().filter { $0.hasPrefix("index-") }
        #expect(indexes.count > 3)

        // Without its indexes, a journal makes them again, some files at a time.
        for name in indexes { try disk.remove(name) }
        let again = try archive(disk, maxBytes: 2 << 20)
        var before = UInt64.max
        var rounds = 0
        var answer: ArchiveAnswer { again.answer(.last(of: job.id, board: "default", SearchRange(1..<before, skipsHoles: true))) }
        while before > 1, case .unfinished(let position) = answer {
            before = position
            rounds = rounds + 1
        }
        #expect(rounds > 0)
        guard case .events(let events, _) = answer else {
            Issue.record("the last event is not found")
            return
        }
        #expect(events.map(\.kind) == [.purged])
        #expect(try disk.list().count { $0.hasPrefix("index-") } == indexes.count)
    }

    @Test func `a node that starts again continues its journal, and rebuilds a lost one from its log`() throws {
        let disk = SimulatedDisk()
        let journalDisk = SimulatedDisk()
        do {
            var node = try LoneEngine(on: disk, archive: archive(journalDisk)) { $0.rememberedEvents = 300 }
            try post(2000, to: &node)
        }
        for losesJournal in [false, true] {
            disk.kill()
            journalDisk.kill()
            if losesJournal { journalDisk.empty() }
            let service = try archive(journalDisk)
            var node = try LoneEngine(on: disk, archive: service, { $0.rememberedEvents = 300 }, leads: false)
            #expect(service.failures == 0 && service.oldest == 1)
            try node.lead()
            try node.turn([.connectionOpened(1), .archive(.oldest(service.oldest))])
            let watch = node.request(1, .watch(board: nil, after: JobEvent.Cursor(after: 0)))
            try node.turn([watch])
            #expect(positions(node.takeReplies(), of: watch.client) == Array(1...2000))
        }
    }
}
