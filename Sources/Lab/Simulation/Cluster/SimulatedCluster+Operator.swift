import Consensus
import NodeEngine
import WireFormat

extension SimulatedCluster {
    /// Like those of hostile clients, its answers are not read.
    static let operatorConnection = HostileClients.firstConnection - 1

    /// Asks every node for a leadership transfer: to this node, which may be down or the leader, or to any. Some requests are
    /// late copies from an earlier term.
    mutating func requestTransfer(to target: Int) throws {
        report.coverage.add(.transferRequests)
        let wanted = random.below(3) == 0 ? nil : nodes[target].id.rawValue
        let isLate = random.below(4) == 0
        let client = ClientReference(connection: Self.operatorConnection, request: 1)
        for node in nodes.indices {
            guard let before = nodes[node].engine?.replica else { continue }
            let term = isLate ? before.term &- 1 : before.term
            try step(
                node,
                [
                    .connectionOpened(client.connection), .request(client, .transferLeadership(term: term, to: wanted)),
                    .connectionClosed(client.connection),
                ])
            if isLate, !before.isTransferringLeadership, nodes[node].engine?.replica.isTransferringLeadership == true {
                throw Violation("node \(before.id) leads term \(before.term), and obeys a transfer request of term \(term)")
            }
        }
    }
}
