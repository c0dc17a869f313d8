import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard abandon`.
struct AbandonCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "abandon",
        abstract: "Give a claimed job back; it keeps its position in the order of jobs.",
        discussion: """
            With --failure the job has failed: it can be claimed again after a delay that grows with each failure, and is \
            TRASHED instead when it has failed as often as its --max-failures allows.

            Examples:
              jobboard abandon 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 --who me
              jobboard abandon 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 --who me --failure 'disk full' --delay 1m
            """)

    @OptionGroup var credential: CredentialOptions

    @Option(help: ArgumentHelp("What went wrong; counts as a failure.", valueName: "text"))
    var failure: String?

    @Option(help: ArgumentHelp("Delay before the job can be claimed again.", valueName: "duration"))
    var delay: Duration?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let job = try await cluster.withClient(board: board.board, key: idempotency.key) {
            try await $0.abandon(credential.job, worker: credential.who, fence: credential.fence, delay: delay, failure: failure)
        }
        try JobPrinter.printOne(job, output.format)
    }
}
