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
            Without --in or --out, claims are paused and posts continue. Existing claims are not affected. Refused posts exit \
            with code 4.

            Examples:
              jobboard board pause mail --reason 'the mail server is down' --for 30m
              jobboard board pause --in --out --name resize

            Manual: Docs/Jobs.md#pausing-a-board, Docs/JobRules.md#pauses
            """)

    @OptionGroup var target: BoardArgument

    @Flag(name: .customLong("in"), help: "Pause posts.")
    var posts = false

    @Flag(name: .customLong("out"), help: "Pause claims.")
    var claims = false

    @Option(help: ArgumentHelp("Pause only jobs with this name.", valueName: "name"))
    var name: String?

    @Option(help: ArgumentHelp("The reason, shown in errors and in the board's status.", valueName: "text"))
    var reason: String?

    @Option(help: ArgumentHelp("Resume automatically at this time (RFC 3339).", valueName: "time"))
    var until: JobTimestamp?

    @Option(name: .customLong("for"), help: ArgumentHelp("Resume automatically after this long.", valueName: "duration"))
    var length: Duration?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if until != nil, length != nil { throw ValidationError("--until and --for can't be used together") }
    }

    func run() async throws {
        let flow: BoardFlow = posts ? claims ? [.posts, .claims] : .posts : .claims
        let status = try await cluster.withClient(board: target.board, key: idempotency.key) { client in
            try await client.pause(flow, name: name, reason: reason, until: until, for: length)
            return try await JobboardError.reading { try await client.boardStatusOrEmpty() }
        }
        try BoardPrinter.print(status, output.format)
    }
}
