import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard purge`.
struct PurgeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "purge",
        abstract: "Delete a trashed or complete job for good.",
        discussion: """
            Asks before it does so; where there is no terminal, such as in a script, it needs --yes. Prints the job as it was.

            Example:
              jobboard purge 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 --yes
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let changed = try await cluster.withClient(board: board.board, key: idempotency.key) { client in
            if !confirmation.yes {
                let found = try await client.job(job)
                guard try confirmation.allows("delete job \(found.id) (\(found.name), \(found.state.name)) for good") else {
                    return found
                }
            }
            return try await client.purge(job)
        }
        try JobPrinter.printOne(changed, output.format)
    }
}
