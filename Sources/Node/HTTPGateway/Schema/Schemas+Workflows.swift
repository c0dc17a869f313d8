import BoardRules
import WireFormat

/// The schemas of requests about steps and signals.
extension Schemas {
    static let newSteps = 0...limits.stepsAtOnce
    static let allSteps = 0...limits.steps
    static let awaitedSteps = 1...limits.stepsAtOnce

    private static let newStep = Schema.named(
        "NewStep",
        .object([
            .required("name", name, "Unique in the job. A step whose name the job already has is skipped."),
            .optional(
                "kind", .word(StepFields.Kind.allCases.map(\.rawValue)),
                "Default: value. unstored marks work that was done, but whose result can't be stored. "
                    + "attempt is the sleep after a failed attempt of another step."),
            .optional("value", json, "For value, error and attempt."),
            .optional("delay_ms", delay, "How long a sleep lasts. An attempt's default is the board's backoff."),
            .optional("timeout_ms", delay, "How long to wait for a signal. Default: without end."),
            .optional("until", moment, "Instead of delay_ms or timeout_ms."),
            .optional("signal", name, "The name of the signal to wait for. Default: the step's name."),
            .optional("job", newJob, "The child to post."),
            .optional("detach", .bool, "The child goes on when this job is trashed."),
            .optional("digest", stepDigest, "Stored with a sleep, a wait or a call, for later runs to recognise it by."),
            .optional("attempt_of", name, "The step whose attempt has failed."),
            .optional("duration_ms", delay, "How long the step's function ran."),
            .optional("answers", requestID, "The request that this value answers. It can then have at most 64 KiB."),
            .optional("refuses", .bool, "With answers: the value is the reason for a refusal."),
        ]))
    private static let suspend = Schema.object([
        .optional("all", .array(name, count: awaitedSteps), "Until all of these steps are settled."),
        .optional("any", .array(name, count: awaitedSteps), "Instead of all: until one of them is."),
    ])

    static let recording: [Schema.Field] = [
        .optional("steps", .array(newStep, count: newSteps), "Added in order, all or none."),
        .optional("child_board", board, "The board of the children among the steps. Default: the job's own."),
        .optional("suspend", suspend, "Also ends the claim, without a failure, to wait for steps."),
        .optional("first", .bool, "The steps race: the first one to be settled withdraws the others."),
        .optional("unhandled", stepNames, "The steps whose errors end this run. A restore reopens them."),
        .optional("strict", .bool, "The run records its steps' errors. Attempts, durations, handled and hold need this."),
        .optional("handled", stepNames, "The steps whose errors the handler had got before it began another step."),
        .optional("hold", reason, "Instead of suspend: ends the claim without a failure, and holds the job for this reason."),
        .optional(
            "unread", unreadNames,
            "Alone, before a consume: waits whose signals the run has not used. Those go back to the inbox, and all waits end."),
    ]
    private static let stepNames = Schema.array(name, count: newSteps)
    private static let unreadNames = Schema.array(name, count: allSteps)

    static let continuing: [Schema.Field] = [
        .optional("details", json, "The job's details from now on."),
        .optional("unread", unreadNames, "Waits whose signals the run has not used. Those go back to the inbox."),
        .optional("strict", .bool, "The run records its steps' errors, so failures and lost claims count from 0 again."),
    ]
    static let continueWith = Schema.object(credential + continuing)

    static let windUp = Schema.object(
        credential + [
            .optional("steps", .array(newStep, count: newSteps), "Results and errors of the steps that the run had begun."),
            .optional("ended", .bool, "The run has ended, so the job's on_trash can start."),
            .optional("result", json, "With ended: what the handler has returned after all, for the caller's on_trash."),
        ])
    static let record = Schema.object(credential + recording)

    static let signalling: [Schema.Field] = [
        .required("name", name, "The signal's name."),
        .optional("value", .json(bytes: limits.signalBytes), "What the job's wait for the signal returns."),
    ]
    static let requestID = Schema.text(bytes: 1...limits.requestBytes)
    private static let asking: [Schema.Field] =
        signalling + [.optional("request", requestID, "Asks for an answer, which is kept under this id. A repeat has no effect.")]
    static let signal = Schema.object(asking)
    static let signalByKey = Schema.object([.required("key", name, "The key that the job holds.")] + asking)
    static let postWithSignal = Schema.object([.required("job", newJob, "Posted unless a job holds its key.")] + asking)

    private static let emitted = Schema.object([
        .required("topic", name, "$log is the job's log, and $void voids what the step has emitted. No other can begin with $."),
        .optional("value", .json(bytes: limits.outputValueBytes)),
        .optional("step", name, "The innermost step that is running."),
    ])
    static let emit = Schema.object(
        credential + [
            .required("first", anyNumber, "How many values this claim has emitted before these, so that a repeat adds nothing."),
            .optional("values", .array(emitted, count: 0...limits.emitValues), "At most 256 KiB."),
            .optional(
                "counts", .json(bytes: limits.outputCountsBytes),
                "How much the run has emitted outside steps. The job's next step gets a mark with this value, for later runs."),
            .optional("final", .bool, "Before a checkpoint: the values outside steps stay valid, and `counts` start again at 0."),
        ])

    static let restoreSteps = Schema.object([
        .optional("keep_steps", .bool, "Keeps all steps, even if the job's on_trash has fired."),
        .optional("from_step", name, "Drops this step and all later ones."),
        .optional("afresh", .bool, "Drops all steps, the checkpoint and the last progress."),
        .optional("with_dependants", .bool, "Also restores the jobs that were trashed because of this one."),
    ])

    static let stepOffset = Schema.pattern("^[0-9]{1,9}$", example: "100") { text in
        (1...9).contains(text.utf8.count) && text.utf8.allSatisfy { $0 &- UInt8(ascii: "0") < 10 }
    }
}
