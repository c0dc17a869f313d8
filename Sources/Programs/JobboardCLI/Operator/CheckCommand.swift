import ArgumentParser
import CommandSupport

/// `jobboard check`.
struct CheckCommand: ParsableCommand, FailureReporting {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Check a node or the cluster, for Nagios and health probes.",
        discussion: """
            Prints one line, and exits as Nagios plugins do: 0 OK, 1 WARNING, 2 CRITICAL, or 3 UNKNOWN if the check could not be \
            made or the command line is wrong.

            livez and readyz need an http_port, but no token. In a secure cluster, backlog, lag, disk, memory, details and \
            archive need a token with 'read'.

            Examples:
              jobboard check readyz
              jobboard check backlog --board mail --warning 1000 --critical-age 1h

            Manual: Docs/Operating.md#monitoring
            """,
        subcommands: [
            LiveCheck.self, ReadyCheck.self, BacklogCheck.self, LagCheck.self, DiskCheck.self, MemoryCheck.self,
            DetailsCheck.self, ArchiveCheck.self, QuorumCheck.self,
        ])

    /// Printing the help would exit with 0, which means OK.
    func run() throws {
        throw CommandFailure.usage("specify a check: livez, readyz, backlog, lag, disk, memory, details, archive or quorum")
    }

    static func report(_ failure: CommandFailure) -> CommandFailure {
        try? Console.write(CheckResult(.unknown, failure.line).text(of: "check", as: .nagios))
        return CommandFailure(ExitCode(CheckResult.State.unknown.rawValue))
    }
}

/// A subcommand of `check`.
protocol Check: AsyncParsableCommand, FailureReporting {
    var output: CheckOutput { get }

    /// An error makes the result UNKNOWN.
    func result() async throws -> CheckResult
}

extension Check {
    func run() async throws {
        let found: CheckResult
        do { found = try await result() } catch { found = CheckResult(.unknown, CommandFailure(error).line) }
        try Console.write(found.text(of: Self._commandName, as: output.format))
        if found.state != .ok { throw ExitCode(found.state.rawValue) }
    }

    static func report(_ failure: CommandFailure) -> CommandFailure { CheckCommand.report(failure) }
}

/// The option `--format`.
struct CheckOutput: ParsableArguments {
    @Option(help: "The format of the line.")
    var format = CheckResult.Format.nagios
}
