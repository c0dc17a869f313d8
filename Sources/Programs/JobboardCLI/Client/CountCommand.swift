import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard count`.
struct CountCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "count",
        abstract: "Count the jobs on a board.",
        discussion: """
            The count is exact and takes constant time. Without --state it covers unclaimed and claimed jobs. Prints only the \
            number, unless -o selects JSON.

            Examples:
              jobboard count --state unclaimed
              jobboard count -o json
            """)

    @Option(help: ArgumentHelp("Only jobs in this state.", valueName: "state"))
    var state: JobState?

    @Flag(help: "Allow a stale read from the contacted node, which may lag behind the leader.")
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
