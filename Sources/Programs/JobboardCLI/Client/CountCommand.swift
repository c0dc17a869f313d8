import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard count`.
struct CountCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "count",
        abstract: "Print how many jobs there are on a board.",
        discussion: """
            The count is exact, and as fast for ten million jobs as for ten. Without --state it covers the jobs on the board, \
            unclaimed and claimed. Prints the bare number, unless -o asks for JSON.

            Examples:
              jobboard count --state unclaimed
              jobboard count -o json
            """)

    @Option(help: ArgumentHelp("Only jobs in this state.", valueName: "state"))
    var state: JobState?

    @Flag(help: "Read the state of the node that is asked, which may be behind the leader's.")
    var stale = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let count = try await cluster.withClient(board: board.board) {
            try await $0.count(state: state, consistency: stale ? .stale : .linearizable)
        }
        try output.print(["\(count)"]) { $0.field("count", UInt64(count)) }
    }
}
