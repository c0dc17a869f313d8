import CommandSupport
import Jobboard
import WireFormat

/// Nodes that answer under one name may belong to several clusters.
extension ClusterStatus {
    private static func running(_ reports: [Report]) -> [NodeStatus] {
        reports.compactMap(\.status).filter { $0.role != .repairing }
    }

    /// The nodes that take part in the cluster that a client would choose. Earlier versions name only their generation; then the
    /// larger group counts.
    static func serving(_ reports: [Report]) -> [NodeStatus] {
        let running = running(reports)
        let chosen = ClusterChoice.best(
            of: running.compactMap { status in
                status.history.map { ClusterChoice.Answer(address: "", history: $0, hasLeader: status.leader != nil) }
            })
        let leader = running.first { $0.role == .leader && $0.belongs(to: chosen, ledBy: nil) }?.node
        let admitted = running.filter { $0.belongs(to: chosen, ledBy: leader) }
        return Dictionary(grouping: admitted, by: \.generation).max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.value
            ?? []
    }

    /// Nil unless two clusters have a leader.
    static func twoClusters(_ reports: [Report]) -> CommandFailure? {
        let serving = serving(reports)
        let leaders = serving.filter { $0.role == .leader }
        guard let own = serving.lazy.compactMap(\.leader).first else { return nil }
        let rival =
            leaders.first { rival in leaders.contains { $0.membership?.role(of: rival.node) == .outside } }?.node
            ?? running(reports).first { $0.leader != nil && !serving.contains($0) }?.node
            ?? serving.flatMap(\.rivals).first(where: \.isServing)?.node
        guard let rival else { return nil }
        let other = leaders.first { $0.node != rival }?.node ?? own
        return CommandFailure(
            .unavailable, code: "two_clusters",
            "nodes \(min(other, rival)) and \(max(other, rival)) serve separate clusters, each with its own jobs; see their logs"
        )
    }

    /// Lines about nodes that refuse each other; mostly none.
    static func histories(_ reports: [Report]) -> String {
        let running = running(reports)
        let serving = serving(reports)
        var lines = reports.compactMap(\.status).filter { !$0.rivals.isEmpty }.map {
            "node \($0.node) refuses \($0.rivals.map(\.node).asNodes): same cluster name, but another history"
        }
        if Set(running.map(\.generation)).count > 1 {
            lines.append(
                "the nodes come from different restores and refuse each other: "
                    + running.map { "node \($0.node) has generation \($0.generation)" }.joined(separator: ", "))
        } else {
            lines += reports.filter { $0.status.map { running.contains($0) && !serving.contains($0) } ?? false }
                .map { "\($0.name) at \($0.address) belongs to another cluster" }
        }
        return lines.map { "\($0)\n" }.joined()
    }
}

extension NodeStatus {
    /// A node without the cluster's mark may only lag, unless it leads or follows another leader.
    func belongs(to cluster: ClusterHistory?, ledBy own: UInt64?) -> Bool {
        guard let cluster, let history, !cluster.admits(history) else { return true }
        return cluster.mayBeAhead(of: history) && role != .leader && (leader == nil || leader == own)
    }
}
