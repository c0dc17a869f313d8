import BoardRules
import CommandSupport
import WireFormat

/// Something about the archive that needs an operator's attention, as `status`, `check archive` and `backup` tell it.
struct ArchiveTrouble: Equatable {
    var state: CheckResult.State
    var text: String

    /// `nodes`: those that serve.
    static func all(among nodes: [NodeStatus]) -> [ArchiveTrouble] {
        let own =
            nodes.flatMap { [$0.archiveCopying, $0.archiveShortage, backlog(of: $0)] } + [ClusterStatus.clusterShortage(nodes)]
        var found = own.compactMap { $0.map { Self(state: .warning, text: $0) } }
        if detailed(among: nodes)?.parts(where: { $0.diagnostics?.refusesWrites == true }) != nil {
            let text = "posts and consumes are held back, since too few nodes can store the archive"
            found.append(Self(state: .warning, text: text))
        }
        return found + ofData(among: nodes)
    }

    /// What is lost or at risk.
    static func ofData(among nodes: [NodeStatus]) -> [ArchiveTrouble] {
        guard let archive = ClusterStatus.bestInformed(nodes)?.archive else { return [] }
        var found: [ArchiveTrouble] = []
        for part in ArchivePart.allCases.reversed() {
            let status = archive[part]
            if let few = detailed(among: nodes)?[part].diagnostics?.underReplicated, few > 0 {
                found.append(Self(state: .warning, text: "fewer than a majority of the voters have \(amount(few, of: part))"))
            }
            if status.unavailable > 0 {
                let text = "only silent members may have \(amount(status.unavailable, of: part))"
                found.append(Self(state: .critical, text: text + "; start them, or see 'jobboard declare-lost'"))
            }
            if status.unacknowledged > 0 { found.append(Self(state: .critical, text: loss(status, of: part))) }
        }
        return found
    }

    /// The best view that has details.
    static func detailed(among nodes: [NodeStatus]) -> ArchiveStatus? {
        ClusterStatus.bestInformed(nodes.filter(\.archive.hasDetails))?.archive
    }

    static func amount(_ positions: UInt64, of part: ArchivePart) -> String {
        "the \(part.contents) of \(Figures.grouped(positions)) position\(positions == 1 ? "" : "s")"
    }

    private static func loss(_ status: ArchiveStatus.Part, of part: ArchivePart) -> String {
        guard let diagnostics = status.diagnostics else { return "no member has \(amount(status.lost, of: part)): they are lost" }
        let news =
            diagnostics.acknowledged > 0 ? ", and \(Figures.grouped(status.unacknowledged)) of these positions are new" : ""
        return "no member has the \(part.contents) of \(diagnostics.lostPositions.asPositions): they are lost\(news); "
            + "see 'jobboard acknowledge-loss'"
    }

    private static func backlog(of node: NodeStatus) -> String? {
        guard node.archive.parts(where: { $0.diagnostics?.isBacklogged == true }) != nil else { return nil }
        return "the disk of node \(node.node) is behind with the archive, or fails to store it; see its log"
    }
}
