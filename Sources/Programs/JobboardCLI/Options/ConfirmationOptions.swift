import ArgumentParser
import CommandSupport
import Foundation

/// The options `--dry-run` and `--yes` of commands that destroy something.
struct ConfirmationOptions: ParsableArguments {
    @Flag(help: "Only say what would be done.")
    var dryRun = false

    @Flag(help: "Don't ask. Needed where there is no terminal.")
    var yes = false

    func validate() throws {
        if dryRun, yes { throw ValidationError("--dry-run and --yes exclude each other") }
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
        let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
        guard terminal >= 0 else {
            throw .usage("would \(deed), and there is no terminal to ask at: give --yes to do it, --dry-run to only look")
        }
        defer { close(terminal) }
        _ = Console.write(Array("About to \(deed). Go on? [y/N] ".utf8), to: terminal)
        var answer = [UInt8](repeating: 0, count: 256)
        let count = max(0, read(terminal, &answer, answer.count))
        let word = String(decoding: answer.prefix(count), as: UTF8.self).lowercased()
        guard word == "y\n" || word == "yes\n" else { throw .failed("nothing was done") }
        return true
    }
}
