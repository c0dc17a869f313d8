import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard cancel`.
struct CancelCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel",
        abstract: "Cancel a job, whether it waits or runs; 'restore' undoes this.",
        discussion: """
            The job moves to the trash with the reason "cancelled". Repeating the command succeeds; a complete job is refused \
            with exit code 4. For many jobs, use 'jobboard bulk cancel-jobs'.

            Examples:
              jobboard cancel 0b8a7a3e
              jobboard list details.order=4711 -o id | jobboard cancel -

            Manual: Docs/JobRules.md#cancelling
            """)

    @Argument(help: ArgumentHelp("The job's uuid, or - for the jobs on standard input.", valueName: "id"))
    var job: JobArgument

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        guard let job = job.id else {
            return try await PipedJobs.run(cluster, board: board.board, key: idempotency.key, format: output.format) {
                client, id, board in try await client.cancel(id, board: board)
            }
        }
        let cancelled = try await cluster.withClient(board: board.board, key: idempotency.key) { client in
            try await JobHints.explaining(.cancel, job, as: nil, client) { try await client.cancel(job) }
        }
        try JobPrinter.printOne(cancelled, output.format)
    }
}
