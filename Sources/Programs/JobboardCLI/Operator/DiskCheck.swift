import ArgumentParser
import CommandSupport
import Jobboard
import Primitives
import WireFormat

/// `jobboard check disk`.
struct DiskCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "disk", abstract: "Check the disk headroom of all nodes.",
        discussion: """
            A node is a WARNING if its headroom is low, if it does not answer, or if it is short of space for finished jobs \
            or events. A node that is using up its reserve is CRITICAL.

            Manual: Docs/Operating.md#a-full-disk, Docs/Commands/Nodes.md#jobboard-check-disk
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: CheckOutput

    func result() async throws -> CheckResult { Self.result(for: try await ClusterStatus.ask(cluster)) }

    static func result(for reports: [ClusterStatus.Report]) -> CheckResult {
        let reports = ClusterStatus.ofMembers(reports)
        let answers = reports.compactMap(\.status)
        guard let least = answers.map(\.headroom).min() else { return CheckResult(.unknown, "no node answered") }
        var parts = reports.map { "\($0.name): \($0.troubleText ?? $0.status?.headroom.description ?? "")" }
        if answers.contains(where: \.clusterHeadroom.isShort) { parts.append("posts are refused") }
        let shortages = answers.compactMap(\.archiveShortage) + [ClusterStatus.clusterShortage(answers)].compactMap(\.self)
        parts += shortages
        return CheckResult(
            least.isShort ? .critical : least == .low || !shortages.isEmpty || answers.count < reports.count ? .warning : .ok,
            parts.joined(separator: ", "), answers.map { .init(name: "log_\($0.node)", value: $0.diskBytes, unit: "B") })
    }
}
