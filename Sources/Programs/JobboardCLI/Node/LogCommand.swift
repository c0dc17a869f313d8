import ArgumentParser

/// `jobboard log`: commands that read a data folder without a node.
struct LogCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "log",
        abstract: "Read a node's data folder offline.",
        discussion: """
            These commands change nothing, so they are also safe while the node runs.
            """,
        subcommands: [LogDumpCommand.self, LogVerifyCommand.self, LogDiffCommand.self])
}
