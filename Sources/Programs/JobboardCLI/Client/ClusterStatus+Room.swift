import CommandSupport
import NodeEngine
import Primitives
import WireFormat

extension ClusterStatus {
    /// The leader of the newest term.
    static func leader(_ reports: [Report]) -> NodeStatus? {
        serving(reports).filter { $0.role == .leader }.max { $0.term < $1.term }
    }

    /// While the leader refuses writes for want of room, lines that say what takes it and what frees it.
    static func refusals(_ reports: [Report]) -> [String] {
        guard let leader = leader(reports) else { return [] }
        var lines: [String] = []
        if let memory = leader.memory, memory.refused != .nothing {
            lines += ["memory: \(memory.summary)", "  \(memory.remedy)"]
        }
        guard leader.clusterHeadroom.isShort else { return lines }
        let short = serving(reports).filter(\.headroom.isShort).map { status in
            let archive = [Budget.journalBytes, Budget.finishedBytes].reduce(0 as UInt64) { sum, budget in
                sum &+ (status.budgets.first { $0.name == budget.name }?.used ?? 0)
            }
            return "; on node \(status.node), the log takes \(Figures.bytes(status.diskBytes)) and the archive "
                + Figures.bytes(archive)
        }
        let refused = leader.clusterHeadroom == .exhausted ? "all writes" : "posts"
        let absent = serving(reports).count < leader.members.count ? "start the nodes that are down, " : ""
        return lines + [
            "disk: \(refused) are refused\(short.joined())",
            "  \(absent)free space on those disks, or let workers drain the backlog, so that a snapshot can replace its log",
        ]
    }
}
