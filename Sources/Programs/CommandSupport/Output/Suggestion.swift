import Primitives

/// Commands in messages, written so that they can be pasted into a shell.
package enum Suggestion {
    /// Without these, a pasted command could reach another cluster.
    private static let clusterOptions = ["--nodes", "--config", "--tls-ca", "--token-file"]

    /// A command for the cluster that this process was told to use.
    package static func command(_ words: [String], board: String) -> String {
        var all = words
        if BoardOptions.isGiven || board != "default" {
            all += ShellWord.hasDash(board) ? ["--board=\(board)"] : ["--board", board]
        }
        let typed = Array(CommandLine.arguments.dropFirst().prefix { $0 != "--" })
        for (offset, word) in typed.enumerated() {
            if clusterOptions.contains(word), offset + 1 < typed.count { all += [word, typed[offset + 1]] }
            if clusterOptions.contains(where: { word.utf8.starts(with: "\($0)=".utf8) }) { all.append(word) }
        }
        return line(all)
    }

    /// This process's command with other words. It is a new request, so it loses its idempotency key.
    package static func retyped(_ change: (inout [String]) -> Void) -> String {
        var words = CommandLine.arguments.dropFirst().filter { !$0.utf8.starts(with: "--idempotency-key=".utf8) }
        if let start = words.dropLast().firstIndex(of: "--idempotency-key") { words.removeSubrange(start...start + 1) }
        change(&words)
        return line(words)
    }

    private static func line(_ words: [String]) -> String { (["jobboard"] + words.map(ShellWord.quoted)).joined(separator: " ") }

    /// What other queues call the states.
    private static let states = [
        "failed": "trashed", "dead": "trashed", "cancelled": "trashed", "revoked": "trashed", "scheduled": "unclaimed",
        "delayed": "unclaimed", "pending": "unclaimed", "queued": "unclaimed", "ready": "unclaimed", "waiting": "unclaimed",
        "running": "claimed", "active": "claimed", "started": "claimed", "unacked": "claimed", "done": "complete",
        "completed": "complete", "finished": "complete", "success": "complete",
    ]

    /// The end of the error of a `list` or `count` that names such a state; else empty. Other commands get none, since our
    /// states hold more jobs than those words mean.
    static func forForeignState(in typed: [String]) -> String {
        guard typed.first == "list" || typed.first == "count" else { return "" }
        for (offset, argument) in typed.enumerated() {
            var terms: [String] = argument.split(separator: " ").map { String($0) }
            guard let index = terms.firstIndex(where: { $0.hasPrefix("state=") }),
                let state = states[terms[index].dropFirst("state=".count).lowercased()]
            else { continue }
            terms[index] = "state=\(state)"
            var words = typed
            words[offset] = terms.joined(separator: " ")
            return "; such jobs are among the \(state) ones: \(line(words))"
        }
        return ""
    }
}
