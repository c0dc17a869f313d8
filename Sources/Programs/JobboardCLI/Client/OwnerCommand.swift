import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard owner`.
struct OwnerCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "owner",
        abstract: "Print the owner of a job, or nothing if it is not claimed.",
        discussion: """
            Prints only the name, unless -o asks for JSON.

            Example:
              jobboard owner 0b8a7a3e

            Manual: Docs/Concepts.md
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Flag(help: "Read the node's local state, which may lag behind the leader's.")
    var stale = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let owner = try await cluster.withClient(board: board.board) {
            try await $0.owner(of: job, consistency: stale ? .stale : .linearizable)
        }
        try output.print(owner.map { [$0] } ?? []) { $0.field("owner", owner) }
    }
}
