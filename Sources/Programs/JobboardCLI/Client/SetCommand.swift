import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard set`.
struct SetCommand: AsyncParsableCommand, SelectingCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change an unclaimed job, or all matching jobs.",
        discussion: """
            The job keeps its posting position, so it stays ahead of newer jobs with its new priority.

            Examples:
              jobboard set 0b8a7a3e --priority very-high --now
              jobboard set --where 'name=invoice age>=1h' --priority high
              jobboard list details.order=4711 -o id | jobboard set - --now

            Manual: Docs/Jobs.md#delays-and-priorities
            """)

    @OptionGroup var jobs: JobSelection
    @OptionGroup var change: ChangeOptions

    func validate() throws { try jobs.refuseReasonForOneJob() }

    func run() async throws {
        if jobs.id == .piped {
            let changes = change.changes
            return try await jobs.runPiped(.set(changes)) { client, job, board in
                let changed = try await client.set(job, changes, board: board)
                if changes.notBefore != nil, let warning = JobHints.expiry(of: changed) { Console.warn(warning) }
                return changed
            }
        }
        try await jobs.run(.set(change.changes)) { client, job in try await client.set(job, change.changes) }
    }
}
