import ArgumentParser
import BoardRules
import CommandSupport

/// What a restore does with the steps of a job, or of many.
struct ResetOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Drop this step and all later ones, so that they run again.", valueName: "step"))
    var fromStep: String?

    @Flag(help: "Drop all steps, the checkpoint and the last progress.")
    var afresh = false

    @Flag(help: "Keep the steps, even if the --on-trash job was posted.")
    var keepSteps = false

    /// Nil for a plain restore.
    var reset: StepReset? { resets.first }

    private var resets: [StepReset] {
        let all: [StepReset?] = [fromStep.map { .fromStep($0) }, afresh ? .afresh : nil, keepSteps ? .keepSteps : nil]
        return all.compactMap(\.self)
    }

    func validate() throws {
        if resets.count > 1 { throw ValidationError("specify only one of --from-step, --afresh and --keep-steps") }
    }

    /// With a reset, many jobs are restored by a request each, and no operation keeps a reason or a key.
    func validate(forMany options: BulkOptions) throws {
        guard reset != nil, options.reason != nil || options.idempotency.key != nil else { return }
        throw ValidationError("--from-step, --afresh and --keep-steps can't be used with --reason or --idempotency-key")
    }
}

extension JobboardError {
    /// What a plain restore is refused with if the job has gone on after a failed step.
    init?(restoring job: Job) {
        guard job.state == .trashed, job.onTrashJob == nil, job.errorRecording != .off,
            let step = job.steps.last(where: { $0.state == .failed && $0.isHandled })
        else { return nil }
        self = StoredRefusal(.handledFailure, ["\(job.id)", step.name]).error
        message += " (--from-step NAME, --keep-steps)"
    }
}
