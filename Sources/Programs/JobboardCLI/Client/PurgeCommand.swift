import ArgumentParser
import BoardRules
import Jobboard

/// `jobboard purge`.
struct PurgeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "purge",
        abstract: "Delete a trashed or complete job for good, or all that match.",
        discussion: """
            Asks before it does so; where there is no terminal, such as in a script, it needs --yes. Prints the job as it was.
            --where deletes complete jobs only if the filter asks for them with 'state=complete'.

            Examples:
              jobboard purge 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42 --yes
              jobboard purge --where 'age>=30d' --dry-run
            """)

    @OptionGroup var jobs: JobSelection

    func validate() throws { try jobs.refuseReasonForOneJob() }

    func run() async throws {
        try await jobs.run(.purge) { client, job in try await client.purge(job) }
    }
}
