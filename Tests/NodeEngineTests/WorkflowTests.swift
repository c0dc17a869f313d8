import BoardState
import Consensus
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct WorkflowTests {
    private static let board = "default"
    private static let id = StoringNode.id(100)
    private static let claim = ClaimCredential(board: board, job: id, who: "w")
    private static let post = Command.post(board: board, jobs: [StoringNode.job(100)])
    private static let signal = Command.workflow(.signal(board: board, to: .job(id), name: "go", value: Array("1".utf8)))

    private static func next(seesSteps: Bool = true) -> Command {
        var command = Command.claimNext(ClaimNext(board: board, who: "w"))
        command.stepSupport = seesSteps ? .steps : .checkpoint
        return command
    }

    private static func record(_ steps: [NewStep], childBoard: String? = nil, wait: StepWait? = nil) -> Command {
        .workflow(.record(StepRequest(claim, steps: steps, childBoard: childBoard, wait: wait)))
    }

    /// Its job is suspended until the signal comes.
    private static func waitingNode() throws -> LoneEngine {
        var node = try LoneEngine()
        let outcomes = try node.exchange([post, next(), record([NewStep("go", .signal("go"))], wait: StepWait(["go"]))])
        try #require(outcomes.allSatisfy { $0.refusal == nil })
        return node
    }

    // MARK: Old workers

    @Test(arguments: [false, true]) func `a woken job goes to the parked claim that sees its steps`(isOldFirst: Bool) throws {
        var node = try Self.waitingNode()
        let parked = [!isOldFirst, isOldFirst].map { node.write(Self.next(seesSteps: $0), wait: 60_000) }
        let (old, new) = isOldFirst ? (parked[0], parked[1]) : (parked[1], parked[0])
        try node.turn(parked)
        #expect(node.engine.leader.claims.parked.count == 2)
        _ = try node.ask(Self.signal)
        #expect(try node.outcome(of: new).claimedJobs.flatMap(\.steps).map(\.value) == [Array("1".utf8)])
        #expect(!node.replies.contains { $0.client == old.client })
        try node.turn([node.write(.post(board: Self.board, jobs: [StoringNode.job(1)]))])
        #expect(try node.outcome(of: old).claimedJobs.map(\.id) == [StoringNode.id(1)])
    }

    @Test func `a job that is set aside keeps old claims parked without entries, until a newer worker takes it`() throws {
        var node = try Self.waitingNode()
        let old = (0..<3).map { _ in node.write(Self.next(seesSteps: false), wait: 60_000) }
        try node.turn(old)
        _ = try node.ask(Self.signal)
        #expect(node.engine.state.machine.claimableCount(board: Self.board) == 0)
        let index = node.engine.state.index
        for _ in 0..<5 { try node.tick() }
        #expect(try node.ask(Self.next(seesSteps: false)) == .claimed([]))
        #expect(node.engine.state.index == index && node.engine.leader.claims.parked.count == 3)
        #expect(try node.ask(.claim(board: Self.board, job: Self.id, who: "w", leaseMilliseconds: nil)).refusal != nil)

        let new = node.write(Self.next(), wait: 60_000)
        try node.turn([new])
        #expect(try node.outcome(of: new).claimedJobs.map(\.id) == [Self.id])
        #expect(node.engine.leader.claims.parked.count == 3)
    }

    // MARK: The archive

    /// All pages of two steps.
    private static func steps(_ node: inout StoringNode) throws -> [JobStep] {
        var steps: [JobStep] = []
        var cursor: String? = ""
        while let from = cursor {
            let response = try node.ask(.read(.flow(board: board, .steps(id, from: from, limit: 2)), fresh: true))
            guard case .flow(.related(let page)) = response else { throw JobboardError(.notFound, "\(response)") }
            steps += page.jobs.flatMap(\.steps)
            cursor = page.cursor
        }
        return steps
    }

    @Test func `a complete job's steps are read from the archive, in memory or not, until it is purged`() throws {
        var node = try StoringNode()
        let values = (0..<5).map { Array("\($0)".utf8) }
        let record = Self.record(values.indices.map { NewStep("step \($0)", .value(values[$0])) })
        for command in [Self.post, Self.next(), record] { try node.write(command) }
        let steps = try Self.steps(&node)
        #expect(steps.map(\.value) == values)
        try node.write(.consume(Self.claim, result: nil, followUps: []))
        #expect(try Self.steps(&node) == steps)
        try node.finish(0..<10)
        #expect(node.node.engine.state.machine.job(Self.id, on: Self.board) == nil)
        #expect(try Self.steps(&node) == steps)
        let plain = try node.read(100)
        guard case .job(let job) = plain else { throw JobboardError(.notFound, "\(plain)") }
        #expect(job.steps.isEmpty)
        try node.write(.purge(board: Self.board, job: Self.id))
        #expect(throws: JobboardError.self) { try Self.steps(&node) }
    }

    @Test func `a large result of a child is referenced, and read when many jobs have finished after it`() throws {
        var node = try StoringNode(maxBytes: 1 << 26)
        let call = Self.record([NewStep("child", .child(StoringNode.job(101)))], wait: StepWait(["child"]))
        let result = StoringNode.result(101, padding: 20_000)
        let consume = Command.consume(
            ClaimCredential(board: Self.board, job: StoringNode.id(101), who: "w"), result: result, followUps: [])
        for command in [Self.post, Self.next(), call, Self.next(), consume] { try node.write(command) }
        #expect(try node.write(Self.next()).claimedJobs.flatMap(\.steps).map(\.isReferenced) == [true])
        try node.finish(0..<10)
        let isExact = try Self.steps(&node).map(\.value) == [result]
        #expect(isExact)
    }

    // MARK: Access

    @Test func `children on another board need post and read there, and those on the own board only work`() {
        let child = [NewStep("child", .child(StoringNode.job(1)))]
        func isAllowed(_ roles: AccessRoles, on boards: [String]? = nil, calling board: String) -> Bool {
            let grant = Grant(principal: "p", roles: roles, boards: boards)
            let command = Self.record(child, childBoard: board)
            var operations = [command]
            #expect(grant.screen(&operations) == grant.refusal(of: command.accessRule))
            return operations == [command]
        }
        #expect(isAllowed(.work, on: [Self.board], calling: Self.board))
        for roles in [.work, [.work, .post], [.work, .read], [.post, .read]] as [AccessRoles] {
            #expect(!isAllowed(roles, calling: "other"), "\(roles.names)")
        }
        for roles in [[.work, .post, .read], .admin] as [AccessRoles] {
            #expect(isAllowed(roles, on: [Self.board, "other"], calling: "other"))
            #expect(!isAllowed(roles, on: [Self.board], calling: "other") && !isAllowed(roles, on: ["other"], calling: "other"))
        }
    }

    @Test func `a signal needs its role on the job's board`() {
        for role in [AccessRoles.read, .post, .work, .cancel, .schedule, .signal, .admin] {
            let refusal = Grant(principal: "p", roles: role, boards: [Self.board]).refusal(of: Self.signal.accessRule)
            #expect((refusal == nil) == [.signal, .admin].contains(role), "\(role.names)")
            #expect(Grant(principal: "p", roles: role, boards: ["other"]).refusal(of: Self.signal.accessRule)?.code == .forbidden)
        }
    }

    @Test(arguments: [false, true]) func `the role signal learns nothing of the job's claim`(isInExchange: Bool) throws {
        var node = try LoneEngine()
        let extend = Command.extend(Self.claim, leaseMilliseconds: nil, progress: Array("7".utf8))
        _ = try node.exchange([Self.post, Self.next(), extend])
        let outcome = try node.ask(isInExchange ? .exchange([Self.signal]) : Self.signal)
        let seen = Grant(principal: "p", roles: .signal).redacted(
            .outcome(outcome), operations: [Self.signal])
        var answer = seen.commandOutcome
        if case .exchanged(let outcomes)? = answer { answer = outcomes.first }
        guard case .changed(let job)? = answer else { throw JobboardError(.internal, "\(seen)") }
        #expect(job.id == Self.id && job.owner == nil && job.fence == nil && job.progress == nil && job.details.isEmpty)
    }
}
