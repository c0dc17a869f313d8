import Primitives
package import WireFormat

/// Whether the cluster can do without a node, judged by the nodes' statuses. See `Docs/Design/Health.md#stopping-a-node`.
package struct StopVerdict: Sendable, Equatable {
    package enum Answer: Sendable {
        case approved
        /// Keeping the node running can't help.
        case indifferent
        case refused
    }

    private static let maxBehind: UInt64 = 10_000

    package let answer: Answer
    package let reason: String
    /// Only broken links stand in the way of an approval.
    package let isDueToLinks: Bool

    private init(_ answer: Answer, _ reason: String, links: [String] = []) {
        self.answer = answer
        self.reason = ([reason] + links).joined(separator: "; ")
        isDueToLinks = !links.isEmpty
    }

    /// `serving`: the statuses of the nodes that take part in the cluster. `hasAnswered`: the node itself has sent a status,
    /// whether it serves or not. Returns nil if no node serves.
    package static func of(stopping node: UInt64, serving: [NodeStatus], hasAnswered: Bool) -> StopVerdict? {
        guard let view = NodeStatus.bestInformed(among: serving) else { return nil }
        let voters = view.members.map(\.node)
        let changing = StopVerdict(.refused, "the voters are changing")
        let isServing = serving.contains { $0.node == node }
        guard voters.contains(node) else {
            return isServing && view.isLeavingUncommitted(node) ? changing : StopVerdict(.approved, "node \(node) is not a voter")
        }
        guard voters.count > 1 else { return StopVerdict(.indifferent, "node \(node) is the only voter") }
        let majority = voters.count / 2 + 1
        let running = serving.map(\.node).filter(voters.contains)
        let lost = "the quorum is already lost"
        // A leader has a quorum, even if the other voters' statuses are missing.
        guard view.heardLeader != nil || running.count >= majority else { return StopVerdict(.indifferent, lost) }
        guard hasAnswered ? isServing : view.hears(node) else { return StopVerdict(.approved, "node \(node) is not serving") }
        guard view.membership?.phase != .switching else { return changing }

        let sick = HealthStatus.SickNode.all(in: serving).filter { $0.node != node }
        let remaining = serving.filter { $0.node != node && voters.contains($0.node) && keepsUp($0, with: view) }.map(\.node)
            .filter { voter in !sick.contains { $0.node == voter } }
        let summary = "without node \(node), \(remaining.count) of \(voters.count) voters would serve"
        guard remaining.count >= majority else {
            let absent = voters.filter { $0 != node && !remaining.contains($0) }
            return StopVerdict(.refused, "\(summary); wait for \(absent.asNodes)" + sick.map { "; \($0.text)" }.joined())
        }

        let links = ClusterLinks(serving)
        // A leader that keeps its majority needs no election, and so no links between its followers.
        let keepsLeader = remaining.contains {
            $0 == view.heardLeader && links.connects($0, toMajority: majority, among: remaining)
        }
        if keepsLeader || links.canElect(among: remaining, majority: majority) { return StopVerdict(.approved, summary) }
        guard view.heardLeader != nil || running.contains(where: { links.connects($0, toMajority: majority, among: running) })
        else { return StopVerdict(.indifferent, lost, links: links.faults(among: running)) }
        let isolation = "without node \(node), too few voters would hear each other to elect a leader"
        return StopVerdict(.refused, isolation, links: links.faults(among: remaining))
    }

    private static func keepsUp(_ voter: NodeStatus, with view: NodeStatus) -> Bool {
        let lag: UInt64 = view.commit - min(view.commit, voter.applied)
        return voter.heardLeader == view.heardLeader && voter.headroom != .exhausted && lag <= maxBehind
            && voter.backlog?.missing ?? 0 == 0
    }
}

extension NodeStatus {
    fileprivate func hears(_ voter: UInt64) -> Bool { members.contains { $0.node == voter && $0.reachable } }

    fileprivate var heardLeader: UInt64? { leader.flatMap { hears($0) ? $0 : nil } }

    /// Until a voter's leaving is committed, the others may still need a majority of the former voters.
    fileprivate func isLeavingUncommitted(_ voter: UInt64) -> Bool {
        membership.map { $0.role(of: voter) == .leaving && commit < $0.index } ?? false
    }
}
