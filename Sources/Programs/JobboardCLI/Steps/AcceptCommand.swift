import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import Primitives
import WireFormat

/// `jobboard accept`.
struct AcceptCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "accept",
        abstract: "Let a held job go on with the deployed code.",
        discussion: """
            The job's recorded children then answer the calls in their places, whatever their tasks and arguments. The code \
            may also pass over its empty lists, its waits for signals and its versions, so after a rollback the job takes both \
            paths. Later steps are checked as usual. A step of another kind, or a list of another length, still holds the job: \
            rename that step. It needs the role admin.

            Example:
              jobboard accept 0b8a7a3e

            Manual: Docs/Workflows.md#deploying
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let accepted = try await cluster.withClient(board: board.board) { client in
            // A node of 0.6.0 would take it for an ordinary signal.
            guard try await client.status().formats.cluster >= DataFormat.seven.rawValue else {
                throw JobboardError(.unsupported, "accept needs format 7; upgrade all nodes and run 'jobboard upgrade finalize'")
            }
            return try await client.signal(.job(job), JobStep.acceptedPrefix, json: [])
        }
        try JobPrinter.printOne(accepted, output.format)
    }
}
