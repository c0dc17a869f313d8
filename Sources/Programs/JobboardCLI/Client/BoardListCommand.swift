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
            READY counts the jobs that can be claimed now, and COMPLETE all jobs ever consumed. PAUSED shows what is paused (in: \
            posts, out: claims) and how many job names are paused individually; 'board show' lists them.

            Example:
              jobboard board list -o jsonl | jq -r 'select(.paused) | .board'

            Manual: Docs/Jobs.md#settings-of-a-board
            """)

    @Flag(help: "Allow a stale read from the contacted node, which may lag behind the leader.")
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
