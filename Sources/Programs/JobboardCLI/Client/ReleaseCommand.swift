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
            The job becomes claimable immediately, and further requests from its former owner are refused. That worker can still \
            write to other systems unless they check the fence. Asks for confirmation.

            Example:
              jobboard release 0b8a7a3e --reason 'host is being replaced' --yes

            Manual: Docs/Recipes.md#fencing-what-you-write-to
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
