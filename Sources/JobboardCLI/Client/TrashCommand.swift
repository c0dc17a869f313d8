import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard trash`.
struct TrashCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "trash",
        abstract: "Move a job to the trash; 'restore' brings it back.",
        discussion: """
            The job must be unclaimed, or claimed by --who. To trash a job that another worker has claimed, use \
            'jobboard release --trash'.

            Example:
              jobboard trash 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 --who me --reason 'customer has left'
            """)

    @OptionGroup var credential: CredentialOptions

    @Option(help: ArgumentHelp("Why; stored with the job.", valueName: "text"))
    var reason: String?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let job = try await cluster.withClient(board: board.board, key: idempotency.key) {
            try await $0.trash(credential.job, worker: credential.who, fence: credential.fence, reason: reason)
        }
        try JobPrinter.printOne(job, output.format)
    }
}
