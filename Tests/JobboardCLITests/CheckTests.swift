import ArgumentParser
import BoardRules
import Jobboard
import Primitives
import Testing
import WireFormat

@testable import JobboardCLI

@Suite struct CheckTests {
    private static func reports(_ change: (inout [NodeStatus?]) -> Void = { _ in }) -> [ClusterStatus.Report] {
        var nodes: [NodeStatus?] = (1...3).map { (node: UInt64) in
            var status = NodeStatus(cluster: "c", node: node, role: node == 1 ? .leader : .follower, term: 1)
            status.formats.cluster = 7
            status.formats.newest = 7
            status.members = [1, 2, 3].map {
                .init(node: $0, clientAddress: "h:\($0)", reachable: true, datagrams: true, durable: 0)
            }
            status.leader = 1
            status.commit = 100
            status.applied = 100
            return status
        }
        change(&nodes)
        return ClusterStatus.inOrder(nodes.enumerated().map { .init(address: "h:\($0 + 1)", status: $1) })
    }

    @Test func `a result is one line for Nagios, or one object`() {
        let result = CheckResult(.ok, "a|b\nc", [.init(name: "n", value: 5, warning: 4), .init(name: "t", value: 1, unit: "s")])
        #expect(result.text(of: "x", as: .nagios) == "JOBBOARD X WARNING - a/b c | n=5;4;;0 t=1s;;;0\n")
        #expect(
            result.text(of: "x", as: .json) == #"{"check":"x","state":"warning","summary":"a|b\nc","figures":{"n":5,"t":1}}"#
                + "\n")
    }

    @Test(arguments: [(10, 60, 0), (11, 0, 1), (21, 0, 2), (1, 61, 1), (11, 3601, 2)] as [(UInt64, Int64, Int32)])
    func `a backlog is a problem above its limits`(ready: UInt64, seconds: Int64, code: Int32) throws {
        let check = try BacklogCheck.parse(["--warning", "10", "--critical", "20", "--warning-age", "1m", "--critical-age", "1h"])
        var board = BoardsPage.Board(name: "b")
        board.ready = ready
        board.readySince = JobTimestamp(milliseconds: 0)
        let status = BoardStatus(summary: board, pauses: [], settings: BoardSettings())
        #expect(check.result(for: status, at: JobTimestamp(milliseconds: 1000 * seconds)).state.rawValue == code)
    }

    @Test func `lag warns of a slow or absent node, and a lost majority is critical`() throws {
        let check = try LagCheck.parse(["--warning", "10", "--critical", "50"])
        #expect(check.result(for: Self.reports()).state == .ok)
        #expect(check.result(for: Self.reports { $0[2]?.applied = 89 }).state == .warning)
        #expect(check.result(for: Self.reports { $0[2]?.applied = 49 }).state == .critical)
        #expect(check.result(for: Self.reports { $0[1]?.role = .repairing }).state == .warning)
        let one = check.result(for: Self.reports { $0[2] = nil })
        #expect(one.state == .warning && one.summary == "2 of 3 nodes serve, lag 0; node 3: unreachable")
        #expect(
            check.result(
                for: Self.reports {
                    $0[1] = nil
                    $0[2] = nil
                }
            ).state == .critical)
    }

    @Test func `a node may stop only if the other two can serve together`() {
        func result(_ change: (inout [NodeStatus?]) -> Void) -> CheckResult {
            QuorumCheck.result(stopping: 1, Self.reports(change))
        }
        #expect(result { _ in }.state == .ok)
        #expect(result { $0[2] = nil } == CheckResult(.critical, "without node 1, 1 of 3 voters would serve; wait for node 3"))
        #expect(result { $0[2]?.role = .repairing }.state == .critical)
        #expect(result { $0[2]?.headroom = .exhausted }.state == .critical)
        #expect(result { $0[2]?.members[0].reachable = false }.state == .critical)
        #expect(result { $0[0]?.commit = 20_000 }.state == .critical)
        #expect(result { $0[0]?.membership = MembershipStatus(index: 9, phase: .switching, nodes: []) }.state == .critical)
        // Only the check has lost its way to the peers.
        #expect(
            result {
                $0[1] = nil
                $0[2] = nil
            }.state == .critical)
    }

    @Test(arguments: [0, 2]) func `a sick node does not count, whether it or the leader says so`(witness: Int) {
        let reports = Self.reports { $0[witness]?.health.sick = [.init(node: 3, sickness: .hungDisk)] }
        let text = "node 3 is sick: its disk hangs"
        #expect(
            QuorumCheck.result(stopping: 2, reports)
                == CheckResult(.critical, "without node 2, 1 of 3 voters would serve; wait for node 3; \(text)"))
        #expect(QuorumCheck.result(stopping: 3, reports).state == .ok)
        #expect(ClusterStatus.table(reports).contains("\n\(text)\n"))
        let lag = (try? LagCheck.parse([]))?.result(for: reports)
        #expect(lag?.state == .warning && lag?.summary.hasSuffix(text) == true)
    }

    @Test func `a follower's opinion of another node does not count`() {
        let reports = Self.reports { $0[1]?.health.sick = [.init(node: 3, sickness: .silent)] }
        #expect(QuorumCheck.result(stopping: 2, reports).state == .ok)
    }

    @Test func `a node that the quorum doesn't depend on is never held back`() {
        #expect(QuorumCheck.result(stopping: 4, Self.reports { $0[2] = nil }).state == .ok)
        #expect(QuorumCheck.result(stopping: 3, Self.reports { $0[2]?.role = .repairing }).state == .ok)
        #expect(QuorumCheck.result(stopping: 1, Self.reports { $0[0]?.members.removeLast(2) }).state == .warning)
        let lost = Self.reports { nodes in
            nodes[1] = nil
            nodes[0]?.leader = nil
            nodes[2]?.role = .repairing
        }
        #expect(QuorumCheck.result(stopping: 1, lost) == CheckResult(.warning, "the quorum is already lost"))
        #expect(QuorumCheck.result(stopping: 1, Self.reports { $0 = [nil] }).state == .unknown)
    }

    @Test func `the fullest disk decides`() {
        let states = DiskHeadroom.allCases.map { headroom in
            DiskCheck.result(for: Self.reports { $0[1]?.headroom = headroom }).state
        }
        #expect(states == [.critical, .critical, .warning, .ok])
        #expect(DiskCheck.result(for: Self.reports { $0[0] = nil }).state == .warning)
        #expect(DiskCheck.result(for: Self.reports { $0 = [nil] }).state == .unknown)
    }
}
