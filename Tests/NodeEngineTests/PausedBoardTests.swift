import BoardRules
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct PausedBoardTests {
    private static func pause(_ flow: BoardFlow = .claims, name: String? = nil, for length: UInt64? = nil) -> Command {
        .pause(PauseRequest(board: "default", flow: flow, name: name, milliseconds: length))
    }

    private func served(_ node: inout LoneEngine) -> [ClientReference] {
        node.takeReplies().filter { $0.claimed?.isEmpty == false }.map(\.client)
    }

    @Test func `claims stay parked on a paused board, and are served when it is resumed`() throws {
        var node = try LoneEngine()
        let before = [node.claim(), node.claim()]
        try node.turn(before)
        try node.turn([node.post()])
        #expect(served(&node) == [before[0].client])
        try node.turn([node.write(Self.pause())])
        let later = [node.claim(), node.claim()]
        try node.turn(later + [node.post(), node.post()])
        #expect(served(&node).isEmpty && node.engine.leader.claims.parked.count == 3)
        try node.turn([node.write(.resume(board: "default", name: nil, .all))])
        #expect(served(&node) == [before[1].client, later[0].client], "first come, first served")
        try node.turn([node.post()])
        #expect(served(&node) == [later[1].client])
    }

    /// Most of them may wait for other jobs than there are.
    @Test func `a resumed board tries its claims again in slices, the oldest first`() throws {
        var node = try LoneEngine { $0.parkedAnswersPerTurn = 4 }
        try node.turn([node.post()])
        try node.turn([node.write(Self.pause())])
        let others = (0..<10).map { _ in node.claim(priorities: [.low]) }
        let fitting = [node.claim(), node.claim()]
        try node.turn(others + fitting + [node.post()])
        #expect(served(&node).isEmpty && node.engine.leader.claims.parked.count == 12)
        try node.turn([node.write(.resume(board: "default", name: nil, .all))], finishing: false)
        #expect(served(&node).isEmpty && node.engine.hasDeferredWork, "only others were looked at")
        try node.turn([])
        #expect(served(&node) == fitting.map(\.client) && node.engine.leader.claims.parked.count == 10)
    }

    @Test func `a resumed board serves claims by name while its index of names is still being built`() throws {
        var node = try LoneEngine {
            $0.limits.namesAtOnce = 1
            $0.nameRecords = 1
        }
        try node.turn((0..<8).map { _ in node.post("other") } + [node.post("a"), node.post("b"), node.post("other")])
        try node.turn([node.write(Self.pause())])
        // The first could take all jobs, so the second is looked at only after the first has begun the index.
        let claims = [node.claim("a", count: 11), node.claim("b")]
        try node.turn(claims)
        try node.turn([node.write(.resume(board: "default", name: nil, .all))])
        #expect(Set(served(&node)) == Set(claims.map(\.client)))
    }

    @Test func `the end of a pause wakes claims and waits`() throws {
        var node = try LoneEngine()
        try node.turn([node.post()])
        try node.turn([node.write(Self.pause(for: 300))])
        let claim = node.claim()
        let wait = node.request(1, .waitForClaimable(board: "default", milliseconds: 60_000))
        try node.turn([claim, wait])
        _ = node.takeReplies()
        try node.tick(100)
        #expect(node.takeReplies().isEmpty)
        for _ in 0..<3 { try node.tick(200) }
        let replies = node.takeReplies()
        #expect(replies.contains { $0.client == claim.client && $0.claimed?.count == 1 })
        #expect(replies.contains { $0.client == wait.client && $0.response == .ready(true) })
    }

    /// Sorting the jobs takes several turns, in which claims wait.
    @Test func `a claim for any job passes over paused names on a large board`() throws {
        var node = try LoneEngine {
            $0.limits.namesAtOnce = 4
            $0.nameRecords = 2
        }
        try node.turn((0..<20).map { _ in node.post("paused") })
        try node.turn([node.write(Self.pause(name: "paused"))])
        let claims = [node.claim(), node.claim()]
        try node.turn(claims)
        _ = node.takeReplies()
        try node.turn([node.post("other")])
        #expect(served(&node) == [claims[0].client])
        try node.turn([node.write(.resume(board: "default", name: "paused", .claims))])
        #expect(served(&node) == [claims[1].client])
    }

    @Test func `what changes nothing costs no entry, and a board shows its pauses`() throws {
        var node = try LoneEngine()
        try node.turn([node.post()])
        let index = node.engine.state.index
        try node.turn([node.write(.resume(board: "default", name: nil, .all)), node.write(Self.pause(.posts, name: ""))])
        #expect(node.engine.state.index == index)
        try node.turn([
            node.request(1, .read(.board("default"), fresh: true)), node.request(1, .read(.board("none"), fresh: true)),
        ])
        let answers = node.takeReplies().suffix(2).map(\.response)
        guard case .board(let board) = answers[0], case .failed(let error) = answers[1] else {
            Issue.record("\(answers)")
            return
        }
        #expect(board.ready == 1 && board.pauses.isEmpty && error.code == .notFound)
    }
}
