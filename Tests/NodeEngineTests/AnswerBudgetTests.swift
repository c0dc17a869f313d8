import BoardRules
import Testing
import WireFormat

@testable import NodeEngine

/// What an answer costs is asked of the turn's budget before it is made.
@Suite struct AnswerBudgetTests {
    private let jobs = 1024
    private let large = Array("\"\(String(repeating: "x", count: 200_000))\"".utf8)

    /// A node on which one claim got all jobs of the board, and that claim.
    private func stage(_ change: (inout EngineSettings) -> Void = { _ in }) throws -> (node: LoneEngine, claim: SessionCommand) {
        var node = try LoneEngine(change)
        let details = Array("\"\(String(repeating: "x", count: 200))\"".utf8)
        let posted = (1...jobs).map { NewJob(id: JobID(high: 8, low: UInt64($0)), name: "work", details: details) }
        try node.turn([node.write(.post(board: "default", jobs: posted))])
        let claim = node.claim(count: UInt32(jobs), wait: 0)
        guard case .request(_, .write(let call, _)) = claim else { preconditionFailure("no write") }
        try node.turn([claim])
        try #require(node.takeReplies().compactMap(\.claimed).map(\.count) == [jobs])
        return (node, call)
    }

    private func copies(_ count: Int, of call: SessionCommand, to node: inout LoneEngine) -> [EngineInput] {
        (0..<count).map { _ in node.request(1, .write(call, Sending(term: node.engine.ledTerm))) }
    }

    @Test func `copies of a claim of many jobs are answered as far as each turn's budget goes`() throws {
        var (node, call) = try stage { $0.pendingReadBytes = 1 << 20 }
        try node.turn(copies(100, of: call, to: &node), finishing: false)
        let first = node.takeReplies()
        #expect(first.count <= 1 + node.engine.settings.scannedRecordsPerTurn / jobs, "\(first.count) answers in one turn")
        #expect(node.engine.hasDeferredWork)
        try node.turn([])
        let answers = (first + node.takeReplies()).compactMap(\.claimed)
        #expect(answers.count == 100 && answers.allSatisfy { $0.count == jobs })
    }

    @Test func `copies that waited for the claim in flight are answered within the budget too`() throws {
        var node = try LoneEngine { $0.scannedRecordsPerTurn = 20 }
        try node.turn((0..<10).map { _ in node.post() })
        _ = node.takeReplies()
        node.diskIsStalled = true
        let claim = node.claim(count: 10)
        guard case .request(_, .write(let call, _)) = claim else { preconditionFailure("no write") }
        try node.turn([claim] + copies(16, of: call, to: &node))
        #expect(node.takeReplies().isEmpty)
        node.diskIsStalled = false
        // The disk's answer is the input of the second turn.
        try node.turn([], finishing: false)
        let first = node.takeReplies().compactMap(\.claimed)
        #expect((1...5).contains(first.count), "\(first.count) answers in one turn")
        try node.turn([])
        let answers = first + node.takeReplies().compactMap(\.claimed)
        #expect(answers.count == 17 && answers.allSatisfy { $0.map(\.id) == answers[0].map(\.id) })
    }

    @Test func `another request under the number of a large claim is refused`() throws {
        var (node, call) = try stage()
        call.command = .extend(ClaimCredential(board: "default", job: JobID(high: 8, low: 1), who: "w"), leaseMilliseconds: nil)
        try node.turn(copies(1, of: call, to: &node))
        guard case .outcome(.refused(let error))? = node.takeReplies().first?.response else {
            throw JobboardError(.unavailable, "no refusal")
        }
        #expect(error.code == .invalidArgument && error.outcome == .unknown)
    }

    /// The extend is proposed while the claim is in flight, so that only the log's order tells that its number was used.
    @Test func `another request under the number of a claim that is in flight is refused by the log`() throws {
        var (node, _) = try stage()
        try node.turn((0..<10).map { _ in node.post() })
        _ = node.takeReplies()
        node.diskIsStalled = true
        let claim = node.claim(count: 10)
        guard case .request(_, .write(var call, _)) = claim else { preconditionFailure("no write") }
        call.command = .extend(ClaimCredential(board: "default", job: JobID(high: 8, low: 1), who: "w"), leaseMilliseconds: nil)
        try node.turn([claim] + copies(3, of: call, to: &node))
        node.diskIsStalled = false
        try node.turn([])
        let replies = node.takeReplies()
        #expect(replies.compactMap(\.claimed).map(\.count) == [10])
        #expect(replies.count == 4)
    }

    @Test func `waits for a job that has ended already are answered within the budget`() throws {
        var node = try LoneEngine()
        try node.turn([node.post()])
        try node.turn([node.claim()])
        let job = try #require(node.takeReplies().compactMap(\.claimed).first?.first)
        try node.turn([
            node.write(.consume(ClaimCredential(board: "default", job: job.id, who: "w"), result: large, followUps: []))
        ])
        _ = node.takeReplies()
        try node.turn(
            (0..<50).map { _ in node.request(1, .waitForEnd(board: "default", job: job.id, milliseconds: 1000)) },
            finishing: false)
        let first = node.takeReplies().count
        #expect((1...7).contains(first), "\(first) answers of 200 KB in one turn")
        try node.turn([])
        #expect(first + node.takeReplies().count == 50)
    }

    @Test func `waits whose time is up are answered within the budget`() throws {
        var node = try LoneEngine()
        let id = JobID(high: 8, low: 1)
        try node.turn([node.write(.post(board: "default", jobs: [NewJob(id: id, name: "n", details: large)]))])
        try node.turn((0..<50).map { _ in node.request(1, .waitForEnd(board: "default", job: id, milliseconds: 1000)) })
        _ = node.takeReplies()
        try node.tick(1000, finishing: false)
        let first = node.takeReplies().count
        #expect((1...7).contains(first), "\(first) answers of 200 KB in one turn")
        try node.turn([])
        #expect(first + node.takeReplies().count == 50)
    }

    @Test func `what one client does not read gives way when others ask`() throws {
        var node = try LoneEngine { $0.pendingReads = 100 }
        try node.turn([.connectionOpened(2), .connectionOpened(3), .connectionOpened(4)])
        try node.turn([.connectionBlocked(2), .connectionBlocked(3)])
        let list = Request.read(.jobs(JobsQuery(board: "default")), fresh: false)
        try node.turn((0..<60).map { _ in node.request(2, list) } + (0..<40).map { _ in node.request(3, list) })
        #expect(node.engine.reads.count == 100)
        #expect(node.takeReplies().isEmpty)
        try node.turn([node.request(4, list)])
        let replies = node.takeReplies()
        #expect(replies.filter { $0.client.connection == 4 }.map(\.isOverloaded) == [false])
        #expect(replies.filter(\.isOverloaded).map(\.client.connection) == Array(repeating: 2, count: 60))
        #expect(node.engine.reads.count == 40 && node.refused(.pendingReads) == 60)
        try node.turn([.connectionWritable(3)])
        #expect(node.takeReplies().count == 40)
    }

    @Test func `a refusal for want of room names the budget`() throws {
        var node = try LoneEngine {
            $0.limits.jobs = 2
            $0.limits.boards = 2
            $0.presentedSessions = 1
        }
        try node.turn([node.post(board: "a"), node.post(board: "b")])
        _ = node.takeReplies()
        func refusal(_ input: EngineInput) throws -> String {
            try node.turn([input])
            switch node.takeReplies().last?.response {
            case .failed(let error), .outcome(.refused(let error)): return error.message
            default: return "none"
            }
        }
        #expect(try refusal(node.post(board: "a")).hasSuffix("(budget jobs)"))
        let token = SessionToken(high: 3, low: 3)
        let another = Request.session(local: 2, token, ttlMilliseconds: 10_000, resumed: false)
        #expect(try refusal(node.request(1, another)).hasSuffix("(budget presented_sessions)"))
        #expect(node.refused(.jobs) == 1)
    }
}
