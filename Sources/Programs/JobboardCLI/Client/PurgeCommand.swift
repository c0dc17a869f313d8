import ArgumentParser
import BoardRules
import Jobboard

/// `jobboard purge`.
struct PurgeCommand: AsyncParsableCommand, SelectingCommand {
    static let configuration = CommandConfiguration(
        commandName: "purge",
        abstract: "Permanently delete a trashed or complete job, or all matching jobs.",
        discussion: """
            Asks for confirmation; without a terminal, such as in a script, --yes is required. Prints the deleted job. --where \
            deletes complete jobs only if the filter includes 'state=complete'. For a single job, it warns if a waiting job \
            needs the result, or if its caller or children keep copies of the details.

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
