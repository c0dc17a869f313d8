import Testing

@testable import Consensus

@Suite struct HaltTests {
    /// An operator tells from the names in these messages which node is at fault.
    @Test func `a follower that halts because the leader has another entry names the leader`() throws {
        var harness = ReplicaHarness()
        harness.build(3)
        harness.timeOut(NodeID(1))
        harness.run()
        let last = try #require(harness.shelves[NodeID(2)]?.entries.last)
        let append = AppendEntries(
            term: last.term, previousIndex: last.index, previousTerm: last.term, previousDigest: .zero, commit: 0, entries: [])
        harness.step(NodeID(2), .message(from: NodeID(1), .appendEntries(append)))
        #expect(harness.halted == ["entry \(last.index) of term \(last.term) differs from that of node 1, the leader"])
    }
}
