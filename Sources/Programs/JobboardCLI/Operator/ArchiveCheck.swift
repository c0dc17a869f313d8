import ArgumentParser
import BoardRules
import CommandSupport
import Primitives
import WireFormat

/// `jobboard check archive`.
struct ArchiveCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "archive", abstract: "Check that no finished jobs or events are lost or at risk.",
        discussion: """
            It is CRITICAL if a loss is not acknowledged (see 'jobboard acknowledge-loss'), or if only silent members may \
            have a part.

            It is a WARNING if fewer than a majority have a part, or if a node is copying, short of space or behind. A cluster \
            that keeps no archive is OK.

            Manual: Docs/Operating.md#the-archive
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: CheckOutput

    func result() async throws -> CheckResult { Self.result(for: try await ClusterStatus.ask(cluster)) }

    static func result(for reports: [ClusterStatus.Report]) -> CheckResult {
        let nodes = ClusterStatus.serving(ClusterStatus.ofMembers(reports))
        guard let view = ClusterStatus.bestInformed(nodes) else {
            return CheckResult(.unknown, ClusterStatus.failure(reports)?.message ?? "no node serves")
        }
        func figure(_ name: String, _ archive: ArchiveStatus?, _ value: (ArchiveStatus.Part) -> UInt64) -> CheckResult.Figure {
            .init(name: name, value: archive.map { archive in ArchivePart.allCases.reduce(0) { $0 + value(archive[$1]) } } ?? 0)
        }
        let detailed = ArchiveTrouble.detailed(among: nodes)
        let figures = [
            figure("lost", view.archive) { $0.lost }, figure("unacknowledged", view.archive) { $0.unacknowledged },
            figure("unavailable", view.archive) { $0.unavailable },
            figure("under_replicated", detailed) { $0.diagnostics?.underReplicated ?? 0 },
        ]
        let troubles = ArchiveTrouble.all(among: nodes) + unplanned(view, nodes)
        if let worst = troubles.map(\.state).max() {
            let ordered = troubles.filter { $0.state == worst } + troubles.filter { $0.state != worst }
            return CheckResult(worst, ordered.map(\.text).joined(separator: "; "), figures)
        }
        guard nodes.contains(where: { $0.role == .leader }) else {
            return CheckResult(.unknown, "no leader answers, so the copies of the archive can't be counted", figures)
        }
        guard let kept = view.archive.parts(where: { $0.first > 0 }) else {
            return CheckResult(.ok, "the voters keep no finished jobs or events", figures)
        }
        let remark = view.archive.parts { $0.lost > 0 } == nil ? "" : ", apart from an acknowledged loss"
        return CheckResult(.ok, "the archive of \(kept) is whole\(remark)", figures)
    }

    /// Without a plan, nothing is known about losses.
    private static func unplanned(_ view: NodeStatus, _ nodes: [NodeStatus]) -> [ArchiveTrouble] {
        let isUnplanned = ArchivePart.allCases.contains { part in
            view.archive[part].first == 0 && nodes.contains { $0.isVoter && (ArchiveLimits(of: $0, part)?.bytes ?? 0) > 0 }
        }
        guard isUnplanned else { return [] }
        return [ArchiveTrouble(state: .warning, text: "the members have yet to compare their archives")]
    }
}
