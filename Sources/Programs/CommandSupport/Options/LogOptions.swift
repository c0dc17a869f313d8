import ArgumentParser
import Synchronization

/// The option `--log-format`.
package struct LogOptions: ParsableArguments {
    package init() {}

    @Option(help: ArgumentHelp("The format of log lines.", valueName: "format", variable: "JOBBOARD_LOG_FORMAT"))
    package var logFormat = LogFormat.text
}

/// How log lines are written.
package enum LogFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
    case text
    /// One object on each line.
    case json

    private static let chosen = Mutex(LogFormat.text)

    /// The format of all lines of this process, including the error with which it ends.
    package static var current: LogFormat {
        get { chosen.withLock { $0 } }
        set { chosen.withLock { $0 = newValue } }
    }
}
