import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard show`.
struct ShowCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show all fields of one job.",
        discussion: """
            Complete jobs are shown as long as a node has them in memory or on disk. The latest ones come from memory, which \
            lacks their details; --stored reads those too.

            Example:
              jobboard show 0b8a7a3e -o json

            Manual: Docs/JobRules.md#reading-jobs
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Flag(help: "Read the node's local state, which may lag behind the leader's.")
    var stale = false

    @Flag(help: "Include a complete job's details and last checkpoint, from a node's disk.")
    var stored = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if stale, stored { throw ValidationError("--stale and --stored are mutually exclusive") }
    }

    func run() async throws {
        let found = try await cluster.withClient(board: board.board) {
            try await stored ? $0.storedJob(job) : $0.job(job, consistency: stale ? .stale : .linearizable)
        }
        if output.format == .table {
            try Console.write(JobCard.text(of: found, now: .now))
            if found.mayBeOutdated { LossNote.note(outdated: "this job") }
        } else {
            try JobPrinter.printOne(found, output.format)
        }
    }
}
