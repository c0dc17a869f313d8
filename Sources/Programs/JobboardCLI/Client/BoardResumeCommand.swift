import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard board resume`.
struct BoardResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume",
        abstract: "Resume a paused board.",
        discussion: """
            Without --in or --out, both posts and claims resume. Waiting workers get their jobs immediately. Job names that were \
            paused individually stay paused; resume them with --name.

            Examples:
              jobboard board resume mail
              jobboard board resume --name resize

            Manual: Docs/JobRules.md#pauses
            """)

    @OptionGroup var target: BoardArgument

    @Flag(name: .customLong("in"), help: "Resume only posts.")
    var posts = false

    @Flag(name: .customLong("out"), help: "Resume only claims.")
    var claims = false

    @Option(help: ArgumentHelp("The job name to resume.", valueName: "name"))
    var name: String?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let flow: BoardFlow = posts == claims ? [.posts, .claims] : posts ? .posts : .claims
        let status = try await cluster.withClient(board: target.board, key: idempotency.key) { client in
            try await client.resume(flow, name: name)
            return try await JobboardError.reading { try await client.boardStatusOrEmpty() }
        }
        try BoardPrinter.print(status, output.format)
        let names = status.pauses.compactMap(\.name)
        if name == nil, !names.isEmpty {
            Console.note(Console.printable("still paused (resume with --name): \(names.joined(separator: ", "))"))
        }
    }
}
