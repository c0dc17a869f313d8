import BoardRules
import CommandSupport
import Jobboard
import Testing
import WireFormat

@testable import JobboardCLI

@Suite struct ClusterStatusTests {
    private static func report(_ node: UInt64, _ role: NodeStatus.Role, term: UInt64 = 3) -> ClusterStatus.Report {
        var status = NodeStatus(cluster: "c", node: node, role: role, term: term)
        status.members = [1, 2, 3].map {
            .init(node: $0, clientAddress: "h:\($0)", reachable: true, datagrams: true, durable: 0)
        }
        return .init(address: "h:\(node)", status: status)
    }

    private static func down(
        _ node: UInt64, _ kind: JobboardError.Cause.Kind = .connectionRefused, _ message: String = "request timed out"
    ) -> ClusterStatus.Report {
        var error = JobboardError(.unavailable, message)
        error.cause = .init(kind, message)
        return .init(address: "h:\(node)", error: error)
    }

    @Test func `a cluster with a leader and a majority is well`() {
        #expect(ClusterStatus.failure([Self.report(1, .leader), Self.report(2, .follower), Self.down(3)]) == nil)
        #expect(ClusterStatus.failure([Self.report(1, .follower), Self.report(2, .leader), Self.report(3, .repairing)]) == nil)
    }

    @Test func `without an answer, a majority or a leader the command ends with 5 and says which`() {
        let cases: [([ClusterStatus.Report], String)] = [
            ([Self.down(1), Self.down(2)], "unavailable"),
            ([Self.report(1, .leader), Self.down(2), Self.down(3)], "no_majority"),
            ([Self.report(1, .repairing), Self.report(2, .repairing), Self.report(3, .repairing)], "no_majority"),
            ([Self.report(1, .follower), Self.report(2, .candidate, term: 4)], "no_leader"),
            ([Self.report(1, .leader, term: 3), Self.report(2, .follower, term: 4)], "no_leader"),
        ]
        for (reports, code) in cases {
            let failure = ClusterStatus.failure(reports)
            #expect(failure?.code == code && failure?.status == .unavailable)
        }
    }

    @Test(arguments: [
        (JobboardError.Cause.Kind.connectionRefused, NodeTrouble.unreachable), (.unreachable, .unreachable), (.other, .hung),
        (.noLeader, .hung), (.closed, .refused), (.reset, .refused), (.otherCluster, .refused), (.tls, .refused),
        (.httpPort, .refused),
    ])
    func `dead, hung and refusing nodes are told apart`(kind: JobboardError.Cause.Kind, trouble: NodeTrouble) {
        #expect(Self.down(1, kind).trouble == trouble)
        #expect(ClusterStatus.table([Self.down(1, kind)]).contains(trouble.rawValue))
    }

    @Test func `a wrong port or certificate is explained, and a host's name is not taken for one`() {
        for kind in [JobboardError.Cause.Kind.tls, .httpPort] {
            #expect(ClusterStatus.failure([Self.down(1), Self.down(2, kind, "the advice")])?.message == "the advice")
        }
        #expect(ClusterStatus.table([Self.down(1, .tls, "the advice")]).contains("h:1: the advice\n"))
        let misleading = Self.down(1, .other, "TLS-http_port:1 stopped answering")
        #expect(misleading.trouble == .hung && ClusterStatus.failure([misleading])?.message == "no node answered")
        #expect(!ClusterStatus.table([misleading]).contains("TLS"))
    }

    @Test func `members that only the leader reaches count as serving`() throws {
        let direct = ClusterStatus.inOrder([Self.report(1, .follower), Self.down(2), Self.down(3)])
        var leader = try #require(Self.report(2, .leader).status)
        let reports = ClusterStatus.completed(direct, by: leader)
        #expect(ClusterStatus.failure(direct)?.code == "no_majority" && ClusterStatus.failure(reports) == nil)
        #expect(ClusterStatus.hidden(reports) == [3] && ClusterStatus.table(reports).contains("not reachable from here"))
        // Node 3 is connected, but does not answer heartbeats.
        leader.clocks = ClockStatus(offsets: [1, 2].map { .init(node: $0, milliseconds: 0) }, logTimeAhead: 0)
        #expect(ClusterStatus.hidden(ClusterStatus.completed(direct, by: leader)).isEmpty)
    }

    @Test func `a leader that has just died is not taken for a hidden one`() throws {
        let direct = ClusterStatus.inOrder([Self.report(1, .follower), Self.report(2, .follower), Self.down(3)])
        let next = try #require(Self.report(2, .leader, term: 4).status)
        #expect(ClusterStatus.hidden(ClusterStatus.completed(direct, by: next)).isEmpty)
    }

    @Test func `clocks are mentioned if they are off`() {
        var report = Self.report(1, .leader)
        let offsets: [ClockStatus.Offset] = [.init(node: 1, milliseconds: 900), .init(node: 2, milliseconds: -32_400_000)]
        report.status?.clocks = ClockStatus(offsets: offsets, logTimeAhead: 0)
        #expect(ClusterStatus.clocks([report]) == ["the clock of node 2 is 9 hours behind"])
        report.status?.clocks?.logTimeAhead = 5000
        #expect(ClusterStatus.table([report]).contains("log time is 5000 ms ahead"))
        #expect(ClusterStatus.json(report).contains(#"{"node":2,"offset_ms":-32400000}"#))
    }

    @Test func `what was repaired long ago is no damage`() {
        var report = Self.report(1, .leader)
        report.status?.repair.repairedBlocks = 3
        report.status?.repair.repairedSnapshots = 1
        #expect(!ClusterStatus.table([report]).contains("block"))
        report.status?.repair.missingBlocks = 2
        #expect(ClusterStatus.table([report]).contains("2 blocks missing"))
    }
}
