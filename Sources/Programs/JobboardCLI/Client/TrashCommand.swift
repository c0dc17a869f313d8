import ArgumentParser
import BoardRules
import Jobboard

/// `jobboard trash`.
struct TrashCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "trash",
        abstract: "Move a job to the trash, or all that match; 'restore' brings them back.",
        discussion: """
            The job must be unclaimed, or claimed by --who. To trash a job that another worker has claimed, use \
            'jobboard release --trash'. --where leaves all claimed jobs alone. A --reason is stored with each job.

            Examples:
              jobboard trash 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 --who me --reason 'customer has left'
              jobboard trash --where 'tag=customer:7' --reason 'customer has left'
            """)

    @OptionGroup var jobs: JobSelection

    @Option(help: ArgumentHelp("The claim's fence: refuse if the job was claimed again since.", valueName: "number"))
    var fence: UInt64?

    func validate() throws {
        if jobs.job != nil, jobs.options.who == nil { throw ValidationError("a job's id needs --who") }
        if jobs.job == nil, fence != nil { throw ValidationError("--fence and --where exclude each other") }
    }

    func run() async throws {
        try await jobs.run(.trash) { client, job in
            try await client.trash(job, worker: jobs.options.who ?? "", fence: fence, reason: jobs.options.reason)
        }
    }
}
