import BoardState
import Testing
import WireFormat

@testable import NodeEngine

/// Requests with one idempotency key that come in different sessions.
@Suite struct IdempotencyTests {
    private static let post = Command.post(board: "default", jobs: [NewJob(name: "work")])
    private static let next = Command.claimNext(ClaimNext(board: "default", who: "w"))

    /// Opens a session for another client.
    private func openOther(_ node: inout LoneEngine) throws {
        let present = Request.session(local: 2, SessionToken(high: 2, low: 2), ttlMilliseconds: 60_000, resumed: false)
        try node.turn([.connectionOpened(2), node.request(2, present)])
        _ = node.takeReplies()
    }

    private func other(_ node: inout LoneEngine, _ command: Command, key: String = "k", wait: UInt32 = 0) -> EngineInput {
        node.write(command, key: IdempotencyKey(key, for: command), wait: wait, on: 2, session: 2)
    }

    private func own(_ node: inout LoneEngine, _ command: Command, key: String = "k", wait: UInt32 = 0) -> EngineInput {
        node.write(command, key: IdempotencyKey(key, for: command), wait: wait)
    }

    private func answer(to input: EngineInput, _ replies: [LoneEngine.Reply]) -> Response? {
        replies.first { $0.client == input.client }?.response
    }

    @Test func `a request that another session has made is answered without a log entry`() throws {
        var node = try LoneEngine()
        let first = own(&node, Self.post)
        try node.turn([first])
        let outcome = try #require(answer(to: first, node.takeReplies())?.commandOutcome)
        try openOther(&node)
        let index = node.engine.state.index
        let again = other(&node, Self.post)
        try node.turn([again])
        #expect(answer(to: again, node.takeReplies()) == .replayed(outcome))
        #expect(node.engine.state.index == index && node.engine.state.machine.totals(state: nil) == 1)
        let different = own(&node, .post(board: "default", jobs: [NewJob(name: "other")]))
        try node.turn([different])
        #expect(answer(to: different, node.takeReplies())?.commandOutcome?.refusal?.code == .idempotencyKeyReused)
    }

    @Test func `a request that comes while the first one is in flight shares its outcome`() throws {
        var node = try LoneEngine()
        try openOther(&node)
        node.diskIsStalled = true
        let first = own(&node, Self.post)
        let again = other(&node, Self.post)
        try node.turn([first, again])
        #expect(node.takeReplies().isEmpty)
        node.diskIsStalled = false
        try node.turn([])
        let replies = node.takeReplies()
        let outcome = try #require(answer(to: first, replies)?.commandOutcome)
        #expect(answer(to: again, replies) == .replayed(outcome))
        #expect(node.engine.state.machine.totals(state: nil) == 1)
    }

    @Test func `parked claims with one key get the same job at once`() throws {
        var node = try LoneEngine()
        try openOther(&node)
        let first = own(&node, Self.next, wait: 60_000)
        let again = other(&node, Self.next, wait: 60_000)
        try node.turn([first, again])
        #expect(node.engine.leader.claims.parked.count == 2)
        try node.turn([node.post()])
        let replies = node.takeReplies()
        let jobs = try #require(answer(to: first, replies)?.commandOutcome?.jobs)
        #expect(jobs.count == 1 && answer(to: again, replies) == .replayed(.claimed(jobs)))
        #expect(node.engine.leader.claims.parked.isEmpty)
        try node.turn([node.post()])
        #expect(node.engine.state.machine.claimableCount(board: "default") == 1)
    }

    /// Also when the key is forgotten by the time that the copy arrives.
    @Test func `a late copy of a request that got another one's answer does nothing`() throws {
        var node = try LoneEngine { $0.limits.idempotencyMilliseconds = 10...20 }
        try openOther(&node)
        try node.turn([node.post()])
        try node.turn([own(&node, Self.next)])
        let again = other(&node, Self.next)
        try node.turn([again])
        guard case .replayed? = answer(to: again, node.takeReplies()), case .request(_, let request) = again else {
            Issue.record("not replayed")
            return
        }
        try node.tick(30)
        try node.turn([node.post()])
        #expect(node.engine.state.machine.idempotencyKeyCount == 0)
        _ = node.takeReplies()
        let copy = node.request(2, request)
        try node.turn([copy])
        #expect(answer(to: copy, node.takeReplies())?.commandOutcome?.refusal?.outcome == .unknown)
        #expect(node.engine.state.machine.claimableCount(board: "default") == 1)
    }

    @Test func `past the bound for keys the refusal names the budget`() throws {
        var node = try LoneEngine { $0.limits.idempotencyKeys = 1 }
        let second = own(&node, .post(board: "default", jobs: [NewJob(name: "b")]), key: "2")
        try node.turn([own(&node, Self.post)])
        _ = node.takeReplies()
        try node.turn([second])
        let refusal = answer(to: second, node.takeReplies())?.commandOutcome?.refusal
        #expect(refusal?.code == .overloaded && refusal?.message.hasSuffix("(budget idempotency_keys)") == true)
        #expect(node.refused(.idempotencyKeys) == 1)
    }
}

extension Outcome {
    fileprivate var jobs: [Job]? { if case .claimed(let jobs) = self { jobs } else { nil } }
}
