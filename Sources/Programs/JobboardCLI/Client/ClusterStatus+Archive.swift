import BoardRules
import CommandSupport
import Jobboard
import WireFormat

extension ClusterStatus {
    /// A line for each thing that operators should know about the archive.
    static func archive(_ reports: [Report]) -> [String] {
        let nodes = serving(reports)
        var lines = nodes.flatMap { [$0.archiveCopying, $0.archiveShortage, $0.archiveLimits] } + [clusterShortage(nodes)]
        for part in ArchivePart.allCases.reversed() {
            guard let status = bestInformed(nodes)?.archive[part] else { continue }
            func amount(_ count: UInt64) -> String { "the \(part.contents) of \(Figures.grouped(count)) positions" }
            if status.unavailable > 0 {
                lines.append(
                    "only silent members may have \(amount(status.unavailable)); start them, or see 'jobboard declare-lost'")
            }
            if status.lost > 0 { lines.append("no member has \(amount(status.lost)): they are lost") }
        }
        return lines.compactMap { $0.map { $0 + "\n" } }
    }

    static func clusterShortage(_ nodes: [NodeStatus]) -> String? {
        bestInformed(nodes)?.archive.parts(where: \.isClusterShort).map { "the cluster is losing its oldest \($0)" }
    }
}

extension NodeStatus {
    var archiveCopying: String? { archive.parts { $0.missing > 0 }.map { "node \(node) is still copying \($0)" } }

    var archiveShortage: String? { archive.parts(where: \.isShort).map { "node \(node) drops old \($0) for lack of space" } }

    fileprivate var archiveLimits: String? {
        archive.parts(where: \.isLimited).map {
            "node \(node) has lower limits for \($0) than another voter, so older ones have fewer copies"
        }
    }
}
