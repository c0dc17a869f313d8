import BoardRules
import WireFormat

@testable import JobboardCLI

/// The statuses of a healthy cluster whose nodes keep 1 GiB of each part for 30 days. Node 1 leads.
struct ArchiveNodes {
    static let day: UInt64 = 86_400_000

    var all: [NodeStatus]

    init(_ count: UInt64 = 3) {
        all = (1...count).map { node in
            var status = Self.node(node, role: node == 1 ? .leader : .follower)
            status.members = (1...count).map {
                .init(node: $0, clientAddress: "h:\($0)", reachable: true, datagrams: true, durable: 0)
            }
            status.leader = 1
            status.formats.cluster = 4
            for part in ArchivePart.allCases {
                status.archive[part].first = 1
                status.archive[part].diagnostics?.oldestReadable = 1
                status.budgets.append(.init(name: part.setting, used: 1 << 20, limit: 1 << 30))
            }
            return status
        }
    }

    /// With the default role, one that waits to join.
    static func node(_ id: UInt64, role: NodeStatus.Role = .repairing) -> NodeStatus {
        var status = NodeStatus(cluster: "c", node: id, role: role, term: 1)
        var diagnostics = ArchiveStatus.Diagnostics()
        diagnostics.maxBytes = 1 << 30
        diagnostics.maxAge = 30 * day
        for part in ArchivePart.allCases { status.archive[part].diagnostics = diagnostics }
        return status
    }

    /// A node's finished jobs.
    subscript(node: Int) -> ArchiveStatus.Part {
        get { all[node - 1].archive[.finished] }
        set { all[node - 1].archive[.finished] = newValue }
    }

    var reports: [ClusterStatus.Report] { ClusterStatus.inOrder(all.map { .init(address: "h:\($0.node)", status: $0) }) }

    mutating func lose(_ ranges: Range<UInt64>..., acknowledged: UInt64 = 0) {
        self[1].lost = RangeSet(ranges).size
        self[1].diagnostics?.lostPositions = RangeSet(ranges)
        self[1].diagnostics?.acknowledged = acknowledged
    }

    mutating func limit(_ node: Int, _ part: ArchivePart = .finished, bytes: UInt64, used: UInt64 = 0) {
        all[node - 1].archive[part].diagnostics?.maxBytes = bytes
        all[node - 1].budgets.removeAll { $0.name == part.setting }
        all[node - 1].budgets.append(.init(name: part.setting, used: used, limit: bytes))
    }

    /// As nodes of 0.4.0 answer.
    mutating func dropDetails() {
        for node in all.indices { for part in ArchivePart.allCases { all[node].archive[part].diagnostics = nil } }
    }
}
