import ArgumentParser
import BoardRules

/// `jobboard bulk`: changes to all jobs that match a filter.
struct BulkCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bulk",
        abstract: "Restore, retry, cancel, trash, purge or change all jobs that match a filter.",
        discussion: """
            The cluster runs the operation in the background, even if this command exits or a node fails.

            Examples:
              jobboard bulk retry 'name=resize failure~timeout' --dry-run
              jobboard bulk retry 'name=resize failure~timeout' --rate 50 --wait
              jobboard bulk list

            Manual: Docs/Jobs.md#changing-many-jobs-at-once
            """,
        subcommands: [
            BulkRestoreCommand.self, BulkRetryCommand.self, BulkCancelJobsCommand.self, BulkTrashCommand.self,
            BulkPurgeCommand.self, BulkSetCommand.self,
            BulkListCommand.self, BulkCancelCommand.self,
        ])
}

/// `jobboard bulk restore`.
struct BulkRestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restore all matching jobs from the trash.",
        discussion: """
            Each job returns to its original position, as with 'jobboard restore'. Jobs whose --on-trash job was posted, and \
            jobs that have gone on after a failed step, are skipped, unless you choose --afresh, --from-step or --keep-steps. \
            With those, this command restores the jobs one by one and prints them, so it must run to its end.

            Cancelled jobs, and those whose outcome is unknown, stay in the trash unless the filter has 'failure~cancelled' \
            or 'failure~unknown'.

            Example:
              jobboard bulk restore 'name=resize failures>=5' --board media --rate 100

            Manual: Docs/JobRules.md#bulk-operations
            """)

    @OptionGroup var bulk: BulkSelection

    @Flag(help: "Also restore the jobs that were trashed because these had failed.")
    var withDependants = false

    @OptionGroup var steps: ResetOptions

    func validate() throws { try steps.validate(forMany: bulk.options) }

    func run() async throws { try await bulk.run(.restore, withDependants: withDependants, reset: steps.reset) }
}

/// `jobboard bulk retry`.
struct BulkRetryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "retry",
        abstract: "Retry matching jobs now: restore them from the trash, or skip their or their steps' backoff.",
        discussion: """
            Cancelled jobs, and those whose outcome is unknown, stay in the trash unless the filter has 'failure~cancelled' \
            or 'failure~unknown'.

            Examples:
              jobboard bulk retry 'failure~"connection refused"' --rate 50 --wait
              jobboard bulk retry 'name=extract' --with-dependants

            Manual: Docs/JobRules.md#bulk-operations
            """)

    @OptionGroup var bulk: BulkSelection

    @Flag(help: "Also restore the jobs that were trashed because these had failed.")
    var withDependants = false

    func run() async throws { try await bulk.run(.retry, withDependants: withDependants) }
}

/// `jobboard bulk cancel-jobs`.
struct BulkCancelJobsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel-jobs",
        abstract: "Cancel all matching jobs, whether they wait or run.",
        discussion: """
            Each job moves to the trash, as with 'jobboard cancel'.

            Example:
              jobboard bulk cancel-jobs 'tag=customer:7' --yes --wait

            Manual: Docs/JobRules.md#bulk-operations
            """)

    @OptionGroup var bulk: BulkSelection

    func run() async throws { try await bulk.run(.cancel) }
}

/// `jobboard bulk trash`.
struct BulkTrashCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "trash",
        abstract: "Move all matching unclaimed jobs to the trash.",
        discussion: """
            --reason replaces each job's last failure message.

            Example:
              jobboard bulk trash 'tag=customer:7' --reason 'customer has left'

            Manual: Docs/JobRules.md#bulk-operations
            """)

    @OptionGroup var bulk: BulkSelection

    func run() async throws { try await bulk.run(.trash) }
}

/// `jobboard bulk purge`.
struct BulkPurgeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "purge",
        abstract: "Permanently delete all matching jobs from the trash.",
        discussion: """
            Complete jobs are deleted only if the filter includes 'state=complete'.

            Example:
              jobboard bulk purge 'age>=30d' --yes

            Manual: Docs/JobRules.md#purging
            """)

    @OptionGroup var bulk: BulkSelection

    func run() async throws { try await bulk.run(.purge) }
}

/// `jobboard bulk set`.
struct BulkSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change all matching unclaimed jobs.",
        discussion: """
            Example:
              jobboard bulk set 'name=invoice age>=1h' --priority high

            Manual: Docs/JobRules.md#bulk-operations
            """)

    @OptionGroup var change: ChangeOptions
    @OptionGroup var bulk: BulkSelection

    func run() async throws { try await bulk.run(.set(change.changes)) }
}
