import ArgumentParser
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard check lag`.
struct LagCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "lag", abstract: "Check that all nodes serve, and how far the slowest is behind.",
        discussion: """
            The lag is the number of committed log entries that a node has not applied. A node that is down, sick, repairing or \
            still copying data is a WARNING; no leader or no majority is CRITICAL.

            Manual: Docs/Operating.md#a-node-is-sick
            """)

    @Option(name: .shortAndLong, help: ArgumentHelp("WARNING if a node is more entries behind than this.", valueName: "number"))
    var warning: UInt64 = 10_000

    @Option(name: .shortAndLong, help: ArgumentHelp("CRITICAL if a node is more entries behind than this.", valueName: "number"))
    var critical: UInt64?

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: CheckOutput

    func result() async throws -> CheckResult { result(for: try await ClusterStatus.ask(cluster)) }

    func result(for reports: [ClusterStatus.Report]) -> CheckResult {
        if let failure = ClusterStatus.failure(reports) { return CheckResult(.critical, failure.message) }
        let reports = ClusterStatus.ofMembers(reports)
        let serving = ClusterStatus.serving(reports)
        let commit = serving.map(\.commit).max() ?? 0
        let hidden = ClusterStatus.hidden(reports)
        let stored = ClusterStatus.bestInformed(serving)?.members.filter { hidden.contains($0.node) }.map(\.durable) ?? []
        let lag = commit - min(commit, (serving.map(\.applied) + stored).min() ?? commit)
        let count = serving.count + hidden.count
        let remark = hidden.isEmpty ? "" : "; \(hidden.asNodes): \(ClusterStatus.hiddenText)"
        var absent = reports.filter { !$0.isHidden }.compactMap { report in
            let idle = report.status.flatMap { status in
                status.role == .repairing
                    ? "repairing"
                    : status.generation != serving.first?.generation
                        ? "other generation" : serving.contains(status) ? nil : "other cluster"
            }
            return (idle ?? report.trouble?.rawValue).map { "; \(report.name): \($0)" }
        }
        absent += ClusterStatus.sick(reports).map { "; \($0.text)" }
        absent += (serving.compactMap(\.archiveCopying) + ClusterStatus.unlisted(reports)).map { "; \($0)" }
        absent += ClusterStatus.lackingDetails(reports).map { "; \($0)" }
        // All nodes may serve despite these. Whether one can be stopped is for `check quorum` to say.
        let links = ClusterStatus.brokenLinks(reports).map { "; \($0)" }
        let summary = "\(count) of \(reports.count) nodes serve, lag \(lag)" + remark + (absent + links).joined()
        return CheckResult(
            absent.isEmpty ? .ok : .warning, summary,
            [
                .init(name: "lag", value: lag, warning: warning, critical: critical),
                .init(name: "serving", value: UInt64(count)),
            ])
    }
}
