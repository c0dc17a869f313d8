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
              jobboard backup jobs.backup --from 2 --rate 20MB
              jobboard backup jobs.backup --data /var/lib/jobboard
              jobboard backup verify jobs.backup
            """,
        subcommands: [BackupCreateCommand.self, BackupInspectCommand.self, BackupVerifyCommand.self],
        defaultSubcommand: BackupCreateCommand.self)
}
