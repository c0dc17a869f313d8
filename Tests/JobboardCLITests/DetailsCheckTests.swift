import BoardRules
import Primitives
import Testing
import WireFormat

@testable import JobboardCLI

@Suite struct DetailsCheckTests {
    private func result(_ change: (inout BacklogStatus) -> Void) -> CheckResult {
        var status = NodeStatus(cluster: "c", node: 1, role: .leader, term: 1)
        var backlog = BacklogStatus()
        status.members = [.init(node: 1, clientAddress: "h:1", reachable: true, datagrams: true, durable: 0)]
        backlog.bytes = 70 << 20
        backlog.limit = 100 << 20
        change(&backlog)
        status.backlog = backlog
        return DetailsCheck.result(for: ClusterStatus.inOrder([.init(address: "h:1", status: status)]))
    }

    @Test func `it warns before anything is refused or lost, and is critical once it is`() {
        #expect(result { _ in }.state == .ok)
        #expect(result { $0.bytes = 81 << 20 }.state == .warning && result { $0.missing = 1 }.state == .warning)
        #expect(result { $0.refusal = .disk }.state == .critical && result { $0.heldCount = 1 }.state == .critical)
    }
}
