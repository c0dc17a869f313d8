import ArgumentParser
import CommandSupport
import WireFormat

/// `jobboard check details`.
struct DetailsCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "details", abstract: "Check that the nodes have all large details, and room for more.",
        discussion: """
            It is a WARNING while a node copies details from its peers, or if more than 80 % of backlog_bytes is used. It is \
            CRITICAL while large posts are refused, or jobs are held because no reachable node has their details.

            Manual: Docs/Operating.md#large-details
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: CheckOutput

    func result() async throws -> CheckResult { Self.result(for: try await ClusterStatus.ask(cluster)) }

    static func result(for reports: [ClusterStatus.Report]) -> CheckResult {
        guard let leader = ClusterStatus.leader(reports) else {
            return CheckResult(.unknown, ClusterStatus.failure(reports)?.message ?? "no leader answered")
        }
        let backlog = leader.backlog ?? BacklogStatus()
        let critical = [backlog.heldText, backlog.refusalText].compactMap(\.self)
        let lacking = ClusterStatus.lackingDetails(reports)
        let isNearLimit = backlog.limit > 0 && backlog.bytes > backlog.limit / 5 * 4
        let limit = backlog.limit > 0 ? " of \(Figures.bytes(backlog.limit))" : ""
        return CheckResult(
            !critical.isEmpty ? .critical : isNearLimit || !lacking.isEmpty ? .warning : .ok,
            (critical + lacking + ["large details take \(Figures.bytes(backlog.bytes))\(limit)"]).joined(separator: "; "),
            [.init(name: "bytes", value: backlog.bytes, unit: "B"), .init(name: "held", value: backlog.heldCount)])
    }
}
