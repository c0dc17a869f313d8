package import Primitives

/// Which voters a node finds sick.
package struct HealthStatus: Sendable, Equatable {
    package struct SickNode: Sendable, Equatable {
        package var node: UInt64
        package var sickness: Sickness

        package init(node: UInt64, sickness: Sickness) {
            self.node = node
            self.sickness = sickness
        }

        package var text: String { "node \(node) is sick: \(sickness.text)" }
    }

    /// Sorted by node.
    package var sick: [SickNode]
    /// The other voters are a majority.
    package var hasHealthyMajority: Bool

    package init(sick: [SickNode] = [], hasHealthyMajority: Bool = true) {
        self.sick = sick
        self.hasHealthyMajority = hasHealthyMajority
    }

    package func sickness(of node: UInt64) -> Sickness? { sick.first { $0.node == node }?.sickness }
}

extension NodeStatus {
    /// Why clients should use other nodes. Nil while the cluster can't do without this one, so a serving majority stays ready.
    package var reasonToAvoid: Sickness? { health.hasHealthyMajority ? health.sickness(of: node) : nil }
}

extension HealthStatus.SickNode {
    /// The cluster's sick voters: those that its leader finds, and those that find themselves sick. A silent voter is
    /// rather down or being repaired, unless it has a status here or is among the `hidden` ones, which are known to run.
    package static func all(in statuses: [NodeStatus], hidden: [UInt64] = []) -> [Self] {
        let leader = statuses.filter { $0.role == .leader }.max { $0.term < $1.term }
        let own = statuses.flatMap { status in status.health.sick.filter { $0.node == status.node } }
        let found = leader?.health.sick.filter { other in !own.contains { $0.node == other.node } } ?? []
        let running = statuses.map(\.node) + hidden
        return (own + found).filter { running.contains($0.node) || $0.sickness != .silent }.sorted { $0.node < $1.node }
    }
}
