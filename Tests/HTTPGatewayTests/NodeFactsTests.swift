import Testing
import WireFormat

@testable import HTTPGateway

@Suite struct NodeFactsTests {
    @Test func `the age of stale reads grows while the node has no leader`() {
        let (facts, start) = (NodeFacts(), ContinuousClock.now)
        var leading = NodeStatus(cluster: "c", node: 1, role: .leader, term: 1)
        leading.leader = 1
        facts.update(leading, at: start)
        facts.update(NodeStatus(cluster: "c", node: 1, role: .follower, term: 1), at: start + .seconds(5))
        #expect(facts.lastReady == start)
        facts.update(NodeStatus(cluster: "c", node: 2, role: .follower, term: 1), at: start + .seconds(6))
        #expect(facts.lastReady == nil)
    }
}
