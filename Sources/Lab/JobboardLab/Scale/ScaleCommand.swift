import ArgumentParser

/// `jobboard-lab scale`.
struct ScaleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scale",
        abstract: "Measure a real cluster on this machine with large numbers of sessions, jobs or events.",
        discussion: """
            Each command starts its own nodes, prints a short table, and removes everything afterwards. The exit code is 1 if a \
            guarantee was violated.

            Examples:
              jobboard-lab scale sessions --sessions 1000 --claims 10
              jobboard-lab scale lists --jobs 1000000
              jobboard-lab scale bulk --jobs 1000000
              jobboard-lab scale events --events 10000000
            """,
        subcommands: [
            SessionsCommand.self, ListsCommand.self, BulkScaleCommand.self, EventsCommand.self, SessionCrowdCommand.self,
        ])
}
