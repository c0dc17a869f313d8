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
            If a parent is forgotten, the exit code is 3, and what was printed is incomplete.

            Examples:
              jobboard parents 0b8a7a3e
              jobboard parents "$JOBBOARD_JOB" -o json | jq 'map(.result) | add'

            Manual: Docs/Flow.md#parents, Docs/JobRules.md#parents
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
              jobboard dependants 0b8a7a3e -o id

            Manual: Docs/Flow.md#dependencies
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
