import ArgumentParser
import EventLog

/// `jobboard backup inspect`.
struct BackupInspectCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "inspect",
        abstract: "Show where and when a backup was taken.",
        discussion: """
            Checks only the header and the size of the file; 'jobboard backup verify' checks the rest. Of two backups of one \
            cluster and generation, the more recent one has the higher term in its last entry, or the same term and the higher \
            index.

            Example:
              jobboard backup inspect jobs.backup

            Manual: Docs/Backups.md#a-lost-quorum
            """)

    @Argument(help: ArgumentHelp("The backup; - for standard input.", valueName: "file"), completion: .file())
    var file: String

    @OptionGroup var output: OutputOptions

    func run() async throws {
        let (header, bytes) = try BackupInput(path: file).header()
        try output.print(BackupText.lines(header, bytes: bytes), ids: [file]) { BackupText.write(header, bytes: bytes, to: &$0) }
    }
}
