import BoardRules

/// The request and answer of `/v1/finish`.
extension Schemas {
    private static let endings = 0...Int(limits.claimCount)
    private static let ending = Schema.object(
        [
            .required("board", board), .required("uuid", uuid), .required("fence", anyNumber),
            .required("action", .word(["consume", "abandon", "trash"]), "The other keys are those of the action's own route."),
        ] + consuming + abandoning + [.optional("reason", reason)])

    static let finish = Schema.object([
        .required("who", name), .required("jobs", .array(ending, count: endings)),
        .optional("claim", .object(wanted + [weightedBoards]), "A claim of the next jobs, which does not wait."),
    ])

    private static let outcome = Schema.object([
        .required("uuid", uuid), .optional("state", state, "The job's new state; absent after an error."),
        .optional("follow_ups", .array(uuid, count: 0...limits.postJobs)), .optional("error", error),
    ])

    static let finished = Schema.object([
        .required("outcomes", .array(outcome, count: endings), "In the order of the request."),
        .required("jobs", .array(job, count: 0...(.max)), "The claimed jobs."),
        .required("claim_error", .nullable(error), "Why the claim failed; null if it did not."),
    ])
}
