import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard show`.
struct ShowCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show all fields of one job.",
        discussion: """
            Consumed jobs are shown as COMPLETE, for as long as a node has them in memory or on disk.

            Example:
              jobboard show 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 -o json
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Flag(help: "Read the node's local state, which may lag behind the leader's.")
    var stale = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let found = try await cluster.withClient(finding: job, board: board.board, stale: stale) {
            try await $0.job(job, consistency: stale ? .stale : .linearizable)
        }
        if output.format == .table {
            try Console.write(JobCard.text(of: found, now: .now))
        } else {
            try JobPrinter.printOne(found, output.format)
        }
    }
}
