import BoardRules
import Primitives
import Testing
import WireFormat

@testable import JobboardCLI

/// What `check memory` and `status` say of a leader that is short of room.
@Suite struct MemoryCheckTests {
    private func reports(_ change: (inout NodeStatus) -> Void) -> [ClusterStatus.Report] {
        var status = NodeStatus(cluster: "c", node: 1, role: .leader, term: 1)
        status.members = [.init(node: 1, clientAddress: "h:1", reachable: true, datagrams: true, durable: 0)]
        change(&status)
        return ClusterStatus.inOrder([.init(address: "h:1", status: status)])
    }

    private func reports(mebibytes: UInt64, refused: MemoryStatus.Refused) -> [ClusterStatus.Report] {
        var use = MemoryUse()
        use[.unfinished] = mebibytes << 20
        use[.complete] = 5 << 20
        use.largestBoard = "mail"
        return reports { $0.memory = MemoryStatus(refused: refused, limit: 100 << 20, use: use) }
    }

    @Test func `the check warns before anything is refused, and is critical once it is`() {
        let cases: [(UInt64, MemoryStatus.Refused)] = [(75, .nothing), (76, .nothing), (85, .posts), (95, .work)]
        #expect(
            cases.map { MemoryCheck.result(for: reports(mebibytes: $0, refused: $1)).state } == [
                .ok, .warning, .critical, .critical,
            ])
        #expect(MemoryCheck.result(for: reports { _ in }).state == .unknown, "a leader of 0.5.0 doesn't say")
    }

    @Test func `status names what is refused, the board and a command, and is silent otherwise`() {
        let lines = ClusterStatus.refusals(reports(mebibytes: 85, refused: .posts))
        #expect(lines[0] == "memory: posts are refused; 90 % of 100 MiB is used, 85 % by unfinished jobs, the most on board mail")
        #expect(lines[1].contains("'jobboard bulk cancel-jobs --board mail FILTER'"))
        #expect(ClusterStatus.refusals(reports(mebibytes: 76, refused: .nothing)).isEmpty)
    }

    @Test func `status says what takes a full disk`() {
        let lines = ClusterStatus.refusals(
            reports { status in
                status.headroom = .reserve
                status.clusterHeadroom = .reserve
                status.diskBytes = 3 << 20
                status.budgets = [BudgetReading(name: "finished_bytes", used: 1 << 20, limit: 1 << 30, refused: 0)]
            })
        #expect(lines.first == "disk: posts are refused; on node 1, the log takes 3.0 MiB and the archive 1.0 MiB")
    }
}
