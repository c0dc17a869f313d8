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
            The job moves to the trash with the reason "cancelled", and its dependants follow their --after-failed. If it is \
            running, further requests from its owner are refused. Repeating the command succeeds; a complete job is refused \
            with exit code 4. The role cancel is enough if you give the whole uuid. For many jobs, use 'jobboard bulk \
            cancel-jobs'.

            A job that is already in the trash keeps its last failure, so purge it to keep it out of a bulk retry.

            A cancelled job's command may take six seconds to stop. Its 'jobboard work' counts it against the group's --running \
            until then, but other workers don't. If the group's next job has a --max-run, it waits on the board meanwhile, \
            without a failure.

            Example:
              jobboard cancel 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let cancelled = try await cluster.withClient(board: board.board, key: idempotency.key) { try await $0.cancel(job) }
        try JobPrinter.printOne(cancelled, output.format)
        if cancelled.state == .trashed, !cancelled.isCancelled, !cancelled.isPartial, !cancelled.isGone {
            Console.warn("job \(job) was already in the trash, and still counts as failed; purge it to keep it from a bulk retry")
        }
    }
}
