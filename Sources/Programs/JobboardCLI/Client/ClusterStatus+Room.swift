import CommandSupport
import NodeEngine
import Primitives
import WireFormat

extension ClusterStatus {
    /// The leader of the newest term.
    static func leader(_ reports: [Report]) -> NodeStatus? {
        serving(reports).filter { $0.role == .leader }.max { $0.term < $1.term }
    }

    /// Lines about the large details on the nodes' disks; none while there are none.
    static func backlog(_ reports: [Report]) -> [String] {
        let files = serving(reports).compactMap(\.backlog?.fileBytes).max() ?? 0
        guard let backlog = (leader(reports) ?? serving(reports).first)?.backlog, backlog.bytes + files > 0 else { return [] }
        let limit = backlog.limit > 0 ? " of backlog_bytes (\(Figures.bytes(backlog.limit)))" : ""
        let owners = backlog.bytes > 0 ? "their files" : "until the next snapshots, the files of ended jobs"
        let stored = files > 0 ? "; \(owners) take up to \(Figures.bytes(files)) on a node" : ""
        return ["large details: \(Figures.bytes(backlog.bytes))\(limit)\(stored)"]
            + ([backlog.refusalText, backlog.heldText].compactMap(\.self) + lackingDetails(reports)).map { "  \($0)" }
    }

    static func lackingDetails(_ reports: [Report]) -> [String] {
        serving(reports).compactMap { status in
            guard let count = status.backlog?.missing, count > 0 else { return nil }
            let jobs = "\(Figures.grouped(count)) \(count == 1 ? "job" : "jobs")"
            guard status.headroom == .ample else {
                return "node \(status.node) lacks the details of \(jobs), and is short of space"
            }
            return "node \(status.node) is copying the details of \(jobs) from its peers, so keep those running"
        }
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
            "  \(absent)\(DiskHeadroom.remedy(on: nil))",
        ]
    }
}
