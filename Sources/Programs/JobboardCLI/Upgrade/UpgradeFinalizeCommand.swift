import ArgumentParser
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard upgrade finalize`.
struct UpgradeFinalizeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "finalize",
        abstract: "Raise the cluster to the newest format. This can't be undone.",
        discussion: """
            Run it when all nodes have the new version and you won't go back: older versions can neither open the data folders \
            nor join afterwards. All nodes must be serving. Read the changelog first, since a format may change rules.

            Nodes of 0.6.0 with an older format are raised to format 6, after which they can be upgraded.

            Example:
              jobboard upgrade finalize --config cluster.json --yes

            Manual: Docs/Upgrading.md#finalizing, Docs/Commands/Nodes.md#jobboard-upgrade-finalize
            """)

    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let reports = try await ClusterStatus.ask(cluster)
        if let failure = ClusterStatus.failure(reports) { throw failure }
        let progress = UpgradeProgress(reports: reports)
        let old = progress.format
        let new = progress.target
        if old < new {
            if let obstacle = progress.obstacle { throw obstacle }
            guard try confirmation.allows("raise the cluster from format \(old) to \(new), after which no node can be downgraded")
            else { return }
            try await cluster.withClient { try await raise(to: new, $0) }
        }
        try output.print(
            [old < new ? "the cluster now has format \(new)" : "the cluster already has format \(new)"], ids: ["\(new)"]
        ) {
            $0.field("old_format", UInt64(old))
            $0.field("format", UInt64(new))
        }
    }

    private func raise(to format: UInt16, _ client: JobboardClient) async throws {
        let deadline = ContinuousClock.now + cluster.timeout
        while try await !client.raiseFormat(to: format) {
            guard .now < deadline else {
                throw CommandFailure(
                    .outcomeUnknown, code: "unavailable", "the new format is not committed yet; see 'jobboard upgrade status'")
            }
            try await Task.sleep(for: .milliseconds(10))
        }
        // Until its folder has the format, an older version could still open it.
        let addresses = try cluster.addresses().addresses
        while .now < deadline {
            let reports = ClusterStatus.ofMembers(await ClusterStatus.ask(addresses, through: client, timeout: .seconds(1)))
            guard reports.contains(where: { $0.status?.formats.folder ?? format < format }) else { return }
            try await Task.sleep(for: .milliseconds(10))
        }
    }
}
