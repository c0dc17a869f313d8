import BoardRules
import WireFormat

/// The schemas of what travels. Limits come from the board's rules.
enum Schemas {
    static let limits = BoardLimits()

    /// Proxies close connections that are silent for a minute.
    static let longestWait: UInt64 = 50_000

    static func pathParameter(_ name: String) -> Schema {
        switch name {
        case "board": board
        case "id": uuid
        case "operation": anyNumber
        case "code": .word(ErrorCode.all.map(\.code))
        case "token": token
        case "schedule": scheduleName
        case "file", "kind", "name": Self.name
        default: preconditionFailure("the path parameter \(name) has no schema")
        }
    }

    // MARK: Words

    static let board = Schema.pattern("^[A-Za-z0-9._-]{1,128}$", example: "default") { _ in
        "1 to 128 ASCII letters, digits, '.', '_' or '-'"
    } check: { name in
        guard (1...128).contains(name.utf8.count) else { return false }
        return name.utf8.allSatisfy { isLetterOrDigit($0) || $0 == 0x2e || $0 == 0x5f || $0 == 0x2d }
    }

    static let uuid = Schema.pattern(
        "^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$", example: "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
    ) { _ in
        "a UUID such as \"0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21\""
    } check: {
        JobID(argument: $0) != nil
    }

    static let shortID = Schema.pattern("^[0-9a-fA-F]{8}$", example: "0192f0c1", check: { JobID.shortForm($0) != nil })

    static let moment = Schema.pattern(
        "^[0-9]{4}-[0-9]{2}-[0-9]{2}[Tt][0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]+)?([Zz]|[+-][0-9]{2}:[0-9]{2})$",
        example: "2026-03-01T12:00:00.250Z", rule: { RFC3339.requirement(for: $0) }, check: { RFC3339.parse($0) != nil })

    static let cursor = Schema.pattern("^(a0\\.)?[0-9]{1,16}$", example: "a0.812") { text in
        text.utf8.count < 20 && (RouteRequest.position(text) ?? .max) <= largestNumber
    }

    /// With or without quotes.
    static let idempotencyKey = Schema.pattern("^([!#-~]{1,128}|\"[ !#-~]{1,128}\")$", example: "order-4711") { text in
        let key = RouteRequest.unquoted(text)
        return IdempotencyKey.refusal(of: key) == nil && !key.contains("\"") && (key != text || !key.contains(" "))
    }

    static let name = Schema.text(bytes: 1...limits.nameBytes)
    static let filter = Schema.text(bytes: 1...limits.filterBytes)
    static let anyText = Schema.free(bytes: 16 << 20)
    static let anyNumber = Schema.number(0...largestNumber)
    static let state = Schema.word(JobState.allCases.map(\.name))
    static let priority = Schema.word(JobPriority.allCases.map(\.name))
    static let eventKind = Schema.word(JobEvent.Kind.allCases.map(\.name))
    static let lease = Schema.number(
        UInt64(limits.leaseMilliseconds.lowerBound)...UInt64(limits.leaseMilliseconds.upperBound))
    static let wait = Schema.number(0...largestNumber)
    static let json = Schema.json(bytes: limits.jsonBytes)
    static let delay = Schema.number(0...limits.delayMilliseconds)

    private static func isLetterOrDigit(_ byte: UInt8) -> Bool {
        byte &- 0x30 < 10 || (byte | 0x20) &- 0x61 < 26
    }

    // MARK: Requests

    static let tag = Schema.pattern("^[A-Za-z0-9._:=/-]{1,64}$", example: "customer:7") { _ in
        "1 to \(limits.tagBytes) ASCII letters, digits, '.', '_', ':', '=', '/' or '-'"
    } check: { tag in
        (1...limits.tagBytes).contains(tag.utf8.count)
            && tag.utf8.allSatisfy { isLetterOrDigit($0) || [0x2d, 0x2e, 0x2f, 0x3a, 0x3d, 0x5f].contains($0) }
    }
    static let tags = Schema.array(tag, count: 0...limits.tags)

    static let jobsToPost = Schema.either(.array(newJob, count: 1...limits.postJobs), newJob)

    private static let length: [Schema.Field] = [
        .optional("lease_ms", lease),
        .optional("session", token, "The token of a session to own the claim, instead of a lease."),
    ]
    static let claim = Schema.object([.required("who", name)] + length)

    static let wanted: [Schema.Field] =
        [
            .optional("count", .number(1...UInt64(limits.claimCount))),
            .optional("name", name, "Only jobs with this name."),
            .optional("priorities", .array(priority, count: 0...JobPriority.allCases.count)),
        ] + length
    private static let next: [Schema.Field] =
        [.required("who", name), .optional("wait_ms", wait, "How long to wait for a job; capped at 50,000.")] + wanted
    static let claimNext = Schema.object(next)

    private static let weighted = Schema.object([
        .required("board", board),
        .optional("weight", .number(1...1000), "The relative chance that this board is tried first. Default: 1."),
    ])
    static let weightedBoards = Schema.Field.required("boards", .array(weighted, count: 1...16))
    static let claimFromBoards = Schema.object(next + [weightedBoards])

    private static let credential: [Schema.Field] = [.required("who", name), .optional("fence", anyNumber)]
    static let extend = Schema.object(
        credential + [
            .optional("lease_ms", lease, "Has no effect on a claim that a session owns."),
            .optional(
                "progress", .json(bytes: limits.progressBytes), "The progress so far, which the next owner can resume from."),
            .optional(
                "checkpoint", .json(bytes: limits.checkpointBytes),
                "State that comes with each later claim until the job is complete. Null leaves the stored one."),
        ])
    static let abandoning: [Schema.Field] = [
        .optional("delay_ms", delay), .optional("failure", reason, "Records a failure with this message."),
    ]
    static let abandon = Schema.object(credential + abandoning)
    static let consuming: [Schema.Field] = [
        .optional("result", json),
        .optional("post", .array(newJob, count: 0...limits.postJobs), "Follow-up jobs to post to the same board atomically."),
    ]
    static let consume = Schema.object(credential + consuming)

    static let reason = Schema.free(bytes: limits.failureBytes)
    static let trash = Schema.object(credential + [.optional("reason", reason)])
    static let release = Schema.object([
        .required("reason", reason, "Included in the event that watchers of the board receive."),
        .optional("trash", .bool, "Moves the job to the trash instead of making it claimable."),
    ])
    static let set = Schema.object([
        .optional("priority", priority),
        .optional("not_before", moment, "When the job becomes claimable; a past time means now."),
        .optional("tags", tags, "Replaces all of the job's tags."),
        .optional("max_failures", .number(0...UInt64(UInt32.max)), "0 means no limit."),
    ])

    private static let flow: [Schema.Field] = [
        .required("in", .bool, "Posts. Follow-up jobs are still accepted."), .required("out", .bool, "Claims."),
    ]
    private static let chosenFlow: [Schema.Field] = [
        .optional("in", .bool, "Posts."), .optional("out", .bool, "Claims."),
        .optional("name", name, "Only jobs with this name."),
    ]
    static let pause = Schema.object(
        chosenFlow + [
            .optional("reason", .free(bytes: limits.reasonBytes)),
            .optional("until", moment, "When the pause ends automatically."),
            .optional("for_ms", .number(1...limits.delayMilliseconds), "How long the pause lasts; an alternative to until."),
        ])
    static let resume = Schema.object(chosenFlow)
    private static let setting: [(name: String, schema: Schema)] = [
        ("keep_complete", .number(0...UInt64(limits.ownCompletedJobs))),
        ("keep_complete_bytes", .number(0...UInt64(limits.ownCompletedBytes))), ("keep_complete_ms", delay),
        ("keep_trashed_ms", delay), ("first_backoff_ms", delay), ("longest_backoff_ms", delay), ("max_jobs", jobCount),
    ]
    private static let retryOrder = Schema.word(BoardSettings.RetryOrder.allCases.map(\.name))
    static let settings = Schema.object(
        setting.map { .optional($0.name, $0.schema) } + [
            .optional("retry_order", retryOrder, "With last, a job lines up behind the ready ones after its backoff."),
            .optional("reset", .bool, "Resets omitted settings to the cluster's defaults."),
        ])

    // MARK: Answers

    private static let waitReasons = Schema.array(
        .named(
            "WaitReason",
            .object([
                .required("reason", anyText, "For example delayed, backoff or claimed. More may be added."),
                .optional("until", moment), .optional("failures", anyNumber), .optional("owner", name),
                .optional("fence", anyNumber), .optional("session", anyNumber), .optional("text", anyText),
                .optional("jobs", anyNumber, "The number of jobs on the board that this applies to."),
                .optional("waits_for", .array(uuid, count: 0...limits.dependencies), "Jobs that must end or start first."),
            ])), count: 0...(.max))
    static let jobExplanation = Schema.object([
        .required("verdict", .word(JobExplanation.Verdict.allCases.map(\.rawValue))),
        .required("reasons", waitReasons, "The most restrictive reason comes first."),
        .required("ahead", .nullable(anyNumber), "The number of jobs ahead of it; null if it is claimed or has ended."),
        .required("ahead_is_exact", .bool, "If false, ahead is a lower bound."),
        .required("waiting_claims", anyNumber, "The number of waiting claims that match the job."),
        .required("last_claim", .nullable(moment), "When a job on the board was last claimed."),
    ])
    static let claimExplanation = Schema.object([
        .required("job", .nullable(job), "The job that the worker would get."), .required("reasons", waitReasons),
        .required("is_complete", .bool, "If false, only the first jobs were examined, and a later one may match."),
        .required("waiting_claims", anyNumber, "The number of claims waiting on the board."),
        .required("last_claim", .nullable(moment), "When a job on the board was last claimed."),
    ])
    static let jobs = Schema.object([.required("jobs", .array(job, count: 0...(.max)))])
    static let jobsPage = Schema.object([
        .required("jobs", .array(job, count: 0...(.max)), "A page can be short or empty even if more jobs follow."),
        .required("cursor", .nullable(anyText), "Pass it to get the next page; null on the last page."),
        .required("position", anyNumber, "The last event that the page reflects."),
    ])
    private static let counters: [Schema.Field] = [
        .required("board", name), .required("unclaimed", anyNumber),
        .required("ready", anyNumber, "How many of the unclaimed jobs can be claimed now."), .required("claimed", anyNumber),
        .required("complete", anyNumber, "The total number of jobs ever consumed."), .required("trashed", anyNumber),
        .required("ready_since", .nullable(moment), "Since when the longest-waiting ready job is claimable."),
        .required("paused_names", anyNumber, "The number of job names that are paused individually."),
        .required("groups", anyNumber), .required("limited", anyNumber, "Ready jobs that their groups hold back."),
        .required("dependent", anyNumber, "Unclaimed jobs that wait for other jobs."), .required("schedules", anyNumber),
        .required("paused", .nullable(.object(flow)), "What is paused for the whole board; null if nothing is."),
    ]
    private static let pausesAndSettings: [Schema.Field] = [
        .required(
            "pauses",
            .array(
                .object(
                    [.required("name", .nullable(name), "The name of the paused jobs; null for the whole board.")] + flow + [
                        .required("reason", .nullable(anyText)), .required("since", moment),
                        .required("until", .nullable(moment)),
                    ]), count: 0...(.max))),
        .required(
            "settings",
            .object(
                setting.map { .required($0.name, .nullable(anyNumber), "Null for the cluster's default.") }
                    + [.required("retry_order", .nullable(retryOrder))])),
    ]
    static let boardCounters = Schema.named("Board", .object(counters))
    static let boardStatus = Schema.object(counters + pausesAndSettings)
    static let boardsPage = Schema.object([
        .required("boards", .array(boardCounters, count: 0...(.max))),
        .required("cursor", .nullable(anyText), "Pass it to get the next page; null on the last page."),
        .required("position", anyNumber, "The last event that the page reflects."),
    ])
    static let recent = Schema.object([
        .required("every_ms", anyNumber), .required("series", .array(anyText, count: 0...(.max)), "The first is the time."),
        .required("samples", .array(.array(.json(bytes: 64), count: 0...(.max)), count: 0...(.max))),
    ])
    private static let roles = AccessRoles.all.names
    static let caller = Schema.object([
        .required("principal", .nullable(anyText), "The name in the access file; null if the cluster has none."),
        .required("roles", .array(.word(roles), count: 0...roles.count)),
        .optional("boards", .array(board, count: 1...Grant.mostBoards), "Omitted if the caller may use all boards."),
        .optional("who_prefix", anyText, "The caller's worker names must start with this."),
    ])
    static let owner = Schema.object([.required("owner", .nullable(name))])
    static let count = Schema.object([.required("count", anyNumber)])

    static let event = Schema.named(
        "Event",
        .object([
            .required("position", anyNumber), .required("event", eventKind), .required("at", moment),
            .required("board", board), .required("uuid", .nullable(uuid), "Null for an event of the whole board."),
            .required("job", .nullable(uuid), "The same as uuid."), .required("name", .nullable(name)),
            .required("owner", .nullable(name)), .required("fence", .nullable(anyNumber)),
            .required("failure", .nullable(anyText)), .optional("in", .bool, "For a pause or resume: whether it affects posts."),
            .optional("out", .bool, "For a pause or resume: whether it affects claims."),
            .optional("bulk", anyNumber, "The bulk operation that caused the event, or that started or ended."),
            .required("cursor", anyText, "Pass it to continue after this event."),
        ]))
    static let history = Schema.object([
        .required("events", .array(event, count: 0...(.max))),
        .required("complete", .bool, "False if this node has discarded earlier events, or the limit cut them off."),
    ])
    static let eventsPage = Schema.object([
        .required("events", .array(event, count: 0...(.max))),
        .required("next", anyNumber, "The first position that the next page can have."),
        .required("cursor", anyText, "Pass it as \"from\" to get the next page."),
    ])

    static let problem = Schema.named(
        "Problem",
        .object([
            .required("type", anyText), .required("title", anyText), .required("status", anyNumber),
            .required("detail", anyText), .required("instance", anyText), .required("request_id", anyText),
            .required("error", error),
        ]))
    static let error = Schema.object([
        .required("code", .word(ErrorCode.all.map(\.code))), .required("message", anyText),
        .required("outcome", .word(["not_applied", "applied", "unknown"])), .optional("key", anyText),
        .optional("owner", anyText), .optional("fence", anyNumber), .optional("lease_until", moment),
        .optional("reason", anyText, "Says more than the code; with not_found, forgotten means that a job is known to be gone."),
        .optional("oldest", anyNumber), .optional("limit", anyNumber),
        .optional("retry_after_ms", anyNumber),
    ])
}
