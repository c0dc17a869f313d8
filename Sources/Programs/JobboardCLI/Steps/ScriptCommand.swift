import ArgumentParser
import CommandSupport

/// `jobboard step` and its subcommands.
protocol ScriptCommand: AsyncParsableCommand, FailureReporting {}

extension ScriptCommand {
    /// A command that fails before it reaches its run, as on a wrong option, ends the script too.
    static func report(_ failure: CommandFailure) -> CommandFailure {
        let namesJob: Bool = CommandLine.arguments.prefix { $0 != "--" }.contains { $0 == "--job" || $0.hasPrefix("--job=") }
        // A script may handle the errors of another job's steps, but not its own mistakes.
        let ends: Bool = namesJob ? failure.status == .usage : ![.suspended, .stepFailed].contains(failure.status)
        guard ends, let folder = RunFolder.inherited, !folder.hasEnding else { return failure }
        return folder.endScript(for: failure, as: .broken)
    }
}
