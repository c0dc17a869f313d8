import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard show`.
struct ShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show all fields of one job.",
        discussion: """
            Recently consumed jobs are still known, as COMPLETE.

            Example:
              jobboard show 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 -o json
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Flag(help: "Read the state of the node that is asked, which may be behind the leader's.")
    var stale = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let found = try await cluster.withClient(board: board.board) {
            try await $0.job(job, consistency: stale ? .stale : .linearizable)
        }
        if output.format == .table {
            try Console.write(JobCard.text(of: found, now: .now))
        } else {
            try JobPrinter.printOne(found, output.format)
        }
    }
}
