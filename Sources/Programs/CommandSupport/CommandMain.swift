package import ArgumentParser
package import BoardRules
import Dispatch
import Logging
import FoundationEssentials
import Glibc

/// The main function of a program with subcommands: parses the command line, runs the command, and exits with one of the
/// documented exit codes.
package enum CommandMain<Root: AsyncParsableCommand> {
    package static func run() -> Never {
        // A closed pipe makes a write fail; with the default action it would kill a worker in the middle of a job.
        signal(SIGPIPE, SIG_IGN)
        // Unless the user is root, Dispatch tells the system log about each thread whose priority it can't raise.
        setlogmask(1 << LOG_NOTICE - 1)
        do {
            // Before the first task, which needs a thread.
            try ResourceCheck.run()
        } catch {
            end(with: error)
        }
        Task { await runCommand() }
        dispatchMain()
    }

    private static func runCommand() async -> Never {
        do {
            try SystemText.check(SystemText.arguments)
            let typed = NegativeValues.tied(Array(CommandLine.arguments.dropFirst()))
            var command = try await parse(CommandWords.completed(typed, of: Root.self))
            if var command = command as? any AsyncParsableCommand {
                try await command.run()
            } else {
                try command.run()
            }
            Console.flushNotes()
        } catch {
            end(with: error)
        }
        exit(ExitStatus.ok.rawValue)
    }

    private static func parse(_ typed: [String]) async throws -> any ParsableCommand {
        try CommandWords(typed, of: Root.self).check(program: Root._commandName)
        let options = try EnvironmentOptions(addedTo: typed, of: Root.self, from: ProcessInfo.processInfo.environment)
        var line = CommandArguments(options.arguments)
        for option in line.overridden(in: CommandWords(typed, of: Root.self).command) {
            Console.note("\(Root._commandName): warning: \(option) is given more than once; only the last one counts")
        }
        while true {
            do {
                let command = try await Root.asyncParseAsRoot(line.words)
                guard let short = line.shortID, let naming = command as? any JobNaming else { return command }
                line.complete(try await naming.job(startingWith: short))
            } catch {
                // Help and version are errors, too.
                guard Root.exitCode(for: error) != .success else { throw error }
                guard line.respell(after: Root.message(for: error)) else {
                    let words = CommandWords(typed, of: Root.self)
                    throw UnknownOption(in: typed, of: words)?.failure(program: Root._commandName) ?? options.explained(error)
                }
            }
        }
    }

    private static func end(with error: any Error) -> Never {
        if Root.exitCode(for: error) == .success {
            // Help or version was asked for.
            let text = Root.fullMessage(for: error)
            if !text.isEmpty { try? Console.write(text + "\n") }
            exit(ExitStatus.ok.rawValue)
        }
        var failure = CommandFailure(error)
        let typed = Array(CommandLine.arguments.dropFirst())
        if failure.code == "invalid_argument" { failure.message += Suggestion.forForeignState(in: typed) }
        let command = CommandWords(typed, of: Root.self).command
        if failure.isWorthALine, let command = command as? any FailureReporting.Type { failure = command.report(failure) }
        if failure.isWorthALine { Console.report(failure.line, .error, program: Root._commandName) }
        Console.flushNotes()
        exit(failure.status.rawValue)
    }
}

/// A command that takes a job's id, for which its first 8 digits may stand.
package protocol JobNaming {
    func job(startingWith digits: UInt32) async throws -> Job
}

/// A command whose callers expect other exit codes than the documented ones, also for a wrong command line.
package protocol FailureReporting {
    /// Reports the failure, and returns what the process ends with instead.
    static func report(_ failure: CommandFailure) -> CommandFailure
}
