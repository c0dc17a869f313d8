import Primitives
import Testing
import WireFormat

@testable import HTTPGateway

@Suite struct NodeFactsTests {
    @Test func `the age of stale reads grows while the node has no leader`() {
        let facts = NodeFacts()
        let start = ContinuousClock.now
        var leading = NodeStatus(cluster: "c", node: 1, role: .leader, term: 1)
        leading.leader = 1
        facts.update(leading, at: start)
        facts.update(NodeStatus(cluster: "c", node: 1, role: .follower, term: 1), at: start + .seconds(5))
        #expect(facts.lastReady == start)
        facts.update(NodeStatus(cluster: "c", node: 2, role: .follower, term: 1), at: start + .seconds(6))
        #expect(facts.lastReady == nil)
    }

    @Test(arguments: [true, false]) func `a sick node is unready only beside a healthy majority`(hasMajority: Bool) {
        var status = NodeStatus(cluster: "c", node: 1, role: .leader, term: 1)
        status.leader = 1
        status.health = HealthStatus(sick: [.init(node: 1, sickness: .slowDisk)], hasHealthyMajority: hasMajority)
        let failed = HealthCheck.ready(status, isClosing: false).filter { !$0.isPassed }.map(\.name)
        #expect(failed == (hasMajority ? ["sickness (slow_disk)"] : []))
        let facts = NodeFacts()
        facts.update(status, at: .now)
        #expect(facts.sickness == (hasMajority ? .slowDisk : nil) && facts.lastReady != nil)
    }

    @Test(arguments: [true, false]) func `a node that stops answering is sick, unless another one was`(wereWell: Bool) {
        var status = NodeStatus(cluster: "c", node: 1, role: .leader, term: 1)
        status.members = (1...3).map { .init(node: $0, clientAddress: "", reachable: true, datagrams: true, durable: 0) }
        if !wereWell { status.health.sick = [.init(node: 2, sickness: .silent)] }
        let facts = NodeFacts()
        facts.update(status, at: .now)
        facts.missedStatus()
        #expect(facts.sickness == nil)
        facts.missedStatus()
        #expect(facts.sickness == (wereWell ? .silent : nil))
    }
}
