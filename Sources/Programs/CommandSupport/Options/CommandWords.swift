package import ArgumentParser

/// The words of a command line that name a command, such as `board pause`.
package struct CommandWords {
    /// The command that they name; the program itself if there are none.
    package private(set) var command: any ParsableCommand.Type
    package private(set) var words: [String] = []
    /// The word after them if it should name a subcommand, and does not.
    private var unknown: String?

    package init(_ arguments: [String], of program: any ParsableCommand.Type) {
        command = program
        for argument in arguments {
            let subcommands = command.configuration.subcommands
            guard let next = subcommands.first(where: { $0._commandName == argument }) else {
                // "help" is the parser's own.
                if !subcommands.isEmpty, !argument.hasPrefix("-"), argument != "help" { unknown = argument }
                return
            }
            command = next
            words.append(argument)
        }
    }

    /// The command line with a default subcommand written out, as in `backup create FILE`. A word that looks like a mistyped
    /// subcommand is left for `check` to refuse.
    package static func completed(_ arguments: [String], of program: any ParsableCommand.Type) -> [String] {
        let found = CommandWords(arguments, of: program)
        let configuration = found.command.configuration
        let rest = arguments.dropFirst(found.words.count)
        guard let standard = configuration.defaultSubcommand, let next = rest.first, !["-h", "--help", "help"].contains(next)
        else { return arguments }
        let names = configuration.subcommands.map { $0._commandName }
        // Nouns such as "jobs" and "db" make good file names, so only verbs and near misses are taken for commands.
        let verbs = names + ["restore"]
        let isCommand =
            ["list", "ls", "show", "check", "delete", "remove", "rm"].contains(next)
            || verbs.contains { $0.hasPrefix(next) && next.count > 2 || distance(next, $0) <= $0.count / 3 }
        return isCommand && next.allSatisfy(\.isLetter) ? arguments : found.words + [standard._commandName] + rest
    }

    /// What other tools call these commands. The nearest spelling would suggest something else, or nothing.
    private static let synonyms = [
        "ls": "list", "jobs": "list", "get": "show", "inspect": "show", "describe": "show", "info": "status", "stats": "status",
        "retry": "restore", "requeue": "restore", "revoke": "cancel", "kill": "release --trash", "delete": "trash",
        "rm": "trash", "remove": "trash", "pause": "board pause", "resume": "board resume", "boards": "board list",
        "queues": "board list", "workers": "entities", "worker": "work", "run": "work", "add": "post", "put": "post",
        "push": "post", "enqueue": "post", "submit": "post", "create": "post", "ack": "consume", "complete": "consume",
        "done": "consume", "nack": "abandon", "fail": "abandon", "start": "serve", "server": "serve", "tail": "watch",
        "events": "watch", "update": "set", "edit": "set", "health": "check", "publish": "post", "send": "post",
        "produce": "post", "peek": "list", "dequeue": "claim --next", "pop": "claim --next", "reserve": "claim --next",
        "reject": "abandon", "redrive": "bulk retry", "flush": "bulk trash", "clear": "bulk trash", "dead": "list state=trashed",
        "failed": "list state=trashed", "active": "list state=claimed", "result": "wait", "beat": "schedule", "cron": "schedule",
    ]

    /// Refuses a command that does not exist, and names the one that was probably meant.
    package func check(program: String) throws(CommandFailure) {
        guard let unknown else { return }
        let names = command.configuration.subcommands.map { $0._commandName }
        let known = Self.synonyms[unknown.lowercased()].flatMap { names.contains(String($0.prefix { $0 != " " })) ? $0 : nil }
        let meant = (known ?? Self.nearest(to: unknown.lowercased(), in: names)).map { (words + [$0]).joined(separator: " ") }
        let near =
            (words + [unknown] == ["backup", "restore"] ? "restore-backup" : meant).map { ". Did you mean '\($0)'?" } ?? ""
        let empties = words == ["board"] && ["delete", "remove", "rm", "purge", "flush", "clear", "empty"].contains(unknown)
        let way = empties ? ". To empty a board, run 'bulk cancel-jobs --all --wait' and then 'bulk purge --all' on it" : near
        let help = ([program] + words + ["--help"]).joined(separator: " ")
        let file = command.configuration.defaultSubcommand == nil ? "" : "for a file, write ./\(unknown); "
        throw .usage("Unknown command '\((words + [unknown]).joined(separator: " "))'\(way) (\(file)see '\(help)')")
    }

    /// The name that differs least from a mistyped one; nil if none is near.
    package static func nearest(to word: String, in names: [String]) -> String? {
        if let whole = names.first(where: { word.count > 1 && $0.hasPrefix(word) }) { return whole }
        let distances = names.map { (name: $0, distance: distance(word, $0)) }
        guard let best = distances.min(by: { $0.distance < $1.distance }), best.distance <= min(3, max(1, word.count / 2)) else {
            return nil
        }
        return best.name
    }

    /// How many letters have to be added, removed or replaced to turn one word into the other.
    private static func distance(_ word: String, _ other: String) -> Int {
        // Of the part of `word` that was looked at to each beginning of `other`.
        var row = Array(0...other.count)
        for (count, letter) in word.enumerated() {
            var corner = row[0]
            row[0] = count + 1
            for (offset, otherLetter) in other.enumerated() {
                let replaced = corner + (letter == otherLetter ? 0 : 1)
                corner = row[offset + 1]
                row[offset + 1] = min(replaced, corner + 1, row[offset] + 1)
            }
        }
        return row[other.count]
    }
}
