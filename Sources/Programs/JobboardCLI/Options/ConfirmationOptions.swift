import ArgumentParser
import CommandSupport
import Glibc

/// The options `--dry-run` and `--yes` of commands that destroy something.
struct ConfirmationOptions: ParsableArguments {
    @Flag(help: "Show what would be done, without doing it.")
    var dryRun = false

    @Flag(help: "Don't ask for confirmation. Required without a terminal.")
    var yes = false

    func validate() throws {
        if dryRun, yes { throw ValidationError("--dry-run and --yes can't be used together") }
    }

    /// Whether to go on. The user is asked, unless `--yes` was given, at the terminal itself: standard input and standard error
    /// may be something else.
    /// - Parameter deed: what would be done, such as "delete job 7 for good".
    /// - Throws: a failure if the user says no, or can't be asked.
    func allows(_ deed: String) throws(CommandFailure) -> Bool {
        let deed = Console.printable(deed)
        if dryRun {
            Console.note("would \(deed)")
            return false
        }
        if yes { return true }
        guard try Self.ask(deed) else {
            throw .usage("would \(deed), but there is no terminal to confirm on; pass --yes to proceed or --dry-run to preview")
        }
        return true
    }

    /// False in a pipeline and in the background, where a question would hold up a script.
    static var isInteractive: Bool { tcgetpgrp(STDIN_FILENO) == getpgrp() && isatty(STDERR_FILENO) == 1 }

    /// Returns false if there is no terminal. Throws if the user says no.
    static func ask(_ deed: String) throws(CommandFailure) -> Bool {
        let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
        guard terminal >= 0 else { return false }
        defer { close(terminal) }
        _ = Console.write(Array("About to \(Console.printable(deed)). Continue? [y/N] ".utf8), to: terminal)
        var answer = [UInt8](repeating: 0, count: 256)
        let count = max(0, read(terminal, &answer, answer.count))
        let word = String(decoding: answer.prefix(count), as: UTF8.self).lowercased()
        guard word == "y\n" || word == "yes\n" else { throw .failed("cancelled; nothing was changed") }
        return true
    }
}
