import ArgumentParser
import BoardRules

/// `jobboard bulk`: changes to all jobs that match a filter.
struct BulkCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bulk",
        abstract: "Restore, retry, trash, purge or change all jobs that match a filter.",
        discussion: """
            The cluster carries the operation out in the background, also if this command or a node ends. Each job is changed \
            at most once. Claimed jobs are never touched, and neither are jobs that are posted later.

            Examples:
              jobboard bulk retry 'name=resize failure~timeout' --dry-run
              jobboard bulk retry 'name=resize failure~timeout' --rate 50 --wait
              jobboard bulk list
            """,
        subcommands: [
            BulkRestoreCommand.self, BulkRetryCommand.self, BulkTrashCommand.self, BulkPurgeCommand.self, BulkSetCommand.self,
            BulkListCommand.self, BulkCancelCommand.self,
        ])
}

/// `jobboard bulk restore`.
struct BulkRestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Put all matching jobs from the trash back on the board.",
        discussion: """
            Each returns to its old place, as with 'jobboard restore'.

            Example:
              jobboard bulk restore 'name=resize failures>=5' --board media --rate 100
            """)

    @OptionGroup var bulk: BulkSelection

    func run() async throws { try await bulk.run(.restore) }
}

/// `jobboard bulk retry`.
struct BulkRetryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "retry",
        abstract: "Run matching jobs again: out of the trash, or without the rest of their pause.",
        discussion: """
            Jobs in the trash are restored. Jobs that wait and have ever failed or lost a claim can be claimed at once, even \
            if they were given another delay since. Other delayed jobs keep waiting.

            Example:
              jobboard bulk retry 'failure~"connection refused"' --rate 50 --wait
            """)

    @OptionGroup var bulk: BulkSelection

    func run() async throws { try await bulk.run(.retry) }
}

/// `jobboard bulk trash`.
struct BulkTrashCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "trash",
        abstract: "Move all unclaimed jobs that match to the trash.",
        discussion: """
            A --reason replaces the text of each job's last failure.

            Example:
              jobboard bulk trash 'tag=customer:7' --reason 'customer has left'
            """)

    @OptionGroup var bulk: BulkSelection

    func run() async throws { try await bulk.run(.trash) }
}

/// `jobboard bulk purge`.
struct BulkPurgeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "purge",
        abstract: "Delete all matching jobs from the trash for good.",
        discussion: """
            Complete jobs are deleted only if the filter asks for them with 'state=complete'.

            Example:
              jobboard bulk purge 'age>=30d' --yes
            """)

    @OptionGroup var bulk: BulkSelection

    func run() async throws { try await bulk.run(.purge) }
}

/// `jobboard bulk set`.
struct BulkSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change all unclaimed jobs that match.",
        discussion: """
            Example:
              jobboard bulk set 'name=invoice age>=1h' --priority high
            """)

    @OptionGroup var change: ChangeOptions
    @OptionGroup var bulk: BulkSelection

    func run() async throws { try await bulk.run(.set(change.changes)) }
}
