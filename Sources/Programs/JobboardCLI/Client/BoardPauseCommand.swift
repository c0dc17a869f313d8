import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard board pause`.
struct BoardPauseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause",
        abstract: "Stop claims or posts on a board until it is resumed.",
        discussion: """
            Without --in and --out, claims are stopped and posts go on. Jobs that are claimed already go on, and workers that \
            wait for a job keep waiting. Refused posts exit with 4. Follow-up jobs of a consume are let through.

            Examples:
              jobboard board pause mail --reason 'the mail server is down' --for 30m
              jobboard board pause --in --out --name resize
            """)

    @OptionGroup var target: BoardArgument

    @Flag(name: .customLong("in"), help: "Refuse posts.")
    var posts = false

    @Flag(name: .customLong("out"), help: "Give out no jobs.")
    var claims = false

    @Option(help: ArgumentHelp("Only jobs of this name.", valueName: "name"))
    var name: String?

    @Option(help: ArgumentHelp("Why, for people.", valueName: "text"))
    var reason: String?

    @Option(help: ArgumentHelp("When the pause ends by itself (RFC 3339).", valueName: "time"))
    var until: JobTimestamp?

    @Option(name: .customLong("for"), help: ArgumentHelp("How long the pause lasts.", valueName: "duration"))
    var length: Duration?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if until != nil, length != nil { throw ValidationError("--until and --for exclude each other") }
    }

    func run() async throws {
        let flow: BoardFlow = posts ? claims ? [.posts, .claims] : .posts : .claims
        let status = try await cluster.withClient(board: target.board, key: idempotency.key) { client in
            try await client.pause(flow, name: name, reason: reason, until: until, for: length)
            return try await client.boardStatusOrEmpty()
        }
        try BoardPrinter.print(status, output.format)
    }
}
