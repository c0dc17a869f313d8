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
            undone those steps, you must choose --afresh, --from-step or --keep-steps.

            Examples:
              jobboard restore 0b8a7a3e
              jobboard restore --where 'name=resize failures>=5' --rate 50/s

            Manual: Docs/JobRules.md#restoring, Docs/Workflows.md#restoring-a-workflow
            """)

    @OptionGroup var jobs: JobSelection

    @Flag(help: "Also restore the jobs that were trashed because this one had failed.")
    var withDependants = false

    @Option(help: ArgumentHelp("Drop this step and all later ones, so that they run again.", valueName: "step"))
    var fromStep: String?

    @Flag(help: "Drop all steps, the checkpoint and the last progress.")
    var afresh = false

    @Flag(help: "Keep the steps, even if the --on-trash job was posted.")
    var keepSteps = false

    private var resets: [StepReset] {
        let all: [StepReset?] = [fromStep.map { .fromStep($0) }, afresh ? .afresh : nil, keepSteps ? .keepSteps : nil]
        return all.compactMap(\.self)
    }

    func validate() throws {
        if resets.count > 1 { throw ValidationError("specify only one of --from-step, --afresh and --keep-steps") }
        if !resets.isEmpty, jobs.job == nil {
            throw ValidationError("--from-step, --afresh and --keep-steps can't be used with --where")
        }
        try jobs.refuseReasonForOneJob()
    }

    func run() async throws {
        try await jobs.run(.restore, withDependants: withDependants) { client, job in
            for warning in await client.warnings(beforeRestoring: job, resets.first ?? .keepSteps) { Console.warn(warning) }
            if let reset = resets.first { return try await client.restore(job, reset, withDependants: withDependants) }
            do {
                return try await withDependants ? client.flowControl().restoreWithDependants(job) : client.restore(job)
            } catch var error as JobboardError where error.code == .invalidArgument {
                if (try? await client.job(job))?.onTrashJob != nil {
                    error.message += " (--afresh, --from-step NAME, --keep-steps)"
                }
                throw error
            }
        }
    }
}
