import ArgumentParser

/// `jobboard-lab`: the tests that need a program of their own. Not part of the package for operators.
struct LabCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "jobboard-lab",
        abstract:
            "Test jobboard: simulated clusters, exhaustive search, and real clusters under faults and attacks.",
        discussion: """
            'simulate' and 'search' run whole clusters inside this process. 'chaos', 'strangers', 'scale' and 'http' start real \
            nodes, using the 'jobboard' program next to this one. 'Scripts/prove' runs the long tests in sequence.

            Exit codes are the same as for jobboard: 0 if the test passed, 1 if it failed.
            """,
        subcommands: [
            SimulateCommand.self, SearchCommand.self, ChaosCommand.self, StrangersCommand.self, ScaleCommand.self,
            HTTPCommand.self, CheckHistoryCommand.self, DriverCommand.self,
        ])
}
