import CommandSupport
import Glibc
import ProcessHarness

/// Deprecated: the commands that 8e58e42 had in `jobboard` and that are now in `jobboard-lab`. The argument parser does not know
/// them, so they appear in neither help nor completions.
enum LegacyLabCommands {
    private static let names: Set = ["simulate", "search", "chaos", "check-history"]
    private static let program = "jobboard-lab"

    /// Replaces this process with `jobboard-lab`, from the same folder or from PATH, if the arguments name one of its commands.
    static func forward() {
        let words = CommandLine.arguments.dropFirst()
        guard let name = (words.first == "help" ? words.dropFirst() : words).first, names.contains(name) else { return }
        CommandLine.unsafeArgv[0] = strdup(program)
        execv(ProgramFile.beside(program), CommandLine.unsafeArgv)
        if errno == ENOENT { execvp(program, CommandLine.unsafeArgv) }
        let reason = String(cString: strerror(errno))
        let failure = CommandFailure.failed(
            "'\(name)' is part of \(program), which can't be run (\(reason)); install it next to jobboard or in PATH")
        Console.note("jobboard: \(failure.line)")
        exit(failure.status.rawValue)
    }
}
