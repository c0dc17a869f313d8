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
            The job's oldest pending wait for that name takes the signal. Until there is one, it stays in the job's inbox. If \
            the job has ended or its inbox is full, the exit code is 4. The role signal is enough if you give the whole uuid or \
            a key.

            Signals that are still in the inbox when the job is complete are dropped.

            Examples:
              jobboard signal 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 approval --value '{"by":"ann"}'
              jobboard signal --key order-7 paid --idempotency-key payment-812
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
