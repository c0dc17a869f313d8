package import BoardRules

extension JobExplanation: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("verdict", as: .word(Verdict.allCases.map(\.rawValue))) { $0.verdict.rawValue },
        .key("reasons", "The most restrictive reason comes first.") { $0.reasons },
        .key("ahead", "The number of jobs ahead of it; null if it is claimed or has ended.") { $0.ahead },
        .key("ahead_is_exact", "If false, ahead is a lower bound.") { $0.isAheadExact },
        .key("waiting_claims", "The number of waiting claims that match the job.") { $0.waitingClaims },
        .key("last_claim", "When a job on the board was last claimed.") { $0.lastClaim },
        .ifSet("restore_warnings", "What to know before restoring the job with its steps.") { $0.restoreWarnings.unlessEmpty },
        .ifSet("purge_warnings", "What to know before purging it.") { $0.purgeWarnings.unlessEmpty },
    ])
}

extension ClaimExplanation: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("job", "The job that the worker would get.") { $0.job },
        .key("reasons") { $0.reasons },
        .key("is_complete", "If false, only the first jobs were examined, and a later one may match.") { $0.isComplete },
        .key("waiting_claims", "The number of claims waiting on the board.") { $0.waitingClaims },
        .key("last_claim", "When a job on the board was last claimed.") { $0.lastClaim },
    ])
}

extension WaitReason: JSONObject {
    private static let dependencies = Schema.array(Schemas.uuid, count: 0...Schemas.limits.dependencies)
    package static let jsonTable = JSONTable<Self>([
        .key("reason", "For example delayed, backoff or claimed. More may be added.") { $0.kind.rawValue },
        .ifSet("until") { $0.until },
        .ifSet("failures") { $0.failures },
        .ifSet("owner", as: Schemas.name) { $0.owner },
        .ifSet("fence") { $0.fence },
        .ifSet("session") { $0.session },
        .ifSet("text") { $0.text },
        .ifSet("jobs", "The number of jobs on the board that this applies to.") { $0.jobs },
        .ifSet("waits_for", as: dependencies, "Jobs that must end or start first.") { $0.waitsFor.unlessEmpty },
        .ifSet("since", "When the job was suspended.") { $0.since },
        .ifSet("board", as: Schemas.board, "The board of the descendant, or another one that a cycle passes through.") {
            $0.board
        },
        .ifSet("name", as: Schemas.name, "The name of the descendant or step.") { $0.name },
    ]).named("WaitReason")
}
