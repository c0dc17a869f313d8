import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard restore`.
struct RestoreCommand: AsyncParsableCommand, SelectingCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restore a job from the trash, or all matching jobs.",
        discussion: """
            The job returns to its original position, and keeps its steps. If its --on-trash job was posted, which may have \
            undone those steps, or if it has gone on after a failed step, you must choose --afresh, \
            --from-step or --keep-steps.

            Examples:
              jobboard restore 0b8a7a3e
              jobboard restore --where 'name=resize failures>=5' --rate 50/s
              jobboard list 'state=trashed details.order=4711' -o id | jobboard restore -

            Manual: Docs/JobRules.md#restoring, Docs/Workflows.md#restoring-a-workflow
            """)

    @OptionGroup var jobs: JobSelection

    @Flag(help: "Also restore the jobs that were trashed because this one had failed.")
    var withDependants = false

    @OptionGroup var steps: ResetOptions

    func validate() throws {
        if jobs.id == nil { try steps.validate(forMany: jobs.options) }
        try jobs.refuseReasonForOneJob()
    }

    func run() async throws {
        let reset = steps.reset
        let revives = withDependants
        if jobs.id == .piped {
            return try await jobs.runPiped(.restore) { client, job, board in
                var warnings = await client.warnings(beforeRestoring: job, reset ?? .keepSteps, board: board)
                if let hook = await JobHints.warning(beforeRestoring: job, on: board, reset, client) { warnings.append(hook) }
                for warning in warnings { Console.warn("job \(job): \(warning)") }
                return try await client.restoreOne(job, on: board, reset, withDependants: revives)
            }
        }
        try await jobs.run(.restore, withDependants: revives, reset: reset) { client, job in
            try await client.restoreOne(job, on: client.board, reset, withDependants: revives)
        }
    }
}

extension JobboardClient {
    fileprivate func restoreOne(_ id: JobID, on board: String, _ reset: StepReset?, withDependants: Bool) async throws -> Job {
        if let reset { return try await restore(id, reset, withDependants: withDependants, board: board) }
        do throws(JobboardError) {
            if withDependants { return try await flowControl(board: board).restoreWithDependants(id) }
            return try await restore(id, board: board)
        } catch {
            guard error.code == .invalidArgument, let found = try? await job(id, board: board) else { throw error }
            var refusal = error
            if found.onTrashJob != nil { refusal.message += " (--afresh, --from-step NAME, --keep-steps)" }
            if let hint = await JobHints.unfinishedHook(of: found, self) { refusal.message += "; but " + hint }
            throw JobboardError(restoring: found) ?? refusal
        }
    }
}
