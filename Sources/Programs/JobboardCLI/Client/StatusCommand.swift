import ArgumentParser
import BoardRules
import CommandSupport
import HTTPGateway
import Jobboard
import WireFormat

/// `jobboard status`.
struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the status of a cluster's nodes.",
        discussion: """
            Asks the given nodes, and the other members that they report. Exits with 5 if there is no leader or no majority is \
            serving; with --metrics, only if no node answered.

            Examples:
              jobboard status --config cluster.json
              jobboard status -o jsonl | jq .status.role
              jobboard status --metrics > jobboard.prom

            Manual: Docs/Operating.md#troubleshooting, Docs/Commands/Nodes.md#jobboard-status
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    @Flag(help: "Print Prometheus text.")
    var metrics = false

    @Flag(help: "Also compute the digest of each node's boards; it is equal on nodes that have applied the same entries.")
    var digest = false

    func validate() throws {
        if metrics, output.output != nil { throw ValidationError("--metrics can't be combined with --output") }
    }

    func run() async throws {
        let (addresses, _) = try cluster.addresses()
        let reports = try await cluster.withClient { client in
            let timeout = min(cluster.timeout, .seconds(3))
            let found = await ClusterStatus.survey(addresses, through: client, timeout: timeout)
            return digest ? await ClusterStatus.askDigests(found, through: client, timeout: cluster.timeout) : found
        }
        try Console.write(text(of: reports))
        // A scrape of a cluster in trouble is as good as any.
        guard !metrics || !reports.contains(where: { $0.status != nil }) else { return }
        if let failure = ClusterStatus.failure(reports) { throw failure }
    }

    private func text(of reports: [ClusterStatus.Report]) -> String {
        if metrics {
            return ClusterMetrics.text(reports.map { .init(address: $0.address, status: $0.status) })
        }
        return switch output.format {
        case .table: ClusterStatus.table(reports)
        case .json: "[" + reports.map(ClusterStatus.json).joined(separator: ",\n") + "]\n"
        case .jsonl: reports.map { ClusterStatus.json($0) + "\n" }.joined()
        case .id: reports.compactMap { $0.status.map { "\($0.node)\n" } }.joined()
        }
    }
}
