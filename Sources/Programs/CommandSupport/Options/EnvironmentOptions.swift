package import ArgumentParser
import BoardRules

/// Takes options that are not typed from the environment.
///
/// An option's variable is named after command and option, as in `JOBBOARD_POST_PRIORITY`, unless its help names another one
/// (`ArgumentHelp.init(_:valueName:variable:)`). An alias of an option has a variable too, which is read second.
package struct EnvironmentOptions {
    /// Options that exclude each other. What is typed goes before a variable; of two variables, the
    /// option declared first wins.
    private static let exclusive: [Set<String>] = [["nodes", "config"], ["metrics", "output"]]
    /// A forgotten variable must not destroy data, open a port to everyone, or make different requests look like one.
    private static let onlyTyped: Set<String> = [
        "yes", "all", "where", "reset", "rejoin", "insecure", "idempotency-key", "help", "version",
    ]
    /// In a command that has `--where`, these are about that. Their variables must not get in the way of a job's id.
    private static let needingWhere: Set<String> = ["limit", "rate", "wait"]

    /// The command line with the options that were added.
    package private(set) var arguments: [String]
    private var added: [(option: String, variable: String)] = []

    package init(
        addedTo typed: [String], of program: any ParsableCommand.Type, from environment: [String: String]
    ) throws {
        arguments = typed
        let words = CommandWords(typed, of: program)
        guard words.command.configuration.subcommands.isEmpty, environment.keys.contains(where: { $0.hasPrefix("JOBBOARD_") })
        else { return }
        let own = typed.dropFirst(words.words.count).prefix { $0 != "--" }
        let options = try CommandDescription(of: words.command).arguments ?? []
        var given = Set(options.filter { Self.isTyped($0, in: own) }.compactMap(\.longName))
        let lacksWhere = options.contains { $0.longName == "where" } && !given.contains("where")
        let ignored = Self.onlyTyped.union(lacksWhere ? Self.needingWhere : [])
        var texts: [String] = []
        for option in options {
            guard let name = option.longName, !ignored.contains(name) else { continue }
            let variables = option.variable.map { [$0] } ?? option.longNames.map { Self.variable(for: words.words + [$0]) }
            guard let variable = variables.first(where: { environment[$0, default: ""] != "" }),
                let value = environment[variable],
                !given.contains(name), !Self.exclusive.contains(where: { $0.contains(name) && !$0.isDisjoint(with: given) })
            else { continue }
            if let bytes = SystemText.variable(variable), String(validating: bytes, as: UTF8.self) == nil {
                throw CommandFailure.usage("\(variable) is not valid UTF-8")
            }
            let arguments = try Self.arguments(for: option, name, value, of: variable)
            guard !arguments.isEmpty else { continue }
            given.insert(name)
            added.append((name, variable))
            texts += arguments
        }
        arguments.insert(contentsOf: texts, at: words.words.count)
    }

    private static func variable(for words: [String]) -> String {
        (["jobboard"] + words).joined(separator: "_").uppercased().replacing("-", with: "_")
    }

    private static func arguments(
        for option: CommandDescription.Argument, _ name: String, _ value: String, of variable: String
    ) throws(CommandFailure) -> [String] {
        guard option.kind == "flag" else {
            // A job's name may contain commas.
            let isList = option.isRepeating && name != "name" && !value.hasPrefix("{")
            return (isList ? value.split(separator: ",").map(String.init) : [value]).map { "--\(name)=\($0)" }
        }
        guard let isSet = Spelling.flag(value) else { throw .usage("\(variable) must be true, false, 1 or 0") }
        return isSet ? ["--\(name)"] : []
    }

    private static func isTyped(_ option: CommandDescription.Argument, in arguments: some Sequence<String>) -> Bool {
        let names = option.names ?? []
        return arguments.contains { argument in
            names.contains { name in
                name.kind == "long"
                    ? argument == "--\(name.name)" || argument.utf8.starts(with: "--\(name.name)=".utf8)
                    : argument.hasPrefix("-\(name.name)")
            }
        }
    }

    /// An error of the parser, with the variable that the option in question came from.
    package func explained(_ error: any Error) -> CommandFailure {
        var failure = CommandFailure(error)
        for (option, variable) in added where ParserMessage.mentions(option, in: failure.message) {
            failure.message += "; --\(option) comes from \(variable)"
        }
        return failure
    }
}
