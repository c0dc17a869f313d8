import ArgumentParser
import BoardState
import NodeEngine
import NodeServer
import NodeStorage
import WireFormat

/// `jobboard backup verify`.
struct BackupVerifyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Check that a backup can be restored, and show what it holds.",
        discussion: """
            Checks every digest and rebuilds the boards in memory, which takes as much memory as a node. The state digest is the \
            one that 'jobboard status --digest' shows at the same entry. Exits with 1 if the backup is damaged, or lacks \
            details or results whose loss was not acknowledged before it was taken.

            Example:
              jobboard backup verify jobs.backup

            Manual: Docs/Backups.md
            """)

    @Argument(help: ArgumentHelp("The backup; - for standard input.", valueName: "file"), completion: .file())
    var file: String

    @OptionGroup var output: OutputOptions

    func run() async throws {
        let backup = try BackupInput(path: file).replay(settings: ClusterConfiguration.singleNode().engineSettings())
        let digest = JSONWriter.hex(Fingerprint.of(backup.state.machine))
        let lines = BackupText.lines(backup.header, bytes: backup.bytes) + BackupText.lines(backup.state, digest: digest)
        BackupText.warnOfGaps(in: backup)
        try output.print(lines + ["the backup is intact"], ids: [file]) { json in
            BackupText.write(backup.header, bytes: backup.bytes, to: &json)
            BackupText.write(backup.state, to: &json)
            json.field("state_digest", digest)
        }
        try BackupLosses(in: backup).check("the backup can be restored")
    }
}
