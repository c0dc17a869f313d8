import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard bulk list`.
struct BulkListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List running and recently finished bulk operations.",
        discussion: """
            Newest first. SKIPPED counts the matching jobs that were left alone; --dry-run says why.

            Example:
              jobboard bulk list -o jsonl | jq 'select(.state == "RUNNING")'

            Manual: Docs/JobRules.md#bulk-operations
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let operations = try await cluster.withClient { try await $0.bulkOperations() }
        try BulkPrinter.print(operations, output.format)
        // The newest purge has the ranges of all earlier ones.
        LossNote.note(skipped: operations.first { !$0.lostRanges.isEmpty }?.lostRanges ?? [])
    }
}

/// `jobboard bulk cancel`.
struct BulkCancelCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel",
        abstract: "Cancel a bulk operation.",
        discussion: """
            Changes that were already made are not undone. To cancel jobs, use 'jobboard bulk cancel-jobs'.

            Example:
              jobboard bulk cancel 91230

            Manual: Docs/JobRules.md#bulk-operations
            """)

    @Argument(help: ArgumentHelp("The operation's number, as shown by 'bulk list'.", valueName: "id"))
    var operation: UInt64

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let ended = try await cluster.withClient { try await $0.cancelBulk(operation) }
        try BulkPrinter.printOne(ended, output.format)
    }
}
