import ArgumentParser
import BoardRules
import CommandSupport

/// The job, name and value that `signal` and `ask` take.
struct SignalOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp("The job's uuid, unless an option names the job, and then the signal's name.", valueName: "word"))
    var words: [String] = []

    @Option(help: ArgumentHelp("Send it to the job that holds this key.", valueName: "key"))
    var key: String?

    @Option(help: ArgumentHelp("The signal's value. At most 64 KiB.", valueName: "JSON|@FILE|-"))
    var value: String?

    var name: String { words.last ?? "" }

    func json() throws(CommandFailure) -> [UInt8] { try JSONArgument.read(ifGiven: value, option: "--value") ?? [] }

    func target(of command: some JobCommand) async throws -> (SignalTarget, board: String) {
        if let key { return (.key(key), command.board.board) }
        switch TypedID(argument: words[0]) {
        case .whole(let id): return (.job(id), command.board.board)
        case .start(let digits):
            let found = try await command.job(startingWith: digits)
            return (.job(found.id), found.board)
        case nil: throw CommandFailure.usage(Console.printable("'\(words[0])' is not a job's uuid; for a key, use --key"))
        }
    }
}
