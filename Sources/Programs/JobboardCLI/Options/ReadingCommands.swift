import CommandSupport

/// The commands that change nothing in a cluster. Any other, also a new one, counts as writing.
enum ReadingCommands {
    private static let names: Set<String> = [
        "list", "show", "owner", "history", "count", "wait", "parents", "dependants", "explain", "explain-claim", "steps",
        "watch", "entities", "sessions", "status", "clock now", "board list", "board show", "group list", "group show",
        "schedule list", "schedule show", "schedule next", "bulk list", "members list", "upgrade status", "backup create",
        "follow", "logs",
    ]

    static func include(_ arguments: [String]) -> Bool {
        let words = CommandWords(CommandWords.completed(arguments, of: RootCommand.self), of: RootCommand.self).words
        return words.first == "check" || names.contains(words.joined(separator: " "))
    }
}
