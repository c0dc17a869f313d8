import BoardState
import Consensus
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct WorkflowMemoryTests {
    private static let limit = 4 << 20
    private static let large = [34] + [UInt8](repeating: 120, count: limit / 100) + [34]

    private var node: LoneEngine
    private var machine: BoardMachine { node.engine.state.machine }

    init() throws {
        node = try LoneEngine {
            $0.limits = .withoutFiles
            $0.replica.memoryBytes = UInt64(Self.limit)
            $0.limits.completedBytes = Self.limit / 50
        }
        try node.tick()
    }

    private static func next(on board: String = "b") -> Command {
        var want = ClaimNext(board: board, who: "w")
        want.stepSupport = .races
        return .claimNext(want)
    }

    private static func claim(_ job: Job) -> ClaimCredential { ClaimCredential(board: job.board, job: job.id, who: "w") }

    private static func signal(_ job: Job, _ value: [UInt8] = []) -> Command {
        .workflow(.signal(board: job.board, to: .job(job.id), name: "go", value: value))
    }

    /// Each root that can be claimed stores a hundredth of the memory, and waits for a signal.
    private mutating func beginRoots() throws -> [Job] {
        _ = try node.ask(.post(board: "b", jobs: (1...200).map { StoringNode.job($0) }))
        var begun: [Job] = []
        while let job = try node.ask(Self.next()).claimedJobs.first {
            let steps = [NewStep("a", .value(Self.large)), NewStep("go", .signal("go"))]
            let answer = try node.ask(.workflow(.record(StepRequest(Self.claim(job), steps: steps, wait: StepWait(["go"])))))
            try #require(answer.refusal == nil)
            begun.append(job)
        }
        return begun
    }

    @Test mutating func `new roots wait while those that have begun fill the memory, and start when there is room`() throws {
        let begun = try beginRoots()
        #expect((85...95).contains(begun.count))
        let read = node.request(1, .read(.explain(board: "b", StoringNode.id(200)), fresh: true))
        try node.turn([read])
        guard case .explanation(let explanation)? = node.takeReplies().last?.response else {
            throw JobboardError(.notFound, "no explanation")
        }
        #expect(explanation.reasons.map(\.kind).contains(.memory))

        #expect(try node.ask(Self.signal(begun[0])).refusal == nil)
        #expect(try node.ask(Self.next()).claimedJobs.map(\.id) == [begun[0].id])
        let parked = node.write(Self.next(), wait: 60_000)
        try node.turn([parked])
        try node.tick()
        #expect(node.engine.leader.claims.parked.count == 1)
        try node.turn([node.write(.consume(Self.claim(begun[0]), result: nil, followUps: []))])
        try node.tick()
        #expect(try node.outcome(of: parked).claimedJobs.map(\.steps) == [[]])
    }

    @Test(arguments: [1, 50]) mutating func `a child overtakes older jobs only while memory may get short`(roots: Int) throws {
        _ = try node.ask(.post(board: "b", jobs: (1...100).map { StoringNode.job($0) }))
        var want = ClaimNext(board: "b", who: "w", count: UInt32(roots))
        want.stepSupport = .races
        let begun = try node.ask(.claimNext(want)).claimedJobs
        for job in begun {
            let child = job.id == begun[0].id ? [NewStep("c", .child(StoringNode.job(500)))] : []
            let steps = [NewStep("a", .value(Self.large))] + child
            try #require(try node.ask(.workflow(.record(StepRequest(Self.claim(job), steps: steps)))).refusal == nil)
        }
        #expect(try node.ask(Self.next()).claimedJobs.map(\.id) == [StoringNode.id(roots == 1 ? 2 : 500)])
    }

    @Test(arguments: ["b", "other"]) mutating func `children that queue hold back only their callers' board`(board: String) throws
    {
        _ = try node.ask(.post(board: "b", jobs: (1...55).map { StoringNode.job($0) }))
        while let job = try node.ask(Self.next()).claimedJobs.first {
            let steps = [NewStep("a", .value(Self.large)), NewStep("go", .signal("go"))]
            _ = try node.ask(.workflow(.record(StepRequest(Self.claim(job), steps: steps, wait: StepWait(["go"])))))
        }
        _ = try node.ask(.post(board: board, jobs: [StoringNode.job(100)]))
        let caller = try #require(try node.ask(Self.next(on: board)).claimedJobs.first)
        let calls = (200..<220).map { NewStep("c\($0)", .child(StoringNode.job($0))) }
        _ = try node.ask(.workflow(.record(StepRequest(Self.claim(caller), steps: calls, childBoard: "gpu"))))
        #expect(try node.ask(Self.next(on: "gpu")).claimedJobs.count == 1)
        _ = try node.ask(.post(board: "b", jobs: [StoringNode.job(300)]))
        #expect(try node.ask(Self.next()).claimedJobs.count == (board == "b" ? 0 : 1))
    }

    @Test mutating func `workflows that only wait don't hold back plain jobs`() throws {
        _ = try node.ask(.post(board: "b", jobs: (1...20).map { StoringNode.job($0) }))
        for number in 1...13 {
            let job = try #require(try node.ask(Self.next()).claimedJobs.first)
            let plain = (0..<9).map { NewJob(id: StoringNode.id(100 * number + $0), name: "plain", details: Self.large) }
            let steps = [NewStep("a", .value(Self.large)), NewStep("go", .signal("go"))]
            let wait = Command.workflow(.record(StepRequest(Self.claim(job), steps: steps, wait: StepWait(["go"]))))
            #expect(try node.ask(number <= 3 ? wait : .consume(Self.claim(job), result: nil, followUps: plain)).refusal == nil)
        }
        #expect(machine.accountedBytes > Self.limit / 100 * 93)
        #expect(try node.ask(Self.next()).claimedJobs.count == 1)
    }

    @Test mutating func `other boards go on meanwhile`() throws {
        _ = try beginRoots()
        #expect(try node.ask(.post(board: "other", jobs: [StoringNode.job(500)])).refusal == nil)
        let job = try #require(try node.ask(Self.next(on: "other")).claimedJobs.first)
        #expect(try node.ask(.consume(Self.claim(job), result: Self.large, followUps: [])).refusal == nil)
    }

    @Test mutating func `unread signals leave the reserve alone, but a signal that a job waits for gets in`() throws {
        let begun = try beginRoots()
        #expect(try node.ask(Self.signal(begun[0], Self.large)).refusal == nil)
        #expect(try node.ask(Self.signal(begun[0], Self.large)).refusal?.code == .readOnly)
    }
}
