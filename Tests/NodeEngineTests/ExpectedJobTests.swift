import BoardState
import Testing
import WireFormat

@testable import NodeEngine

/// Parked claims that are logged behind the command that brings their job.
@Suite struct ExpectedJobTests {
    private static let board = "default"

    private static func next(_ name: String? = nil) -> Command {
        var command = Command.claimNext(ClaimNext(board: board, who: "w", name: name))
        command.stepSupport = .attempts
        return command
    }

    private static func job(_ number: UInt64, _ name: String) -> NewJob {
        NewJob(id: JobID(high: 9, low: number), name: name, details: [])
    }

    private static func held(_ number: UInt64) -> ClaimCredential {
        ClaimCredential(board: board, job: JobID(high: 9, low: number), who: "w")
    }

    /// Parks a claim, and expects that it gets the job in the command's own entry.
    private static func expect(_ command: Command, brings number: UInt64, _ node: inout LoneEngine) throws {
        let parked = node.write(next(), wait: 60_000)
        try node.turn([parked])
        let index = node.engine.state.index
        try node.turn([node.write(command)])
        #expect(try node.outcome(of: parked).claimedJobs.map(\.id.low) == [number])
        #expect(node.engine.state.index == index + 1)
    }

    @Test func `posts, signals, children, their ends and follow-ups each take one entry to reach a worker`() throws {
        var node = try LoneEngine()
        try Self.expect(.exchange([.post(board: Self.board, jobs: [Self.job(1, "flow")])]), brings: 1, &node)
        let wait = StepRequest(Self.held(1), steps: [NewStep("go", .signal("go"))], wait: StepWait(["go"]))
        try node.turn([node.write(.workflow(.record(wait)))])
        try Self.expect(
            .workflow(.signal(board: Self.board, to: .job(Self.held(1).job), name: "go", value: [])), brings: 1, &node)
        let call = StepRequest(Self.held(1), steps: [NewStep("c", .child(Self.job(2, "child")))], wait: StepWait(["c"]))
        try Self.expect(.workflow(.record(call)), brings: 2, &node)
        try Self.expect(.consume(Self.held(2), result: nil, followUps: []), brings: 1, &node)
        try Self.expect(.consume(Self.held(1), result: nil, followUps: [Self.job(3, "after")]), brings: 3, &node)
    }

    @Test func `a block wakes only as many claims as its jobs need`() throws {
        var node = try LoneEngine()
        let claims = [node.claim(count: 2), node.claim(count: 2), node.claim(count: 2)]
        try node.turn(claims)
        let index = node.engine.state.index
        try node.turn([node.post(), node.post(), node.post()])
        #expect(node.takeReplies().compactMap(\.claimed?.count) == [2, 1])
        #expect(node.engine.state.index == index + 1 && node.engine.leader.claims.parked.contains(claims[2].client))
    }

    @Test func `a claim whose job does not come goes on waiting`() throws {
        var node = try LoneEngine()
        let post = Command.post(board: Self.board, jobs: [Self.job(1, "work")])
        _ = try node.exchange([post, Self.next()])
        let parked = node.claim("work")
        try node.turn([parked, node.claim("work")])
        try node.turn([node.write(.exchange([post, .post(board: Self.board, jobs: [Self.job(2, "other")])]))])
        #expect(node.engine.leader.claims.parked.contains(parked.client))
        #expect(!node.takeReplies().contains { $0.client == parked.client })
        try node.turn([node.post()])
        #expect(try node.outcome(of: parked).claimedJobs.count == 1, "it has kept its place")
    }

    /// A full block leaves the claim to the next one, and the new board's index of names takes several turns.
    @Test func `a claim by name gets a job of the post that creates its board`() throws {
        var node = try LoneEngine {
            $0.batchCommands = 1
            $0.limits.namesAtOnce = 1
        }
        let parked = node.claim("work")
        try node.turn([parked])
        try node.turn([node.write(.post(board: Self.board, jobs: (1...4).map { Self.job($0, "work") }))])
        #expect(try node.outcome(of: parked).claimedJobs.count == 1)
    }

    @Test func `no claim is added while one in flight keeps a ready job from its worker`() throws {
        var node = try LoneEngine()
        try node.turn([node.post("slow"), node.post("fast")])
        // The first claim by name builds the board's index.
        try node.turn([node.claim("other", wait: 0)])
        node.diskIsStalled = true
        let waiting = [node.claim("slow"), node.claim("next")]
        try node.turn([node.claim("fast", count: 100)] + waiting + [node.post("next")])
        #expect(node.engine.leader.claims.parked.count == 2)
        node.diskIsStalled = false
        try node.turn([])
        #expect(try waiting.map { try node.outcome(of: $0).claimedJobs.map(\.name) } == [["slow"], ["next"]])
    }
}
