import ArgumentParser
import CommandSupport
import Jobboard

/// `jobboard board show`.
struct BoardShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show a board with its counters, pauses and settings.",
        discussion: """
            Example:
              jobboard board show mail

            Manual: Docs/Jobs.md#settings-of-a-board
            """)

    @OptionGroup var name: BoardArgument

    @Flag(help: "Allow a stale read from the contacted node, which may lag behind the leader.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let status = try await cluster.withClient {
            try await $0.boardStatus(name.board, consistency: stale ? .stale : .linearizable)
        }
        try BoardPrinter.print(status, output.format)
    }
}
