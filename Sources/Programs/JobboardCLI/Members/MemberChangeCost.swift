import BoardRules
import CommandSupport
import Primitives
import WireFormat

/// What a change of members would cost of the archive. The most generous voter decides how much the cluster keeps.
struct MemberChangeCost {
    private typealias Keeper = (node: NodeStatus, limits: ArchiveLimits)

    private let view: NodeStatus
    private let nodes: [NodeStatus]
    private let voters: [UInt64]
    private let wanted: [UInt64]
    private let now: JobTimestamp

    /// `view`: the leader's status. `nodes`: those of the present and future voters that have answered.
    init(view: NodeStatus, nodes: [NodeStatus], wanted: [UInt64], now: JobTimestamp) {
        self.view = view
        self.nodes = nodes
        self.voters = view.members.map(\.node)
        self.wanted = wanted
        self.now = now
    }

    /// Each says what is at stake, and how to keep it.
    var warnings: [String] {
        ArchivePart.allCases.reversed().flatMap { [lowerLimits($0), fewerCopies($0), silentHolders($0)] }
            .compactMap(\.self)
    }

    private var leaving: [UInt64] { voters.filter { !wanted.contains($0) } }

    private func keepers(_ ids: [UInt64], _ part: ArchivePart) -> [Keeper] {
        nodes.filter { ids.contains($0.node) }.compactMap { node in ArchiveLimits(of: node, part).map { (node, $0) } }
    }

    private func lowerLimits(_ part: ArchivePart) -> String? {
        let old = keepers(leaving, part).filter { $0.limits.bytes > 0 }
        let future = keepers(wanted, part)
        guard let bytes = future.map(\.limits.bytes).max(), let largest = old.max(by: { $0.limits.bytes < $1.limits.bytes })
        else { return nil }
        // An unknown age may be any.
        let age = future.filter { $0.limits.bytes > 0 }.map { $0.limits.age ?? .max }.max() ?? .max
        let oldAge = old.compactMap(\.limits.age).max() ?? 0
        var settings: [String] = []
        if largest.limits.bytes > bytes { settings.append("\(part.setting) to \(largest.limits.bytes)") }
        if oldAge > age { settings.append("journal_days to \(oldAge / 86_400_000)") }
        guard !settings.isEmpty else { return nil }
        let generous = old.filter { $0.limits.bytes > bytes || ($0.limits.age ?? 0) > age }.map(\.node.node)
        let unknown = wanted.filter { id in !future.contains { $0.node.node == id } }
        return "the remaining voters have lower limits for \(part.contents) than \(generous.asNodes)"
            + (unknown.isEmpty ? "" : " (those of \(unknown.asNodes) are unknown)")
            + ", so \(effect(part, on: largest.node, future, bytes: bytes, age: age)); to prevent that, first set "
            + "\(settings.joined(separator: " and ")) on a future voter, and restart it"
    }

    /// What the cluster drops under these limits. `holder`: the leaving voter with the most room.
    private func effect(_ part: ArchivePart, on holder: NodeStatus, _ future: [Keeper], bytes: UInt64, age: UInt64) -> String {
        guard bytes > 0 else { return "the cluster drops all \(part.contents)" }
        let used = holder.budget(for: part)?.used ?? 0
        let first = max(view.archive[part].first, holder.archive[part].diagnostics?.oldestReadable ?? 0, 1)
        // A present voter with the future limits shows exactly what they leave.
        let model = future.first {
            voters.contains($0.node.node) && $0.limits.bytes == bytes && ($0.limits.age ?? .max) == age
                && $0.node.archive[part].missing == 0 && !$0.node.archive[part].isShort
        }?.node
        if let model, let oldest = model.archive[part].diagnostics?.oldestReadable, oldest > first {
            let since = part == .finished ? model.finishedSince.map { ", consumed before \(RFC3339.text($0))" } : nil
            return "the cluster drops those of \(RangeSet(first..<oldest).asPositions)\(since ?? "")"
        }
        if used > bytes {
            return "the cluster drops about the oldest \(Figures.bytes(used - bytes)) of \(Figures.bytes(used)), from position "
                + "\(first) on"
        }
        let limit = now.milliseconds - min(now.milliseconds, Int64(clamping: age))
        guard let since = holder.finishedSince, since.milliseconds < limit else { return "the cluster will keep fewer of them" }
        return "the cluster drops those from before \(RFC3339.text(JobTimestamp(milliseconds: limit)))"
    }

    private func fewerCopies(_ part: ArchivePart) -> String? {
        let empty = keepers(wanted, part).filter { $0.limits.bytes == 0 }.map(\.node.node)
        let rest = wanted.filter { !empty.contains($0) }
        let losesKeeper = rest.count < voters.count - keepers(voters, part).count { $0.limits.bytes == 0 }
        guard view.archive[part].first > 0, !empty.isEmpty, !rest.isEmpty, losesKeeper || !empty.allSatisfy(voters.contains)
        else { return nil }
        return "\(empty.asNodes) will keep no \(part.contents), so only \(rest.asNodes) will have them; for more copies, first "
            + "set \(part.setting) above 0 there, and restart"
    }

    private func silentHolders(_ part: ArchivePart) -> String? {
        let silent = leaving.filter { id in !view.members.contains { $0.node == id && $0.reachable } || !serves(id) }
        guard view.archive[part].unavailable > 0, !silent.isEmpty else { return nil }
        return "only silent members may have \(ArchiveTrouble.amount(view.archive[part].unavailable, of: part)), which may be "
            + "lost with \(silent.asNodes); to keep them, first start \(silent.asNodes), and wait until the others have a copy"
    }

    private func serves(_ id: UInt64) -> Bool { nodes.contains { $0.node == id && $0.role != .repairing } }
}
