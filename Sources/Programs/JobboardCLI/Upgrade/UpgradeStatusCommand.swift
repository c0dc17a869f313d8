import ArgumentParser
import CommandSupport
import Consensus

/// `jobboard upgrade status`.
struct UpgradeStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show each node's version and formats, and whether going back is possible.",
        discussion: """
            A cluster keeps its format when its nodes are upgraded, until 'jobboard upgrade finalize'. With format 1 it can go \
            back to 0.1.0, with format 2 to 0.2.0, and so on up to 0.5.0. In JSON, can_go_back_to names that release; \
            can_go_back is true only for 0.1.0.

            Example:
              jobboard upgrade status --config cluster.json

            Manual: Docs/Upgrading.md#going-back
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let reports = try await ClusterStatus.ask(cluster)
        if reports.allSatisfy({ $0.status == nil }), let failure = ClusterStatus.failure(reports) { throw failure }
        let (progress, wanted) = (UpgradeProgress(reports: reports), DataFormat.newest.rawValue)
        try output.print(progress.lines(wanted: wanted), ids: ["\(progress.format)"]) { progress.write(wanted: wanted, to: &$0) }
    }
}
