import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard watch`.
struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Print events that match a filter, or all events, once and in order, across fail-overs.",
        discussion: """
            Prints JSON lines unless -o selects another format. To resume after an interruption, pass the "cursor" of the last \
            line to --from.

            Examples:
              jobboard watch -o table
              jobboard watch --all-boards --from 0 |
                jq -r 'select(.event == "FAILED") | .failure'

            Manual: Docs/Jobs.md#events, Docs/Values.md#filters
            """)

    @OptionGroup var filter: FilterArgument

    @Option(
        help: ArgumentHelp(
            "The first position to print (0: the oldest available), or a cursor to resume after. Default: only new events.",
            valueName: "position"))
    var from: String?

    @Flag(help: "Watch all boards.")
    var allBoards = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let watch = self
        let filter = try filter.read()
        _ = try await Interruption.cancelling {
            try await watch.cluster.withClient(board: watch.board.board) { client in
                var printer = EventPrinter(watch.output.output ?? .jsonl)
                do {
                    for try await event in watch.events(of: client, filter) {
                        try printer.add(event)
                        try printer.flush()
                    }
                } catch {
                    // Also when the user ends the watch.
                    try printer.finish()
                    throw error
                }
                try printer.finish()
            }
        }
    }

    /// A number is the position of the first event wanted; anything else is a cursor, which the node checks.
    private func events(of client: JobboardClient, _ filter: JobFilter) -> JobEventSequence {
        let board = filter.board
        if let from, UInt64(from) == nil {
            let cursor = JobEvent.Cursor(text: from)
            return allBoards
                ? client.watchAllBoards(matching: filter, after: cursor)
                : client.watch(matching: filter, board: board, after: cursor)
        }
        let position = from.flatMap { UInt64($0) }
        return allBoards
            ? client.watchAllBoards(matching: filter, from: position)
            : client.watch(matching: filter, board: board, from: position)
    }
}
