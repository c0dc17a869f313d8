import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard abandon`.
struct AbandonCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "abandon",
        abstract: "Give up a claim; the job keeps its position in the claim order.",
        discussion: """
            With --failure, the job is retried after a backoff, or after exactly --delay, and is trashed once it reaches its \
            --max-failures.

            Examples:
              jobboard abandon 0b8a7a3e --who me
              jobboard abandon 0b8a7a3e --who me --failure 'disk full' --delay 1m

            Manual: Docs/Jobs.md#retries, Docs/JobRules.md#failures
            """)

    @OptionGroup var credential: CredentialOptions

    @Option(help: ArgumentHelp("What went wrong; counts as a failure.", valueName: "text"))
    var failure: String?

    @Option(help: ArgumentHelp("Delay before the job can be claimed again.", valueName: "duration"))
    var delay: Duration?

    @Flag(help: "The job's work has not begun, so the claim is not counted.")
    var unstarted = false

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if unstarted, failure != nil { throw ValidationError("--unstarted can't be used with --failure") }
    }

    func run() async throws {
        let job = try await cluster.withClient(board: board.board, key: idempotency.key) {
            let id = credential.job
            let who = credential.who
            let fence = credential.fence
            return try await unstarted
                ? $0.abandonUnstarted(id, worker: who, fence: fence, delay: delay)
                : $0.abandon(id, worker: who, fence: fence, delay: delay, failure: failure)
        }
        try JobPrinter.printOne(job, output.format)
    }
}
