package import WireFormat

/// Which nodes hear each other, according to their statuses. A link counts as broken if any node says so.
package struct ClusterLinks: Sendable {
    private let broken: Set<BrokenLink>

    package init(_ statuses: [NodeStatus]) { broken = Set(statuses.flatMap(\.brokenLinks)) }

    /// Whether `node` and those of `nodes` with which it can exchange messages are at least `majority`.
    package func connects(_ node: UInt64, toMajority majority: Int, among nodes: [UInt64]) -> Bool {
        1 + nodes.count { $0 != node && reaches(node, $0) && reaches($0, node) } >= majority
    }

    /// Whether these voters can elect a leader, whichever of them have the newest entries.
    ///
    /// One node that is connected to a majority is not enough: those with a longer log refuse it, and may be unable to win
    /// themselves. But in a group where each is connected to a majority within the group, the one with the longest log wins.
    package func canElect(among voters: [UInt64], majority: Int) -> Bool {
        let group = voters.filter { connects($0, toMajority: majority, among: voters) }
        return !group.isEmpty && (group == voters || canElect(among: group, majority: majority))
    }

    /// A phrase for each pair of these nodes that can't exchange messages.
    package func faults(among nodes: [UInt64]) -> [String] {
        nodes.sorted().flatMap { one in nodes.sorted().filter { $0 > one }.compactMap { fault(one, $0) } }
    }

    private func fault(_ one: UInt64, _ other: UInt64) -> String? {
        switch (reaches(one, other), reaches(other, one)) {
        case (true, true): nil
        case (false, true): "node \(one) can't reach node \(other)"
        case (true, false): "node \(other) can't reach node \(one)"
        case (false, false): "nodes \(one) and \(other) can't reach each other"
        }
    }

    private func reaches(_ from: UInt64, _ to: UInt64) -> Bool { !broken.contains(BrokenLink(from: from, to: to)) }
}
