import Glibc
package import Logging
package import NodeServer
import Synchronization

/// The process's standard output and standard error, unbuffered. Texts come from jobs and other users, so control
/// characters are escaped here: on standard error always, and on standard output for a terminal.
package enum Console {
    package static let isOutputTerminal = isatty(STDOUT_FILENO) == 1
    package static let isErrorTerminal = isatty(STDERR_FILENO) == 1

    /// How many columns the terminal at standard output has; nil if there is none, or it does not say.
    package static var outputWidth: Int? {
        var size = winsize()
        guard isOutputTerminal, ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return nil }
        return Int(size.ws_col)
    }

    /// Writes all bytes to standard output. If the reader has closed its end of the pipe, the process exits with 0, as is usual
    /// in a pipeline.
    package static func write(_ bytes: [UInt8]) throws(CommandFailure) {
        let safe = isOutputTerminal ? Array(String(decoding: bytes, as: UTF8.self).escapingUnseen.utf8) : bytes
        let code = write(safe, to: STDOUT_FILENO)
        if code == EPIPE { exit(ExitStatus.ok.rawValue) }
        guard code == 0 else { throw .failed("standard output: \(String(cString: strerror(code)))") }
    }

    package static func write(_ text: String) throws(CommandFailure) {
        try write(Array(text.utf8))
    }

    /// The queue for lines on standard error, if `queueNotes` was called.
    private static let queue = Mutex<LogQueue?>(nil)

    /// From now on a thread writes the lines for standard error, and lines are dropped if its queue is full. For nodes and
    /// workers, which must not block when the reader of their log is slow.
    package static func queueNotes() -> LogQueue {
        let made = LogQueue(file: STDERR_FILENO) { LineLogHandler.line(.now, .warning, "\($0) log lines were dropped", [:]) }
        queue.withLock { $0 = made }
        return made
    }

    /// Waits until the queued lines are written, at most for a second.
    package static func flushNotes() {
        queue.withLock { $0 }?.flush(within: 1)
    }

    /// Writes a line to standard error. Errors are ignored.
    package static func note(_ text: String) {
        let line = text.escapingUnseen
        if let queue = queue.withLock({ $0 }) { return queue.add(line) }
        _ = write(Array((line + "\n").utf8), to: STDERR_FILENO)
    }

    /// Writes a warning or an error after the program's name, or as a log line if those are JSON.
    package static func report(_ text: String, _ level: Logger.Level, program: String = "jobboard") {
        note(LogFormat.current == .text ? "\(program): \(text)" : LineLogHandler.line(.now, level, text, [:]))
    }

    /// For what succeeds, but is probably not what the user meant.
    package static func warn(_ text: String) { report(printable("warning: \(text)"), .warning) }

    /// Writes text to standard error as it is, with its control characters and without a newline.
    package static func noteRaw(_ text: String) {
        _ = write(Array(text.utf8), to: STDERR_FILENO)
    }

    /// Replaces control characters, line ends and invisible characters by spaces.
    package static func printable(_ text: String) -> String { text.replacingUnseen { _ in " " } }

    /// Writes all bytes. Returns 0, or the error number.
    package static func write(_ bytes: [UInt8], to file: Int32) -> Int32 {
        BlockingOutput.write(bytes, to: file)
    }
}
