import ArgumentParser
import CommandSupport

/// `jobboard board`: what concerns whole boards.
struct BoardCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "board",
        abstract: "List, pause, resume and copy boards, and change their settings.",
        subcommands: [
            BoardListCommand.self, BoardShowCommand.self, BoardSetCommand.self, BoardPauseCommand.self, BoardResumeCommand.self,
            BoardCopyCommand.self,
        ])
}

/// The board that a command is about.
struct BoardArgument: ParsableArguments {
    @Argument(help: ArgumentHelp("The board; can also be given as --board.", valueName: "board"))
    var given: String?

    @OptionGroup var option: BoardOptions

    var board: String { given ?? option.board }
}
