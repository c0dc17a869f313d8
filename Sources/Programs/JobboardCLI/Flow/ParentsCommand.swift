import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard parents`.
struct ParentsCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "parents",
        abstract: "List the jobs that a job was posted after, with their results.",
        discussion: """
            Lists the jobs of --after in the order given, then those of --after-group in posting order, in any state. For a \
            follow-up without dependencies, it lists the job that posted it. If a parent is forgotten, the exit code is 3, and \
            what was printed is incomplete. A job's owner needs only the role work.

            A parent that was purged from the trash is listed with "gone":true, and one that both options name is listed twice.

            A complete parent is forgotten once it is purged or has left the archive. You get the same error for jobs from \
            before the upgrade to 0.3.0 was finalized, and if the board may have lost count of the batch: it keeps the counts \
            of 16,384 empty groups, and for a day after dropping one, it can't tell whether a group is new.

            Examples:
              jobboard parents 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42
              jobboard parents "$JOBBOARD_JOB" -o json | jq 'map(.result) | add'
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        try await printRelated(output.format) { client, cursor in try await client.parentsPage(of: job, cursor: cursor) }
    }
}

/// `jobboard dependants`.
struct DependantsCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "dependants",
        abstract: "List the jobs that were posted after a job or its group, and its follow-ups.",
        discussion: """
            Complete ones are listed only while the cluster has them in memory.

            Example:
              jobboard dependants 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 -o id
            """)

    @Argument(help: ArgumentHelp("The uuid of the job that they depend on.", valueName: "id"))
    var job: JobID

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        try await printRelated(output.format) { client, cursor in try await client.dependantsPage(of: job, cursor: cursor) }
    }
}

extension JobCommand {
    fileprivate func printRelated(
        _ format: OutputFormat, page read: (JobboardClient, String) async throws -> RelatedJobs
    ) async throws {
        try await cluster.withClient(board: board.board) { client in
            var printer = JobPrinter(format, isList: true, showsResults: true)
            var next: String? = ""
            while let cursor = next {
                let page = try await read(client, cursor)
                for job in page.jobs { try printer.add(job) }
                next = page.cursor
            }
            try printer.finish()
        }
    }
}
