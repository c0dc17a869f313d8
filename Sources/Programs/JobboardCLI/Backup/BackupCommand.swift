import ArgumentParser

/// `jobboard backup`.
struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Back up a cluster to a file, or check a backup.",
        usage: """
            jobboard backup <file> [<options>]
            jobboard backup inspect|verify <file>
            """,
        discussion: """
            'jobboard backup create --help' lists the options for taking one. 'jobboard restore-backup' restores it.

            Examples:
              jobboard backup jobs.backup
              jobboard backup verify jobs.backup

            Manual: Docs/Backups.md
            """,
        subcommands: [BackupCreateCommand.self, BackupInspectCommand.self, BackupVerifyCommand.self],
        defaultSubcommand: BackupCreateCommand.self)
}
