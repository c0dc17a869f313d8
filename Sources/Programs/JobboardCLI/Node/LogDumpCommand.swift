import ArgumentParser
import BoardRules
import CommandSupport
import DataUpgrade

/// `jobboard log dump`.
struct LogDumpCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dump",
        abstract: "Print every event of a data folder, as JSON lines unless -o selects another format.",
        discussion: """
            The node may be running. Only events that the log itself records as committed are printed, so the newest can be \
            missing; --all prints them as well. A summary goes to standard error.

            Example:
              jobboard log dump jobboard-data | jq -r 'select(.event == "CONSUMED") | .job'

            Manual: Docs/Commands/Nodes.md#jobboard-log-dump
            """)

    @Argument(help: ArgumentHelp("The node's data folder.", valueName: "data-dir"), completion: .directory)
    var folder: String

    @Flag(help: "Also print events that may not be committed.")
    var all = false

    @Option(help: ArgumentHelp("Print up to this log entry, treating it as committed.", valueName: "index"))
    var through: UInt64?

    @Option(help: ArgumentHelp("Start printing at this log entry.", valueName: "index"))
    var from: UInt64?

    @Option(help: ArgumentHelp("Stop at this log entry, or at the last committed one.", valueName: "index"))
    var to: UInt64?

    @Option(help: ArgumentHelp("Print only the events of this job.", valueName: "uuid"))
    var job: JobID?

    @OptionGroup var output: OutputOptions

    func validate() throws {
        if all, through != nil { throw ValidationError("--all and --through exclude each other") }
        if let from, let to, from > to { throw ValidationError("--from \(from) is greater than --to \(to)") }
    }

    func run() async throws {
        try LegacyDataFolder.refuse(folder)
        let log = try LogReplay(folder: folder)
        let last = min(all ? .max : through ?? log.commit, to ?? .max)
        let first = from ?? 0
        var printer = EventPrinter(output.output ?? .jsonl)
        var isMarked = through != nil
        let summary = try log.replay(through: last) { entry, events in
            if entry >= first, entry > log.commit, !isMarked {
                try printer.flush()
                Console.note("events from entry \(entry) onwards may not be committed")
                isMarked = true
            }
            guard entry >= first else { return }
            for event in events where job == nil || event.job == job { try printer.add(event) }
        }
        try printer.finish()
        for line in summary.lines { Console.note(line) }
        if summary.damage != nil {
            throw CommandFailure(.failed, code: "damaged", "the log is damaged; run 'jobboard log verify'")
        }
    }
}
