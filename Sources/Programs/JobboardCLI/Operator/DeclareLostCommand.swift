import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard declare-lost`.
struct DeclareLostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "declare-lost",
        abstract: "Stop waiting for finished jobs and events that only silent members have.",
        discussion: """
            Until then, reads that need them fail as unavailable, and bulk purges and backups can't finish. Afterwards such jobs \
            are forgotten. If a member returns with them, they count again, so repeat any bulk purge that ran meanwhile.

            For ten minutes, it also lets you remove a silent member that may have the only copy of a held job's details.

            Example:
              jobboard declare-lost --dry-run

            Manual: Docs/Operating.md#the-archive
            """)

    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let archive = try await ClusterStatus.leadersArchive(cluster)
        let parts = archive.parts { $0.unavailable > 0 }
        guard try confirmation.allows("record as lost the \(parts ?? "parts of the archive") that only silent members may have")
        else { return }
        try await cluster.repeatUntilDone(.declareLost, recording: "the loss")
        try output.print([parts.map { "recorded the missing \($0) as lost" } ?? "nothing waits for silent members"], ids: []) {
            json in
            for part in ArchivePart.allCases { json.field(part.name, archive[part].unavailable) }
        }
    }
}

extension ClusterStatus {
    /// Throws unless the cluster serves.
    static func leadersArchive(_ cluster: ClusterOptions) async throws -> ArchiveStatus {
        let reports = try await ask(cluster)
        if let failure = failure(reports) { throw failure }
        return bestInformed(serving(reports))?.archive ?? ArchiveStatus()
    }
}

extension ClusterOptions {
    /// Repeats a step until the leader has recorded `what`, or the timeout has passed.
    func repeatUntilDone(_ step: MaintenanceStep, recording what: String) async throws {
        try await withClient { client in
            let deadline = ContinuousClock.now + timeout
            while try await !client.maintain(step) {
                guard .now < deadline else {
                    throw CommandFailure(
                        .outcomeUnknown, code: "unavailable", "\(what) is not recorded yet; see 'jobboard status'")
                }
                try await Task.sleep(for: .milliseconds(100))
            }
        }
    }
}
