import ArgumentParser

/// An option that a command does not have. The parser reports it only if nothing else is missing, and suggests the nearest
/// spelling even if that means something else.
struct UnknownOption {
    /// What other tools call these options. The first that the command has is meant.
    private static let synonyms = [
        "retries": ["max-failures"], "max-retries": ["max-failures"], "attempts": ["max-failures"],
        "max-attempts": ["max-failures"], "concurrency": ["running"], "parallel": ["running", "concurrency"],
        "limit": ["running"], "rate-limit": ["rate"], "queue": ["board"], "args": ["details"], "payload": ["details"],
        "body": ["details"], "data": ["details"], "countdown": ["delay"], "eta": ["not-before"], "at": ["not-before"],
        "ttl": ["expires-after"], "time-limit": ["max-run"], "depends-on": ["after"], "timezone": ["tz"], "interval": ["every"],
        "worker": ["who"], "visibility-timeout": ["lease"], "unique": ["key"], "file": ["from"],
    ]

    private let name: String
    private let meant: String?
    private let command: [String]
    private let typed: [String]

    /// The first one in a command line that the parser has refused; nil if there is none.
    init?(in typed: [String], of words: CommandWords) {
        guard let known = (try? CommandDescription(of: words.command))?.arguments?.flatMap(\.longNames) else { return nil }
        let names = typed.prefix { $0 != "--" }.filter { $0.hasPrefix("--") }.map { String($0.dropFirst(2).prefix { $0 != "=" }) }
        guard let name = names.first(where: { !known.contains($0) }) else { return nil }
        self.name = name
        command = words.words
        self.typed = typed
        meant = Self.synonyms[name]?.first(where: known.contains) ?? CommandWords.nearest(to: name, in: known)
    }

    func failure(program: String) -> CommandFailure {
        let help = ([program] + command + ["--help"]).joined(separator: " ")
        if command == ["cancel"], name == "where" || name == "all" {
            return .usage("Unknown option '--\(name)'; to cancel many jobs\(wayToCancel)")
        }
        let hint = meant.map { ". Did you mean '--\($0)'?" } ?? ""
        return .usage("Unknown option '--\(Console.printable(name))'\(hint) (see '\(help)')")
    }

    private var wayToCancel: String {
        if typed.contains(where: { $0.contains("details.") || $0.contains("details~") }) {
            return " by their details, pipe 'jobboard list FILTER -o id' into 'jobboard cancel -'"
        }
        let bulk = Suggestion.retyped { (words: inout [String]) in
            let rest: [String] = words.dropFirst().filter { $0 != "--where" }
            words = ["bulk", "cancel-jobs"] + rest.map { String($0.trimmingPrefix("--where=")) }
        }
        return ": \(bulk)"
    }
}
