import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard bulk list`.
struct BulkListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the bulk operations that run, and the last ones that ended.",
        discussion: """
            The newest first. SKIPPED counts jobs that match and could not be changed: they are claimed, or another job has \
            their key by now.

            Example:
              jobboard bulk list -o jsonl | jq 'select(.state == "RUNNING")'
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let operations = try await cluster.withClient { try await $0.bulkOperations() }
        try BulkPrinter.print(operations, output.format)
    }
}

/// `jobboard bulk cancel`.
struct BulkCancelCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel",
        abstract: "End a bulk operation early.",
        discussion: """
            What it has changed stays changed.

            Example:
              jobboard bulk cancel 91230
            """)

    @Argument(help: ArgumentHelp("The operation's number, as in 'bulk list'.", valueName: "id"))
    var operation: UInt64

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let ended = try await cluster.withClient { try await $0.cancelBulk(operation) }
        try BulkPrinter.printOne(ended, output.format)
    }
}
