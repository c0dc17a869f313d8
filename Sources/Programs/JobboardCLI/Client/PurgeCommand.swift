import ArgumentParser
import BoardRules
import Jobboard

/// `jobboard purge`.
struct PurgeCommand: AsyncParsableCommand, SelectingCommand {
    static let configuration = CommandConfiguration(
        commandName: "purge",
        abstract: "Permanently delete a trashed or complete job, or all matching jobs.",
        discussion: """
            Asks for confirmation, and prints the deleted job. --where deletes complete jobs only if the filter includes \
            'state=complete'.

            Examples:
              jobboard purge 0b8a7a3e --yes
              jobboard purge --where 'age>=30d' --dry-run

            Manual: Docs/JobRules.md#purging
            """)

    @OptionGroup var jobs: JobSelection

    func validate() throws { try jobs.refuseReasonForOneJob() }

    func run() async throws {
        try await jobs.run(.purge) { client, job in try await client.purge(job) }
    }
}
