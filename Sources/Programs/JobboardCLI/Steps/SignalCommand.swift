import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard signal`.
struct SignalCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "signal",
        abstract: "Send a signal to a job.",
        usage: "jobboard signal <id> <name> [<options>]\njobboard signal --key <key> <name> [<options>]",
        discussion: """
            The signal stays in the job's inbox until its oldest wait for that name takes it. If the job has ended or its inbox \
            is full, the exit code is 4.

            Examples:
              jobboard signal 0b8a7a3e approval --value '{"by":"ann"}'
              jobboard signal --key order-7 paid --idempotency-key payment-812

            Manual: Docs/Workflows.md#signals
            """)

    @Argument(help: ArgumentHelp("The job's uuid, unless --key is given, and then the signal's name.", valueName: "word"))
    var words: [String] = []

    @Option(help: ArgumentHelp("Send it to the job that holds this key.", valueName: "key"))
    var key: String?

    @Option(help: ArgumentHelp("The signal's value. At most 64 KiB.", valueName: "JSON|@FILE|-"))
    var value: String?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard words.count == (key == nil ? 2 : 1) else {
            throw ValidationError("specify a job id or --key, and then the signal's name")
        }
    }

    func run() async throws {
        try RunFolder.requireStep(for: "signal")
        let json = try value.map { text throws(CommandFailure) in try JSONArgument.read(text, option: "--value") }
        let (target, board) = try await target()
        let job = try await cluster.withClient(board: board, key: idempotency.key) {
            try await $0.signal(target, words[words.count - 1], json: json ?? [])
        }
        try JobPrinter.printOne(job, output.format)
    }

    private func target() async throws -> (SignalTarget, board: String) {
        if let key { return (.key(key), board.board) }
        switch TypedID(argument: words[0]) {
        case .whole(let id): return (.job(id), board.board)
        case .start(let digits):
            let found = try await job(startingWith: digits)
            return (.job(found.id), found.board)
        case nil: throw CommandFailure.usage(Console.printable("'\(words[0])' is not a job's uuid; for a key, use --key"))
        }
    }
}
