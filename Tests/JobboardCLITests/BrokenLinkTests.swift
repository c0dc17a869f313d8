import ArgumentParser
import Testing
import WireFormat

@testable import JobboardCLI

/// What the commands make of links that are broken. Node 1 leads.
@Suite struct BrokenLinkTests {
    /// `broken`: each link as two digits, from and to. Only the node that it leads to reports it.
    private static func statuses(_ count: UInt64, broken: [UInt64] = []) -> [NodeStatus] {
        (1...count).map { node in
            var status = NodeStatus(cluster: "c", node: node, role: node == 1 ? .leader : .follower, term: 1)
            status.formats.cluster = 7
            status.formats.newest = 7
            status.leader = 1
            status.members = (1...count).map {
                .init(node: $0, clientAddress: "h:\($0)", reachable: true, datagrams: true, durable: 0)
            }
            status.brokenLinks = broken.filter { $0 % 10 == node }.map { BrokenLink(from: $0 / 10, to: node) }
            return status
        }
    }

    private static func reports(_ statuses: [NodeStatus]) -> [ClusterStatus.Report] {
        ClusterStatus.inOrder(statuses.map { .init(address: "h:\($0.node)", status: $0) })
    }

    private static func result(stopping node: UInt64, _ statuses: [NodeStatus]) -> CheckResult {
        QuorumCheck.result(stopping: node, reports(statuses))
    }

    @Test(
        arguments: [
            ([23], "node 2 can't reach node 3"), ([32], "node 3 can't reach node 2"),
            ([23, 32], "nodes 2 and 3 can't reach each other"),
        ] as [([UInt64], String)])
    func `a leader must stay while its followers don't hear each other`(broken: [UInt64], text: String) throws {
        let statuses = Self.statuses(3, broken: broken)
        #expect(
            Self.result(stopping: 1, statuses)
                == CheckResult(.critical, "without node 1, too few voters would hear each other to elect a leader; \(text)"))
        #expect(Self.result(stopping: 2, statuses) == CheckResult(.ok, "without node 2, 2 of 3 voters would serve"))
        #expect(ClusterStatus.table(Self.reports(statuses)).contains("\n\(text)\n"))
        let lag = try LagCheck.parse([]).result(for: Self.reports(statuses))
        #expect(lag.state == .ok && lag.summary == "3 of 3 nodes serve, lag 0; \(text)")
    }

    @Test(
        arguments: [
            // Three that all hear each other; a ring.
            (1, [25, 35, 45], true), (1, [24, 35], true),
            // Node 2 hears all, but any of them may have a longer log; a chain; two pairs.
            (1, [34, 35, 45], false), (1, [24, 25, 35], false), (1, [24, 25, 34, 35], false),
            // The leader keeps its majority, or the others can replace it, or neither.
            (5, [23, 24, 25, 34, 35, 45], true), (5, [12, 13], true), (5, [12, 13, 23], false),
        ] as [(UInt64, [UInt64], Bool)])
    func `of five voters, one may stop if a leader stays, or any log can win`(node: UInt64, broken: [UInt64], isSafe: Bool) {
        #expect(Self.result(stopping: node, Self.statuses(5, broken: broken)).state == (isSafe ? .ok : .critical))
    }

    @Test func `a broken link counts if a third node tells of it`() {
        var statuses = Self.statuses(3)
        statuses[0].brokenLinks = [BrokenLink(from: 2, to: 3)]
        #expect(Self.result(stopping: 1, statuses).state == .critical)
    }

    @Test func `links to learners and to dead nodes don't matter`() {
        var statuses = Self.statuses(3, broken: [42, 43])
        statuses.append(Self.statuses(4, broken: [24, 34])[3])
        statuses[3].members.removeLast()
        #expect(Self.result(stopping: 1, statuses).state == .ok)
        let reports = Self.reports(Array(Self.statuses(5, broken: [51, 52, 53, 54]).prefix(4)))
        #expect(QuorumCheck.result(stopping: 1, reports).state == .ok && ClusterStatus.brokenLinks(reports).isEmpty)
    }

    @Test func `no node is held back if none can lead anyway`() {
        var statuses = Self.statuses(3, broken: [12, 13, 23])
        for offset in statuses.indices {
            statuses[offset].role = .candidate
            statuses[offset].leader = nil
        }
        let result = Self.result(stopping: 1, statuses)
        #expect(result.state == .warning && result.summary.hasPrefix("the quorum is already lost; node 1 can't reach node 2"))
    }

    @Test func `a former voter must stay until its leaving is committed`() {
        var statuses = Self.statuses(4)
        for offset in statuses.indices { statuses[offset].members.removeLast() }
        statuses[0].membership = MembershipStatus(
            index: 9, phase: .switching, nodes: [.init(id: 4, clientAddress: "h:4", role: .leaving)])
        statuses[0].commit = 8
        #expect(Self.result(stopping: 4, statuses) == CheckResult(.critical, "the voters are changing"))
        statuses[0].commit = 9
        #expect(Self.result(stopping: 4, statuses).state == .ok)
    }

    @Test func `the check waits for the links of a node that has just started, and for nothing else`() async {
        func check(_ answers: [[NodeStatus]], for limit: Duration) async -> CheckResult.State {
            var answers = answers
            return await QuorumCheck.result(stopping: 1, awaitingLinksFor: limit) { Self.reports(answers.removeFirst()) }.state
        }
        let whole = Self.statuses(3)
        let broken = Self.statuses(3, broken: [23])
        #expect(await check([broken, broken, whole], for: .seconds(3600)) == .ok)
        #expect(await check([broken, whole], for: .zero) == .critical)
        #expect(await check([Array(whole.prefix(2)), whole], for: .seconds(3600)) == .critical)
    }

    @Test func `a leader is removed only if the future voters can elect another`() {
        let statuses = Self.statuses(5, broken: [23, 24, 34])
        #expect(MemberChangeOptions.obstacleToElection(among: [2, 3, 4], statuses)?.hasSuffix("3 can't reach node 4") == true)
        for wanted in [[1, 2, 3], [2, 3, 5], [2, 3, 6], [2]] as [[UInt64]] {
            #expect(MemberChangeOptions.obstacleToElection(among: wanted, statuses) == nil, "\(wanted)")
        }
    }

    @Test func `the leadership goes only to a node that is connected to a majority`() {
        var leader = Self.statuses(5)[0]
        leader.brokenLinks = [BrokenLink(from: 3, to: 2), BrokenLink(from: 2, to: 4)]
        #expect(LeaderTransfer.obstacleToElection(of: 2, leader) == nil)
        leader.brokenLinks.append(BrokenLink(from: 5, to: 2))
        #expect(LeaderTransfer.obstacleToElection(of: 2, leader)?.hasSuffix("node 5 can't reach node 2") == true)
    }
}
