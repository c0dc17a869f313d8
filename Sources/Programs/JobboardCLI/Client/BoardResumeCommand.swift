import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard board resume`.
struct BoardResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume",
        abstract: "End a pause.",
        discussion: """
            Without --in and --out, both posts and claims can go on. Workers that waited get their jobs at once. Names that are \
            paused on their own stay so, and are resumed with --name.

            Examples:
              jobboard board resume mail
              jobboard board resume --name resize
            """)

    @OptionGroup var target: BoardArgument

    @Flag(name: .customLong("in"), help: "Only take posts again.")
    var posts = false

    @Flag(name: .customLong("out"), help: "Only give out jobs again.")
    var claims = false

    @Option(help: ArgumentHelp("The name that was paused.", valueName: "name"))
    var name: String?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let flow: BoardFlow = posts == claims ? [.posts, .claims] : posts ? .posts : .claims
        let status = try await cluster.withClient(board: target.board, key: idempotency.key) { client in
            try await client.resume(flow, name: name)
            return try await client.boardStatusOrEmpty()
        }
        try BoardPrinter.print(status, output.format)
        let names = status.pauses.compactMap(\.name)
        if name == nil, !names.isEmpty {
            Console.note(Console.printable("still paused, to be resumed with --name: \(names.joined(separator: ", "))"))
        }
    }
}
