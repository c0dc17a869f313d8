package import CommandSupport
import FoundationEssentials
import Glibc

/// A command that was run to its end, and its output.
package struct FinishedCommand: Sendable {
    package var end: ChildProcess.End
    package var output: String
    package var errors: String

    /// Runs a program and blocks until it has ended.
    /// - Parameter words: the program, which is looked up in `searchPath`, and its arguments.
    package static func run(_ words: [String]) throws(CommandFailure) -> FinishedCommand {
        let nothing = open("/dev/null", O_RDONLY | O_CLOEXEC)
        let output = try unnamedFile()
        let errors = try unnamedFile()
        defer { for file in [nothing, output, errors] { close(file) } }
        let pid = try Spawn.start(
            words, environment: ["PATH": searchPath], streams: Spawn.Streams(input: nothing, output: output, error: errors))
        let end = RunningProcess(pid: pid).wait()
        return FinishedCommand(end: end, output: text(output), errors: text(errors))
    }

    /// Runs a program that takes only milliseconds and must exit with 0.
    /// - Throws: the first line of its standard error.
    package static func succeed(_ words: [String]) throws(CommandFailure) {
        let command = try run(words)
        guard command.end != .exited(0) else { return }
        let line = command.errors.split(whereSeparator: \.isNewline).first.map(String.init) ?? "\(command.end)"
        throw .failed("\(words.prefix(4).joined(separator: " ")): \(line)")
    }

    /// PATH and the folders of system administration programs, which are often not in the PATH of ordinary users.
    package static let searchPath = (ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin") + ":/usr/sbin:/sbin"

    package static func exists(_ program: String) -> Bool {
        searchPath.split(separator: ":").contains { access("\($0)/\(program)", X_OK) == 0 }
    }

    /// A file without a name, which disappears when it is closed. With a pipe, the command would block as soon as the pipe is
    /// full.
    private static func unnamedFile() throws(CommandFailure) -> Int32 {
        let folder = FileManager.default.temporaryDirectory.path
        var template = Array("\(folder)/jobboard-output-XXXXXX".utf8CString)
        let file = mkstemp(&template)
        guard file >= 0 else { throw .failed("can't write to \(folder)") }
        _ = fcntl(file, F_SETFD, FD_CLOEXEC)
        unlink(template)
        return file
    }

    private static func text(_ file: Int32) -> String {
        String(decoding: FileManager.default.contents(atPath: "/proc/self/fd/\(file)") ?? Data(), as: UTF8.self)
    }
}
