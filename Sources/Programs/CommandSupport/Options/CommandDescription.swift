package import ArgumentParser
import FoundationEssentials

/// What the parser tells of a command: its subcommands, and its arguments with their names and help.
package struct CommandDescription: Decodable {
    package struct Argument: Decodable {
        package struct Name: Decodable {
            package var kind: String
            package var name: String
        }

        /// `option`, which has a value, `flag` or `positional`.
        package var kind: String
        package var names: [Name]?
        package var valueName: String?
        package var abstract: String?
        package var isRepeating: Bool
        /// False if help leaves it out.
        package var shouldDisplay: Bool

        /// What is typed after `--`; nil if it has no such name.
        package var longName: String? { longNames.first }

        /// The documented long name, followed by its aliases.
        package var longNames: [String] { (names ?? []).filter { $0.kind == "long" }.map(\.name) }

        /// The variable of the environment that gives its value when it is not typed. It is a part of the help, because the
        /// parser keeps nothing else about an option.
        package var variable: String? {
            // A regular expression takes 2 ms to build, which each step of a script would pay.
            guard let abstract, abstract.hasSuffix("]"), let start = abstract.lastIndex(of: "[") else { return nil }
            let note: Substring = abstract[start...].dropLast()
            return note.hasPrefix("[env: ") ? String(note.dropFirst("[env: ".count)) : nil
        }
    }

    private struct Dump: Decodable {
        var command: CommandDescription
    }

    package var commandName: String
    package var subcommands: [CommandDescription]?
    package var arguments: [Argument]?

    /// Throws if the parser's dump, which is experimental, has changed its form. Hints do without it; options from the
    /// environment can't, and must not be ignored.
    package init(of command: any ParsableCommand.Type) throws {
        guard let dump = try? JSONDecoder().decode(Dump.self, from: Data(command._dumpHelp().utf8)) else {
            throw CommandFailure.failed("built with an unsuitable swift-argument-parser; run Scripts/setup and build again")
        }
        self = dump.command
    }
}

extension ArgumentHelp {
    /// The help of an option that `variable` gives when it is not typed; see `EnvironmentOptions`.
    package init(_ abstract: String, valueName: String, variable: String) {
        self.init("\(abstract) [env: \(variable)]", valueName: valueName)
    }
}
