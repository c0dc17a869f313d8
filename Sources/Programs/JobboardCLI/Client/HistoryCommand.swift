import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard history`.
struct HistoryCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Show a job's events, oldest first.",
        discussion: """
            Nodes keep old events for a limited time. If the earliest events are missing, a note is printed on standard error.

            Example:
              jobboard history 0b8a7a3e

            Manual: Docs/Jobs.md#events
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Option(help: ArgumentHelp("Maximum number of events; the newest are shown.", valueName: "number"))
    var limit = 1000

    @Flag(help: "Allow a stale read from the contacted node, which may lag behind the leader.")
    var stale = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if limit < 1 { throw ValidationError("--limit must be at least 1") }
    }

    func run() async throws {
        let consistency: ReadConsistency = stale ? .stale : .linearizable
        let (history, suspension) = try await cluster.withClient(board: board.board) { client in
            let history = try await client.history(of: job, limit: limit, consistency: consistency)
            // Events don't say what a job waits for.
            let mayWait = output.format == .table && history.events.contains { $0.kind == .suspended }
            let now: Job? = mayWait ? try? await client.job(job, consistency: consistency) : nil
            return (history, now?.suspension)
        }
        try Console.write(HistoryText.text(of: history, output.format))
        if let suspension { Console.note(Console.printable("it waits for \(StepText.waitAtLength(suspension, now: .now))")) }
        if history.mayBeOutdated { LossNote.note(outdated: "this history") }
        guard !history.isComplete else { return }
        let isCut = history.events.count == limit
        Console.note(
            isCut
                ? "earlier events omitted; raise --limit to see more"
                : "earlier events are no longer kept on this node")
    }
}
