import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard release`.
struct ReleaseCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "release",
        abstract: "Release a job: take the claim away from its owner.",
        discussion: """
            The job becomes claimable immediately, or moves to the trash with --trash. Further requests from its former owner \
            are refused. If that worker is still running, it can still write to other systems unless they check the fence. Asks \
            for confirmation; without a terminal, such as in a script, --yes is required.

            Example:
              jobboard release 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 --reason 'host is being replaced' --yes
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Option(help: ArgumentHelp("The reason, shown to everyone watching the board.", valueName: "text"))
    var reason: String

    @Flag(help: "Move the job to the trash.")
    var trash = false

    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let changed = try await cluster.withClient(board: board.board, key: idempotency.key) { client in
            if !confirmation.yes {
                let found = try await client.job(job)
                guard found.state == .claimed, let owner = found.owner else {
                    throw JobboardError(.notClaimed, "job \(found.id) is not claimed")
                }
                guard try confirmation.allows("release job \(found.id) (\(found.name)), which is claimed by \(owner)") else {
                    return found
                }
            }
            return try await client.release(job, reason: reason, toTrash: trash)
        }
        try JobPrinter.printOne(changed, output.format)
    }
}
