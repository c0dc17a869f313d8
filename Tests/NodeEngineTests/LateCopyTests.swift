import BoardState
import Consensus
import Testing
import WireFormat

@testable import NodeEngine

/// Copies of a request that arrive, or still wait, after the request was answered without an effect.
@Suite struct LateCopyTests {
    /// The same write on another connection.
    private static func copy(of input: EngineInput, _ node: inout LoneEngine, isRepeated: Bool) throws -> EngineInput {
        guard case .request(_, .write(let call, let sending)) = input else { throw JobboardError(.internal, "not a write") }
        try node.turn([.connectionOpened(2)])
        return node.request(2, .write(call, Sending(term: sending.term, isRepeated: isRepeated)))
    }

    @Test func `a parked claim takes no job after its copy got nothing, even when that answer is forgotten`() throws {
        var node = try LoneEngine { $0.noOpAnswers = 4 }
        let parked = node.claim()
        try node.turn([parked])
        let repeated = try Self.copy(of: parked, &node, isRepeated: true)
        try node.turn([repeated])
        #expect(node.takeReplies().map(\.claimed) == [[]])
        for _ in 0..<10 { try node.turn([node.claim(board: "empty", wait: 0)]) }
        try node.turn([node.post()])
        #expect(node.engine.state.machine.claimableCount(board: "default") == 1)
        #expect(node.takeReplies().contains { $0.client == parked.client && $0.claimed == nil })
    }

    @Test func `a copy that would be refused gets the outcome of the earlier copy in flight`() throws {
        var node = try LoneEngine()
        try node.turn([node.post()])
        node.diskIsStalled = true
        let first = node.post()
        try node.turn([first])
        try node.turn([.headroom(.exhausted)])
        let repeated = try Self.copy(of: first, &node, isRepeated: true)
        try node.turn([repeated])
        node.diskIsStalled = false
        try node.turn([])
        let replies = node.takeReplies()
        let answer = try #require(replies.first { $0.client == first.client }?.response)
        #expect(node.engine.state.machine.claimableCount(board: "default") == 2)
        #expect(replies.filter { $0.client == repeated.client }.map(\.response) == [answer])
    }

    @Test func `a late copy does not open an owning session again`() throws {
        var node = try LoneEngine()
        let secret = SessionKey(high: 5, low: 5)
        let open = Command.openOwningSession(secret, who: "w", ttlMilliseconds: 60_000)
        try node.turn([node.write(open)])
        let noOp = node.write(open)
        try node.turn([noOp])
        try node.turn([node.write(.closeOwningSession(secret))])
        let index = node.engine.state.index
        let late = try Self.copy(of: noOp, &node, isRepeated: false)
        try node.turn([late])
        #expect(node.engine.state.index == index)
    }
}
