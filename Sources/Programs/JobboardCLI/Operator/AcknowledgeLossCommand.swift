import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard acknowledge-loss`.
struct AcknowledgeLossCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "acknowledge-loss",
        abstract: "End the warnings about finished jobs and events that are lost.",
        discussion: """
            'status', 'backup', 'check archive' and the alert JobboardArchiveLost tell of a loss until you acknowledge it. This \
            covers only the positions that the command names, so a later loss is reported again. It brings nothing back: keep \
            the backups from before the loss. Afterwards 'erase-purged' also erases the jobs that are withheld because a purge \
            may have been among the lost positions.

            Example:
              jobboard acknowledge-loss --dry-run

            Manual: Docs/Operating.md#lost-results
            """)

    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    typealias Loss = (part: ArchivePart, positions: RangeSet<UInt64>)

    func run() async throws {
        let losses = try Self.losses(in: try await ClusterStatus.leadersArchive(cluster))
        guard try losses.isEmpty || confirmation.allows("acknowledge the loss of \(Self.text(losses))") else { return }
        for (part, positions) in losses {
            try await cluster.repeatUntilDone(.acknowledgeLoss(part, positions), recording: "the acknowledgement")
        }
        let line = losses.isEmpty ? "there is no loss to acknowledge" : "acknowledged the loss of \(Self.text(losses))"
        try output.print([line], ids: []) { json in
            for part in ArchivePart.allCases {
                json.key(part.name)
                json.write(PositionRange.all(in: losses.first { $0.part == part }?.positions ?? RangeSet()))
            }
        }
    }

    /// The lost positions of each part that has some which are not acknowledged.
    static func losses(in archive: ArchiveStatus) throws(JobboardError) -> [Loss] {
        var losses: [Loss] = []
        for part in ArchivePart.allCases.reversed() where archive[part].unacknowledged > 0 {
            guard let diagnostics = archive[part].diagnostics else { throw JobboardError.olderCluster }
            losses.append((part, diagnostics.lostPositions))
        }
        return losses
    }

    static func text(_ losses: [Loss]) -> String {
        losses.map { "the \($0.part.contents) of \($0.positions.asPositions)" }.joined(separator: ", and ")
    }
}
