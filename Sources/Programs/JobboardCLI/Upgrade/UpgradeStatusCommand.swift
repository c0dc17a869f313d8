import ArgumentParser
import CommandSupport

/// `jobboard upgrade status`.
struct UpgradeStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show each node's version and formats, and whether going back is possible.",
        discussion: """
            A cluster keeps its format when its nodes are upgraded, until 'jobboard upgrade finalize'. With format 6 it can go \
            back to 0.6.0. In JSON, can_go_back says whether it can, and can_go_back_to names the release.

            Example:
              jobboard upgrade status --config cluster.json

            Manual: Docs/Upgrading.md#going-back
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let reports = try await ClusterStatus.ask(cluster)
        if reports.allSatisfy({ $0.status == nil }), let failure = ClusterStatus.failure(reports) { throw failure }
        let progress = UpgradeProgress(reports: reports)
        try output.print(progress.lines, ids: ["\(progress.format)"]) { progress.write(to: &$0) }
    }
}
