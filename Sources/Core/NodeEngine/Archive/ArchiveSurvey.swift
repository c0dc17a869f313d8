import BoardState
import Consensus
import WireFormat

/// Draws conclusions about one part of the archive from the members' recent reports.
struct ArchiveSurvey: Sendable {
    typealias Inventory = ArchiveReport.Inventory

    let configuration: Configuration
    let plan: ArchivePlan?
    /// The inventories of the members that have reported recently.
    let inventories: [NodeID: Inventory]

    /// The voters that store this part. A silent one does unless the plan says otherwise.
    private var keepers: [NodeID] {
        configuration.voters.filter { voter in
            if let inventory = inventories[voter] { return inventory.maxBytes > 0 || inventory.isBacklogged }
            return plan?.limits.first { $0.node == voter.rawValue }?.bytes != 0
        }
    }

    /// How many keepers must have a copy. If their number is even, half are enough; otherwise, in a cluster of three with two
    /// keepers, one slow node could stop all writes.
    var majority: Int { max(1, (keepers.count + 1) / 2) }

    private var reporting: [Inventory] { keepers.compactMap { inventories[$0] } }

    var syncedByMajority: RangeSet<UInt64> { positions(onMajorityOf: reporting.map(\.synced)) }

    /// The limits of all members that are heard have removed the positions before this one. 0 unless most are heard.
    var retired: UInt64 { 2 * inventories.count > configuration.members.count ? inventories.values.map(\.retired).min() ?? 0 : 0 }

    /// Whether posts and consumes must wait. A node that is short of space makes no copies, so it doesn't help one that is
    /// behind.
    var refusesWrites: Bool {
        reporting.contains(where: \.isBacklogged) && reporting.count { !$0.isBacklogged && !$0.isShort } < majority
    }

    /// The members on whose copies a node that is short of space may rely. A learner counts only if no voter has room, since its
    /// change may be cancelled.
    var nodesWithRoom: [NodeID] {
        let voters = configuration.voters.filter { inventories[$0]?.hasRoom == true }
        return voters.isEmpty ? configuration.learners.map(\.id).filter { inventories[$0]?.hasRoom == true } : voters
    }

    /// No reachable node has room to spare.
    var isShort: Bool { reporting.contains(where: \.isShort) && nodesWithRoom.isEmpty }

    /// The positions that a member with room holds or is about to store. Empty if no such member is heard.
    var reliable: RangeSet<UInt64> {
        let roomy = nodesWithRoom.compactMap { inventories[$0] }
        guard let plan, plan.isKept, let end = roomy.map(\.end).max() else { return RangeSet() }
        return roomy.reduce(RangeSet(end..<UInt64.max)) { $0.union($1.readable) }.intersection(plan.kept(before: .max))
    }

    /// The members that a change of voters must wait for, since it would otherwise cost copies.
    func lacking(among reachable: [NodeID]) -> [NodeID] {
        func readable(by isMeant: (NodeID, Inventory) -> Bool) -> RangeSet<UInt64> {
            reachable.reduce(into: RangeSet()) { all, node in
                if let inventory = inventories[node], isMeant(node, inventory) { all.formUnion(inventory.readable) }
            }
        }
        let stays = configuration.finalVoters.contains
        let anywhere = readable { _, _ in true }
        let leaving = readable { node, _ in !stays(node) }.subtracting(readable { node, _ in stays(node) })
        return reachable.filter { node in
            guard let inventory = inventories[node] else { return false }
            return !inventory.lacks(of: plan).isDisjoint(inventory.isShort ? leaving : anywhere)
        }
    }

    /// `own`: this node's inventory.
    func status(of own: Inventory) -> ArchiveStatus.Part {
        var status = ArchiveStatus.Part()
        var diagnostics = ArchiveStatus.Diagnostics()
        guard let plan else { return status }
        status.first = plan.first
        status.lost = plan.lost.size
        status.missing = own.holes(in: plan).subtracting(plan.lost).size
        let all = configuration.members.compactMap { inventories[$0] }
        let kept = plan.kept(before: all.map(\.end).min() ?? 0)
        let nowhere = all.reduce(kept) { $0.subtracting($1.readable) }
        // Once all have reported, the leader records the rest as lost.
        if all.count < configuration.members.count { status.unavailable = nowhere.size }
        status.isShort = own.isShort
        status.isClusterShort = isShort
        status.isLimited = plan.limits.contains { $0.bytes > own.maxBytes || $0.bytes > 0 && $0.age > own.maxAge }

        let wanted = reporting.reduce(into: RangeSet<UInt64>()) { $0.formUnion($1.lacks(of: plan)) }.intersection(kept)
        let copied = positions(onMajorityOf: reporting.map(\.readable))
        diagnostics.underReplicated = wanted.subtracting(copied).subtracting(nowhere).size
        diagnostics.lostPositions = plan.lost
        diagnostics.acknowledged = plan.acknowledged.size
        diagnostics.oldestReadable = own.readable.ranges.first?.lowerBound ?? 0
        diagnostics.maxBytes = own.maxBytes
        diagnostics.maxAge = own.maxAge
        diagnostics.isBacklogged = own.isBacklogged
        diagnostics.refusesWrites = refusesWrites
        status.diagnostics = diagnostics
        return status
    }

    func positions(onMajorityOf sets: [RangeSet<UInt64>]) -> RangeSet<UInt64> {
        // Level n has the positions that are in at least n + 1 of the sets so far.
        var levels = Array(repeating: RangeSet<UInt64>(), count: majority)
        for set in sets {
            for level in levels.indices.reversed() {
                levels[level].formUnion(level == 0 ? set : levels[level - 1].intersection(set))
            }
        }
        return levels[levels.count - 1]
    }
}

extension ArchiveStatus.Part {
    /// The status of a node that has not looked at its files yet. It counts all positions before `end` as missing.
    init(ofStarting node: NodeID, _ plan: ArchivePlan, end: UInt64) {
        self.init()
        first = plan.first
        lost = plan.lost.size
        missing = plan.kept(before: end).size
        var diagnostics = ArchiveStatus.Diagnostics()
        diagnostics.lostPositions = plan.lost
        diagnostics.acknowledged = plan.acknowledged.size
        if let limits = plan.limits.first(where: { $0.node == node.rawValue }) {
            diagnostics.maxBytes = limits.bytes
            diagnostics.maxAge = limits.age
        }
        self.diagnostics = diagnostics
    }
}
