import ArgumentParser
import BoardRules
import Jobboard

/// `jobboard restore`.
struct RestoreCommand: AsyncParsableCommand, SelectingCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restore a job from the trash, or all matching jobs.",
        discussion: """
            The job returns to its original position, and keeps its steps. If its --on-trash job was posted, which may have \
            undone those steps, or if it is strict and has gone on after a failed step, you must choose --afresh, \
            --from-step or --keep-steps.

            Examples:
              jobboard restore 0b8a7a3e
              jobboard restore --where 'name=resize failures>=5' --rate 50/s

            Manual: Docs/JobRules.md#restoring, Docs/Workflows.md#restoring-a-workflow
            """)

    @OptionGroup var jobs: JobSelection

    @Flag(help: "Also restore the jobs that were trashed because this one had failed.")
    var withDependants = false

    @OptionGroup var steps: ResetOptions

    func validate() throws {
        if jobs.job == nil { try steps.validate(forMany: jobs.options) }
        try jobs.refuseReasonForOneJob()
    }

    func run() async throws {
        try await jobs.run(.restore, withDependants: withDependants, reset: steps.reset) { client, job in
            if let reset = steps.reset { return try await client.restore(job, reset, withDependants: withDependants) }
            do {
                return try await withDependants ? client.flowControl().restoreWithDependants(job) : client.restore(job)
            } catch var error as JobboardError where error.code == .invalidArgument {
                guard let found = try? await client.job(job) else { throw error }
                if found.onTrashJob != nil { error.message += " (--afresh, --from-step NAME, --keep-steps)" }
                if let hint = await JobHints.unfinishedHook(of: found, client) { error.message += "; but " + hint }
                throw JobboardError(restoring: found) ?? error
            }
        }
    }
}
