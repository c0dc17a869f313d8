import BoardState
import Consensus
import DiskSimulation
import Primitives
import Testing
import WireFormat

@testable import NodeEngine

/// Followers and askers at a node, and output on a node that is short of room.
struct ConversationTests {
    private static let board = "default"

    private static func claimedJob(on node: inout LoneEngine) throws -> ClaimCredential {
        try node.turn([node.post()])
        try node.turn([node.claim()])
        let job = try #require(node.takeReplies().compactMap(\.claimed).first?.first)
        return ClaimCredential(board: board, job: job.id, who: "w", fence: job.fence)
    }

    private static func emit(_ count: Int, on topic: String, first: UInt64, _ claim: ClaimCredential) -> Command {
        .workflow(.emit(EmitRequest(claim, first: first, values: Array(repeating: .init(topic, json: [49]), count: count))))
    }

    private static func follow(_ claim: ClaimCredential, topic: String? = nil, after: UInt64 = 0) -> Request {
        .follow(OutputQuery(board: board, job: claim.job, topic: topic, after: after), milliseconds: 5000)
    }

    private static func pages(_ node: inout LoneEngine) -> [OutputPage] {
        node.takeReplies().compactMap { if case .output(let page) = $0.response { page } else { nil } }
    }

    @Test func `a value wakes only the followers of its topic, and the end wakes all`() throws {
        var node = try LoneEngine()
        let claim = try Self.claimedJob(on: &node)
        try node.turn([nil, "a", "b"].map { node.request(1, Self.follow(claim, topic: $0)) })
        try node.turn([node.write(Self.emit(2, on: "a", first: 0, claim))])
        #expect(Self.pages(&node).map(\.entries.count) == [2, 2] && node.engine.parked.waits.count == 1)
        try node.turn([node.write(.consume(claim, result: nil, followUps: []))])
        #expect(Self.pages(&node).map { $0.entries.map(\.kind) } == [[.end]] && node.engine.parked.waits.isEmpty)
    }

    @Test func `a follower of a quiet topic moves past much other output`() throws {
        var node = try LoneEngine()
        let claim = try Self.claimedJob(on: &node)
        try node.turn([node.request(1, Self.follow(claim, topic: "quiet"))])
        try node.turn([node.write(Self.emit(300, on: "loud", first: 0, claim))])
        let page = try #require(Self.pages(&node).first)
        #expect(page.entries.isEmpty && page.cursor == 300)
    }

    @Test func `an asker is told at once when its job is trashed`() throws {
        var node = try LoneEngine()
        let claim = try Self.claimedJob(on: &node)
        let ask = SignalRequest(board: Self.board, to: .existing(.job(claim.job)), name: "s", value: [], request: "r")
        try node.turn([node.write(.workflow(.send(ask)))])
        let wait = node.request(1, .waitForAnswer(board: Self.board, request: "r", milliseconds: 5000))
        try node.turn([wait])
        #expect(node.engine.parked.waits.count == 1)
        try node.turn([node.write(.cancel(board: Self.board, job: claim.job))])
        #expect(
            node.takeReplies().last { $0.client == wait.client }?.response == .request(RequestStatus(.trashed, job: claim.job)))
    }

    @Test func `on a full disk values are dropped, readers are told once, and the job ends`() throws {
        var node = try LoneEngine()
        let claim = try Self.claimedJob(on: &node)
        try node.turn([node.write(Self.emit(1, on: "a", first: 0, claim))])
        try node.turn([.headroom(.reserve)])
        try node.turn([node.write(Self.emit(5, on: "a", first: 1, claim))])
        let logged = node.engine.state.index
        try node.turn([node.write(Self.emit(5, on: "a", first: 6, claim))])
        #expect(node.engine.state.index == logged && node.takeReplies().suffix(2).allSatisfy { $0.response == .outcome(.done) })
        try node.turn([node.write(.consume(claim, result: nil, followUps: []))])
        try node.turn([node.request(1, Self.follow(claim))])
        #expect(Self.pages(&node).first?.entries.map(\.kind) == [.value, .dropped, .end])
    }

    @Test func `values don't count against the memory limit`() throws {
        var node = try LoneEngine()
        let claim = try Self.claimedJob(on: &node)
        try node.turn([node.write(Self.emit(1, on: "a", first: 0, claim))])
        let before = node.engine.countedBytes
        try node.turn([node.write(Self.emit(4000, on: "a", first: 1, claim))])
        #expect(node.engine.countedBytes - before < 200 && node.engine.state.machine.outputBytes == 4001 * 34)
    }

    @Test(arguments: [(64, 16), (1024, nil)] as [(UInt64, Int?)])
    func `the leader fits output to the memory limit, whatever a worker asks for`(limit: UInt64, budget: Int?) throws {
        var node = try LoneEngine { $0.replica.memoryBytes = limit << 20 }
        var want = EmitRequest(try Self.claimedJob(on: &node), first: 0, values: [])
        want.memoryLimit = 1
        var command = Command.workflow(.emit(want))
        node.engine.fitConversationToRoom(&command)
        want.memoryLimit = budget.map { UInt64($0 * 4) << 20 }
        #expect(command == .workflow(.emit(want)))
    }

    @Test func `unread signals can be returned at the memory limit`() {
        var want = StepRequest(ClaimCredential(board: Self.board, job: JobID(high: 1, low: 1), who: "w"), steps: [])
        want.unread = ["a"]
        var memory = MemoryHeadroom()
        memory.refresh(used: 2000, limit: 1000)
        let facts = Command.workflow(.record(want)).facts
        #expect(memory.refusal(of: facts, growth: UInt64(facts.growth)) == nil)
    }

    @Test func `a job beyond its rate may go on as time passes, though nothing is logged`() throws {
        var node = try LoneEngine { settings in
            settings.limits.jobOutputBytes = 2000
            settings.limits.outputBytesPerSecond = 2000
        }
        let claim = try Self.claimedJob(on: &node)
        try node.turn([node.write(Self.emit(80, on: "a", first: 0, claim))])
        for (pause, isAccepted) in [(10 as UInt64, false), (1500, true)] {
            try node.tick(pause)
            try node.turn([node.write(Self.emit(1, on: "a", first: 80, claim))])
            #expect((node.takeReplies().last?.response == .outcome(.done)) == isAccepted)
        }
    }

    @Test func `nothing of it reaches a log that 0.6.0 may have to read`() throws {
        let node = try LoneEngine(on: SimulatedDisk(), { $0.newestFormat = .six })
        let claim = ClaimCredential(board: Self.board, job: JobID(high: 1, low: 1), who: "w")
        var unread = StepRequest(claim, steps: [])
        unread.unread = ["a"]
        let post = SignalRequest(board: Self.board, to: .post(NewJob(name: "n")), name: "s", value: [])
        for var command in [Self.emit(1, on: "a", first: 0, claim), .workflow(.send(post)), .workflow(.record(unread))] {
            #expect(node.engine.fitToFormat(&command)?.code == .unsupported)
        }
        var exchange = Command.exchange([.workflow(.record(unread))])
        #expect(node.engine.fitToFormat(&exchange) == nil && exchange.operations != [.workflow(.record(unread))])
    }
}
