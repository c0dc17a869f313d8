import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import WireFormat

/// What `jobboard check` takes from a node's status must be true on its disk, or the status must change within a moment.
struct TruthCheck {
    /// In microseconds.
    private static let pause: UInt64 = 250_000

    private var next: UInt64 = 0
    /// What was untrue at the last look.
    private var doubts: Set<String> = []

    mutating func check(_ cluster: SimulatedCluster) throws {
        guard cluster.time >= next else { return }
        next = cluster.time + Self.pause
        let found: [String] = try cluster.nodes.compactMap { try Self.untruth(of: $0, in: cluster) }
        if let lasting = found.first(where: doubts.contains) { throw Violation(lasting) }
        doubts = Set(found)
    }

    private static func untruth(of node: SimulatedNode, in cluster: SimulatedCluster) throws -> String? {
        guard let engine = node.engine, let budget = node.log?.reserve.budget else { return nil }
        let status = engine.status
        if !status.headroom.isShort, node.disk.reservedSpace() + budget.segmentBytes / 32 < budget.reserveBytes {
            return "node \(node.id) reports room for posts, but doesn't hold its reserve"
        }
        guard status.backlog.map({ $0.missing + $0.lost }) ?? 0 == 0 else { return nil }
        let replaysAfter = max(node.details.replaysAfter, engine.replica.log.base.index)
        let keys = engine.state.machine.detailsReferences.map(\.key)
        let released = keys.filter { cluster.checker.reference.details.entries[$0] ?? 0 <= replaysAfter }
        guard !released.isEmpty, case let filed = try node.durableDetails(of: cluster.setup) else { return nil }
        return released.allSatisfy(filed.contains) ? nil : "node \(node.id) reports all details, but its disk lacks some"
    }
}
