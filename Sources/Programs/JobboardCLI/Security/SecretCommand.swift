import ArgumentParser
import CommandSupport
import NodeServer

/// `jobboard secret`.
struct SecretCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "secret", abstract: "Create the secret that the nodes of a cluster use to authenticate each other.",
        subcommands: [New.self])

    struct New: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "new",
            abstract: "Print a new secret, or write it to a new file that only you can read.",
            discussion: """
                All nodes of a cluster share one secret. Each node reads it from the "secret_file" named in its cluster file. \
                Clients don't need it.

                Examples:
                  jobboard secret new
                  jobboard secret new --file /etc/jobboard/secret

                Manual: Docs/Configuration.md#keys
                """)

        @Option(
            help: ArgumentHelp("Write the secret to this new file instead of standard output.", valueName: "file"),
            completion: .file())
        var file: String?

        func run() async throws {
            let line = ClusterSecret.fresh() + "\n"
            guard let file else { return try Console.write(line) }
            try NewFile.write(line.utf8, to: file, isPrivate: true)
        }
    }
}
