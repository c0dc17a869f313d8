import ArgumentParser
import EventLog
import BoardRules
import Jobboard
import NodeEngine
import NodeServer
import Primitives

/// Why a command failed: a one-line message and the exit code.
package struct CommandFailure: Error, Equatable {
    package var status: ExitStatus
    /// The code of the cluster's error, or a word for a failure of the command itself.
    package var code: String
    package var message: String

    package init(_ status: ExitStatus, code: String, _ message: String) {
        self.status = status
        self.code = code
        self.message = message
    }

    /// The command line itself is wrong, or a file it names.
    package static func usage(_ message: String) -> CommandFailure {
        CommandFailure(.usage, code: "usage", message)
    }

    package static func failed(_ message: String) -> CommandFailure {
        CommandFailure(.failed, code: "failed", message)
    }

    /// Describes any error that a command may throw.
    package init(_ error: any Error) {
        switch error {
        case let failure as CommandFailure: self = failure
        case let error as JobboardError: self.init(ExitStatus(error), code: error.code.rawValue, Self.message(of: error))
        case let error as any UsageError: self = .usage(error.description)
        case let error as NodeError where error.code == .usage: self = .usage(error.description)
        case let error as NodeError: self = .failed(error.description)
        case let error as EventLogError where error.code == .damaged:
            self.init(.failed, code: "damaged", error.description)
        case let error as EventLogError: self = .failed(error.description)
        case let error as DiskError where error.reason == .notFound:
            self.init(.notFound, code: "not_found", error.description)
        case let error as DiskError: self = .failed(error.description)
        case let error as StartFailure: self = .failed(Self.oneLine(error.description))
        case let error as ApplyError: self = .failed(error.description)
        case let exit as ExitCode where exit != .validationFailure: self.init(exit)
        case is CancellationError: self = .failed("interrupted")
        default: self.init(parsing: error)
        }
    }

    private init(_ exit: ExitCode) {
        self.init(ExitStatus(rawValue: exit.rawValue) ?? .failed, code: "", "")
    }

    /// An error of the argument parser, or an unexpected error.
    private init(parsing error: any Error) {
        guard AnyCommand.exitCode(for: error) == .validationFailure else {
            self = .failed(Self.oneLine("\(error)"))
            return
        }
        let message = AnyCommand.message(for: error)
        let form = ParserMessage.refusal(in: message).flatMap(ValueForm.hint).map { ": expected \($0)" } ?? ""
        let help = ParserMessage.quotedHelp(in: AnyCommand.fullMessage(for: error)).map { " (see \($0))" } ?? ""
        self = .usage(Self.oneLine(message) + form + help)
    }

    /// Lets the parser describe its errors, which contain the command that they concern.
    private struct AnyCommand: ParsableArguments {}

    /// The text after the program's name on standard error.
    package var line: String { code.isEmpty ? message : "\(code): \(message)" }

    /// False if there is only an exit code: the command has already printed the rest.
    package var isWorthALine: Bool { !(code.isEmpty && message.isEmpty) }

    private static func message(of error: JobboardError) -> String {
        var text = oneLine(error.message)
        if let owner = error.unnamedOwner { text += " (owned by \(oneLine(owner)))" }
        if error.lacksToken { text += "; pass --token-file" }
        if error.outcome == .unknown { text += " (outcome unknown: the request may have been applied)" }
        return text
    }

    /// Makes a text fit on one line of a terminal. Names that others have chosen may contain control characters.
    private static func oneLine(_ text: String) -> String {
        Console.printable(text.split(whereSeparator: \.isNewline).joined(separator: " "))
    }
}
