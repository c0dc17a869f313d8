import BoardRules
import WireFormat

/// The schemas of requests and their parameters.
extension Schemas {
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

    static let shortID = Schema.pattern("^[0-9a-fA-F]{8}$", example: "0192f0c1", check: { JobID.shortForm($0) != nil })

    static let cursor = Schema.pattern("^(a0\\.)?[0-9]{1,16}$", example: "a0.812") { text in
        text.utf8.count < 20 && (RouteRequest.position(text) ?? .max) <= largestNumber
    }

    /// With or without quotes.
    static let idempotencyKey = Schema.pattern("^([!#-~]{1,128}|\"[ !#-~]{1,128}\")$", example: "order-4711") { text in
        let key = RouteRequest.unquoted(text)
        return IdempotencyKey.refusal(of: key) == nil && !key.contains("\"") && (key != text || !key.contains(" "))
    }

    static let filter = Schema.text(bytes: 1...limits.filterBytes)
    static let lease = Schema.number(
        UInt64(limits.leaseMilliseconds.lowerBound)...UInt64(limits.leaseMilliseconds.upperBound))
    static let wait = Schema.number(0...largestNumber)
    static let delay = Schema.number(0...limits.delayMilliseconds)

    // MARK: Jobs and boards

    static let newJobs = Schema.array(newJob, count: 1...limits.postJobs)
    static let jobsToPost = Schema.either(newJobs, newJob)

    static let length: [Schema.Field] = [
        .optional("lease_ms", lease),
        .optional("session", token, "The token of a session to own the claim, instead of a lease."),
    ]
    static let claim = Schema.object([.required("who", name)] + length)

    static let claimCount = Schema.number(1...UInt64(limits.claimCount))
    static let claimedNames = 1...limits.claimNames
    /// As many as the largest claim has.
    static let exchangeNames = limits.claimNames * claimedBoards.upperBound
    static let wanted: [Schema.Field] =
        [
            .optional("count", claimCount),
            .optional("name", name, "Only jobs with this name."),
            .optional("names", .array(name, count: claimedNames), "Only jobs with one of these names."),
            .optional("priorities", .array(priority, count: 0...JobPriority.allCases.count)),
        ] + length
    private static let next: [Schema.Field] =
        [.required("who", name), .optional("wait_ms", wait, "How long to wait for a job; capped at 50,000.")] + wanted
    static let claimNext = Schema.object(next)

    static let weight = Schema.number(1...1000)
    static let claimedBoards = 1...16
    private static let weighted = Schema.object([
        .required("board", board),
        .optional("weight", weight, "The relative chance that this board is tried first. Default: 1."),
    ])
    static let weightedBoards = Schema.Field.required("boards", .array(weighted, count: claimedBoards))
    static let inOrder = Schema.Field.optional(
        "in_order", .bool, "Takes from the first board that has ready jobs, and fills up from the later ones. Not with weights.")
    static let claimFromBoards = Schema.object(next + [weightedBoards, inOrder])

    static let credential: [Schema.Field] = [.required("who", name), .optional("fence", anyNumber)]
    static let extending: [Schema.Field] = [
        .optional("lease_ms", lease, "Has no effect on a claim that a session owns."),
        .optional("progress", .json(bytes: limits.progressBytes), "The progress so far, which the next owner can resume from."),
        .optional(
            "checkpoint", .json(bytes: limits.checkpointBytes),
            "State that comes with each later claim until the job is complete. Null leaves the stored one."),
        .optional(
            "at_most_once", .bool, "Makes this claim the job's last: any end but a consume trashes it."),
    ]
    static let extend = Schema.object(credential + extending)
    static let abandoning: [Schema.Field] = [
        .optional("delay_ms", delay), .optional("failure", reason, "Records a failure with this message."),
    ]
    static let unstarted = Schema.Field.optional(
        "unstarted", .bool, "No work was begun, so the claim is not counted in claims.")
    static let abandon = Schema.object(credential + abandoning + [unstarted])
    static let consuming: [Schema.Field] = [
        .optional("result", json),
        .optional("post", .array(newJob, count: 0...limits.postJobs), "Follow-up jobs to post to the same board atomically."),
    ]
    static let consume = Schema.object(credential + consuming)

    static let reason = Schema.free(bytes: limits.failureBytes)
    static let trashing: [Schema.Field] = [.optional("reason", reason)]
    static let trash = Schema.object(credential + trashing)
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

    private static let chosenFlow: [Schema.Field] = [
        .optional("in", .bool, "Posts."), .optional("out", .bool, "Claims."),
        .optional("name", name, "Only jobs with this name."),
    ]
    private static let pauseTerms: [Schema.Field] = [
        .optional("reason", .free(bytes: limits.reasonBytes)),
        .optional("until", moment, "When the pause ends automatically."),
        .optional("for_ms", .number(1...limits.delayMilliseconds), "How long the pause lasts; an alternative to until."),
    ]
    static let pause = Schema.object(chosenFlow + pauseTerms)
    static let resume = Schema.object(chosenFlow)
    static let settings = Schema.object([
        .optional("keep_complete", .number(0...UInt64(limits.ownCompletedJobs))),
        .optional("keep_complete_bytes", .number(0...UInt64(limits.ownCompletedBytes))), .optional("keep_complete_ms", delay),
        .optional("keep_trashed_ms", delay), .optional("first_backoff_ms", delay), .optional("longest_backoff_ms", delay),
        .optional("max_jobs", jobCount),
        .optional("retry_order", retryOrder, "With last, a job lines up behind the ready ones after its backoff."),
        .optional("reset", .bool, "Resets omitted settings to the cluster's defaults."),
        .optional(
            "max_bytes", .number(0...UInt64(BoardLimits.maxBoardBytes)),
            "Posts are refused if the unclaimed and claimed jobs would take more memory."),
    ])

    // MARK: Finishing many jobs

    static let endings = 0...Int(limits.claimCount)
    static let endedClaim: [Schema.Field] = [
        .required("board", board), .required("uuid", uuid), .required("fence", anyNumber),
        .required("action", .word(["consume", "abandon", "trash"]), "The other keys are those of the action's own route."),
    ]
    private static let ending = Schema.object(endedClaim + consuming + abandoning + trashing + [unstarted])

    static let finishKeys: [Schema.Field] = [
        .required("who", name),
        .optional("claim", .object(wanted + [weightedBoards, inOrder]), "A claim of the next jobs, which does not wait."),
    ]
    static let finish = Schema.object([finishKeys[0], .required("jobs", .array(ending, count: endings)), finishKeys[1]])

    // MARK: Bulk operations

    private static let rate = Schema.number(UInt64(limits.bulkRate.lowerBound)...UInt64(limits.bulkRate.upperBound))
    static let bulk = Schema.object([
        .required("action", bulkAction),
        .required(
            "filter", filterOfAll, "Conditions that must all hold. If empty, selects every job that the action applies to."),
        .optional("changes", set, "The changes to make, if the action is set."),
        .optional("limit", .number(1...largestNumber), "The maximum number of jobs to change, oldest first."),
        .optional("rate", rate, "The maximum number of jobs to change per second."),
        .optional("reason", .free(bytes: limits.reasonBytes)),
        .optional("who", name, "Who started the operation; informational."),
        .optional("with_dependants", .bool, "With restore or retry: also restores the jobs that were trashed because of these."),
        .optional("dry_run", .bool, "Count the matching jobs without changing them."),
        .optional("cursor", .text(bytes: 1...64), "Continues an incomplete dry run. The limit counts from there."),
    ])

    // MARK: Groups and schedules

    private static let policy = GroupRule.jsonTable.fields
    static let setGroup = Schema.object(policy + [.optional("reset", .bool, "Removes the limits that are omitted.")])
    static let deleteGroup = Schema.object(policy.filter { $0.isRequired || $0.name == "together" })
    static let pauseGroup = Schema.object([.required("group", group)] + pauseTerms)
    static let resumeGroup = Schema.object([.required("group", group)])
    static let setSchedule = Schedule.settingsTable.schema

    // MARK: Sessions

    static let token = Schema.pattern("^[0-9a-f]{32}$", example: "9f3c1b7e5a2d4c60818f0e6b7d5a3c21") { SessionToken($0) != nil }
    static let newSession = Schema.object([
        .required("who", name, "A display name, such as the name of the process."),
        .required("ttl_ms", ttl, "How long the session lasts without a heartbeat."),
    ])
    static let newEntity = Schema.object([
        .required("session", token, "The token of its session."),
        .optional("board", board, "The board that it works on. Default: any."),
        .optional("details", .json(bytes: limits.entityDetails), "Any JSON value that describes the worker."),
    ])
}
