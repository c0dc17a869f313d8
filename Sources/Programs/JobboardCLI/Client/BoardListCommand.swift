import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard board list`.
struct BoardListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List all boards with their counters.",
        discussion: """
            READY counts the unclaimed jobs that can be claimed now, COMPLETE all that were ever consumed. PAUSED says what is \
            stopped (in: posts, out: claims), and how many names of jobs are paused on their own; 'board show' names them.

            Example:
              jobboard board list -o jsonl | jq -r 'select(.paused) | .board'
            """)

    @Flag(help: "Read the state of the node that is asked, which may be behind the leader's.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        try await cluster.withClient { client in
            var boards: [BoardsPage.Board] = []
            var next: String? = ""
            while let name = next {
                let page = try await client.boards(from: name, consistency: stale ? .stale : .linearizable)
                boards += page.boards
                next = page.next
            }
            try BoardPrinter.print(boards, output.format)
        }
    }
}
