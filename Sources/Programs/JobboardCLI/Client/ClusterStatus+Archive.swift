import BoardRules
import CommandSupport
import Jobboard
import WireFormat

extension ClusterStatus {
    /// A line for each thing that operators should know about the archive.
    static func archive(_ reports: [Report]) -> [String] {
        let nodes = serving(reports)
        return (nodes.compactMap(\.archiveLimits) + ArchiveTrouble.all(among: nodes).map(\.text)).map { $0 + "\n" }
    }

    static func clusterShortage(_ nodes: [NodeStatus]) -> String? {
        bestInformed(nodes)?.archive.parts(where: \.isClusterShort).map {
            "no reachable node has room to spare for \($0), so posts will be refused"
        }
    }
}

extension NodeStatus {
    var archiveCopying: String? { archive.parts { $0.missing > 0 }.map { "node \(node) is still copying \($0)" } }

    var archiveShortage: String? { archive.parts(where: \.isShort).map { "node \(node) is short of space for \($0)" } }

    fileprivate var archiveLimits: String? {
        archive.parts(where: \.isLimited).map {
            "node \(node) has lower limits for \($0) than another voter, so older ones have fewer copies"
        }
    }
}
