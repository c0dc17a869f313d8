import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import Logging
import WireFormat

/// What `follow` and `logs` share.
struct FollowOptions: ParsableArguments {
    @Flag(help: "Print each entry as a line of JSON, with its position. That includes voids, gaps and the end.")
    var json = false

    @Option(help: ArgumentHelp("Resume after the entry with this position.", valueName: "number"))
    var after: UInt64 = 0

    /// Returns the job's end, if the entries reach it.
    func print(_ entries: OutputSequence, as text: (OutputEntry) -> String) async throws -> OutputEntry? {
        for try await var entry in entries {
            if json {
                entry.value = JSONSyntax.compacted(entry.value)
                try ExplanationText.writeJSON { $0.write(entry) }
            } else if entry.kind == .value {
                try Console.write(text(entry) + "\n")
            } else if let notice = OutputText.notice(of: entry) {
                Console.report(notice, .info)
            }
            if entry.kind == .end { return entry }
        }
        return nil
    }
}
