import BoardState
import Consensus
import WireFormat

/// What follows for one part of the archive from the members' recent reports.
struct ArchiveSurvey: Sendable {
    typealias Holding = ArchiveReport.Holding

    let configuration: Configuration
    let plan: ArchivePlan?
    /// Of the members that have reported recently.
    let holdings: [NodeID: Holding]

    /// The voters that store this part. A silent one does unless the plan says otherwise.
    private var keepers: [NodeID] {
        configuration.voters.filter { voter in
            if let holding = holdings[voter] { return holding.maxBytes > 0 || holding.isBacklogged }
            return plan?.limits.first { $0.node == voter.rawValue }?.bytes != 0
        }
    }

    /// An even number of keepers remains when some voters keep nothing. Half of them are then enough, or one of three nodes
    /// could hold back writes.
    var majority: Int { max(1, (keepers.count + 1) / 2) }

    private var reporting: [Holding] { keepers.compactMap { holdings[$0] } }

    var syncedByMajority: RangeSet<UInt64> { positions(onMajorityOf: reporting.map(\.synced)) }

    /// Whether posts and consumes must wait. A node that is short of space makes no copies, so it doesn't help one that is
    /// behind.
    var holdsBackWrites: Bool {
        reporting.contains(where: \.isBacklogged) && reporting.count { !$0.isBacklogged && !$0.isShort } < majority
    }

    /// The members on whose copies a node that is short of space may rely. A learner counts only if no voter has room, since its
    /// change may be cancelled.
    var nodesWithRoom: [NodeID] {
        let voters = configuration.voters.filter { holdings[$0]?.hasRoom == true }
        return voters.isEmpty ? configuration.learners.map(\.id).filter { holdings[$0]?.hasRoom == true } : voters
    }

    /// No reachable node has room to spare.
    var isShort: Bool { reporting.contains(where: \.isShort) && nodesWithRoom.isEmpty }

    /// The positions that a member with room holds or is about to store. Empty if no such member is heard.
    var reliable: RangeSet<UInt64> {
        let roomy = nodesWithRoom.compactMap { holdings[$0] }
        guard let plan, plan.isKept, let end = roomy.map(\.end).max() else { return RangeSet() }
        return roomy.reduce(RangeSet(end..<UInt64.max)) { $0.union($1.held) }.intersection(plan.kept(before: .max))
    }

    /// The members that a change of voters must wait for, since it would otherwise cost copies.
    func lacking(among reachable: [NodeID]) -> [NodeID] {
        func held(by isMeant: (NodeID, Holding) -> Bool) -> RangeSet<UInt64> {
            reachable.reduce(into: RangeSet()) { all, node in
                if let holding = holdings[node], isMeant(node, holding) { all.formUnion(holding.held) }
            }
        }
        let stays = configuration.finalVoters.contains
        let anywhere = held { _, _ in true }
        let leaving = held { node, _ in !stays(node) }.subtracting(held { node, _ in stays(node) })
        return reachable.filter { node in
            guard let holding = holdings[node] else { return false }
            return !holding.lacks(of: plan).isDisjoint(holding.isShort ? leaving : anywhere)
        }
    }

    /// `own`: this node's holding.
    func status(of own: Holding) -> ArchiveStatus.Part {
        var (status, details) = (ArchiveStatus.Part(), ArchiveStatus.Details())
        guard let plan else { return status }
        (status.first, status.lost, status.missing) = (
            plan.first, plan.lost.size, own.holes(in: plan).subtracting(plan.lost).size
        )
        let all = configuration.members.compactMap { holdings[$0] }
        let kept = plan.kept(before: all.map(\.end).min() ?? 0)
        let nowhere = all.reduce(kept) { $0.subtracting($1.held) }
        // Once all have reported, the leader records the rest as lost.
        if all.count < configuration.members.count { status.unavailable = nowhere.size }
        (status.isShort, status.isClusterShort) = (own.isShort, isShort)
        status.isLimited = plan.limits.contains { $0.bytes > own.maxBytes || $0.bytes > 0 && $0.age > own.maxAge }

        let wanted = reporting.reduce(into: RangeSet<UInt64>()) { $0.formUnion($1.lacks(of: plan)) }.intersection(kept)
        let copied = positions(onMajorityOf: reporting.map(\.held))
        details.underReplicated = wanted.subtracting(copied).subtracting(nowhere).size
        (details.lostPositions, details.acknowledged) = (plan.lost, plan.acknowledged.size)
        (details.oldestHeld, details.maxBytes, details.maxAge) = (
            own.held.ranges.first?.lowerBound ?? 0, own.maxBytes, own.maxAge
        )
        (details.isBacklogged, details.holdsBackWrites) = (own.isBacklogged, holdsBackWrites)
        status.details = details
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
    /// Of a node that has not looked at its files yet. It counts all positions before `end` as missing.
    init(ofStarting node: NodeID, _ plan: ArchivePlan, end: UInt64) {
        self.init()
        (first, lost, missing) = (plan.first, plan.lost.size, plan.kept(before: end).size)
        var details = ArchiveStatus.Details()
        (details.lostPositions, details.acknowledged) = (plan.lost, plan.acknowledged.size)
        if let limits = plan.limits.first(where: { $0.node == node.rawValue }) {
            (details.maxBytes, details.maxAge) = (limits.bytes, limits.age)
        }
        self.details = details
    }
}
