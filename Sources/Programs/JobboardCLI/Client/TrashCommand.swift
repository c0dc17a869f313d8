import ArgumentParser
import BoardRules
import Jobboard

/// `jobboard trash`.
struct TrashCommand: AsyncParsableCommand, SelectingCommand {
    static let configuration = CommandConfiguration(
        commandName: "trash",
        abstract: "Move a job, or all matching jobs, to the trash; 'restore' undoes this.",
        discussion: """
            The job must be unclaimed, or claimed by --who. To stop a running job, use 'jobboard cancel'. --where skips claimed \
            jobs. --reason is stored with each job.

            Examples:
              jobboard trash 0b8a7a3e --reason 'customer has left'
              jobboard trash --where 'tag=customer:7' --reason 'customer has left'

            Manual: Docs/Jobs.md#states
            """)

    /// The name under which unclaimed jobs are trashed without --who.
    static let noOwner = "command line"

    @OptionGroup var jobs: JobSelection

    @Option(help: ArgumentHelp("The claim's fence; fails if the job has been claimed again since.", valueName: "number"))
    var fence: UInt64?

    func validate() throws {
        if fence != nil, jobs.job != nil, jobs.options.who == nil { throw ValidationError("--fence requires --who") }
        if jobs.job == nil, fence != nil { throw ValidationError("--fence and --where can't be used together") }
    }

    func run() async throws {
        try await jobs.run(.trash) { client, job in
            try await client.trash(job, worker: jobs.options.who ?? Self.noOwner, fence: fence, reason: jobs.options.reason)
        }
    }
}
