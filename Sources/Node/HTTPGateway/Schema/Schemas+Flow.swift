import BoardRules

/// The schemas of groups, schedules and dependencies.
extension Schemas {
    static let group = Schema.text(bytes: 1...limits.groupBytes)
    static let pattern = Schema.text(bytes: 1...limits.groupBytes + 1)
    static let jobCount = Schema.number(0...UInt64(limits.jobs))
    static let scheduleName = Schema.pattern("^[A-Za-z0-9_:-][A-Za-z0-9._:-]{0,127}$", example: "nightly") { _ in
        "1 to 128 ASCII letters, digits, '.', '_', ':' or '-', not starting with a dot"
    } check: {
        Schedule.isName($0)
    }
    static let interval = Schema.number(1000...GroupPolicy.longestPeriod)

    private static let patternField = Schema.Field.required("pattern", pattern, "A group's name, or a prefix followed by *.")
    private static let rate = Schema.object([
        .required("count", .number(1...1_000_000), "Claims in each period."),
        .required("per_ms", .number(1...GroupPolicy.longestPeriod), "The period."),
        .optional(
            "burst", .number(1...1_000_000), "Claims at once after a quiet time. Default: 1, or 50 ms worth if that is more."),
    ])
    private static let policyFields: [Schema.Field] = [
        patternField, .optional("running", jobCount, "The maximum number of claimed jobs of each group."),
        .optional("rates", .array(rate, count: 0...3)),
        .optional("weight", .number(1...1000), "The group's share of claims, compared with other busy groups. Default: 1."),
        .optional("order", .word(GroupPolicy.Order.allCases.map(\.name)), "With fifo, only the oldest job can be claimed."),
        .optional("max_jobs", jobCount, "The maximum number of unclaimed and claimed jobs of each group."),
    ]
    static let groupPolicy = Schema.named("GroupPolicy", .object(policyFields))
    static let setGroup = Schema.object(policyFields + [.optional("reset", .bool, "Removes the limits that are omitted.")])
    static let deleteGroup = Schema.object([patternField])

    private static let policiesField = Schema.Field.required("policies", .array(groupPolicy, count: 0...limits.groupRules))
    private static let pageCursor = Schema.Field.required(
        "cursor", .nullable(anyText), "Pass it to get the next page; null on the last page.")
    private static let groupStatus = Schema.named(
        "Group",
        .object([
            .required("group", group), .required("unclaimed", anyNumber),
            .required("ready", anyNumber, "Unclaimed jobs that wait neither for a time nor for a dependency."),
            .required("claimed", anyNumber), .required("trashed", anyNumber),
            .required("limited_by", .nullable(anyText), "Why it can't start a job: group_limit, group_rate or group_order."),
            .required("limited_until", .nullable(moment)), .required("policy", .nullable(groupPolicy)),
        ]))
    static let policies = Schema.object([policiesField])
    static let groupsPage = Schema.object([
        policiesField, .required("groups", .array(groupStatus, count: 0...(.max))), pageCursor,
    ])

    private static let relatedFields: [Schema.Field] = [
        .required("jobs", .array(job, count: 0...(.max)), "A page can be short even if more jobs follow."), pageCursor,
    ]
    static let parentsPage = Schema.object(relatedFields + [.required("total", anyNumber, "The number of all parents.")])
    static let dependantsPage = Schema.object(relatedFields)

    private static let runOutcome = Schema.named(
        "ScheduleOutcome",
        .object([
            .required("kind", .word(ScheduleOutcome.Kind.allCases.map(\.name)), "After failed, the job is tried again."),
            .required("job", uuid), .required("time", moment),
        ]))
    private static let scheduleFields: [Schema.Field] = [
        .optional("cron", name, "Five fields, or six with seconds first. Either this or every_ms is required."),
        .optional("tz", name, "The time zone of cron, such as Europe/Berlin. Default: UTC."),
        .optional("every_ms", interval, "Runs at each multiple of this interval since 1970."),
        .optional("overlap", .word(Schedule.Overlap.allCases.map(\.name)), "If an earlier job has not ended. Default: allow."),
        .optional("catch_up", .word(Schedule.CatchUp.allCases.map(\.name)), "For runs over a minute late. Default: once."),
        .optional("jitter_ms", .number(0...GroupPolicy.longestPeriod), "Delays each job by up to this long."),
        .required("job", newJob, "The job to post, without uuid, delay or dependencies."),
    ]
    static let setSchedule = Schema.object(scheduleFields)
    static let schedule = Schema.named(
        "Schedule",
        .object(
            [.required("schedule", scheduleName)] + scheduleFields + [
                .required("paused", .bool), .required("next", .nullable(moment)), .required("last_run", .nullable(moment)),
                .required("runs", anyNumber, "Jobs posted."),
                .required("missed", anyNumber, "Runs that were too late or refused."),
                .required("skipped", anyNumber, "Runs left out since an earlier one had not ended."),
                .required("live", anyNumber, "Its unclaimed and claimed jobs."),
                .required("problem", .nullable(anyText), "Why the node can't compute its times."),
                .required("last_outcome", .nullable(runOutcome), "How an attempt at one of its jobs last ended."),
                .required("last_success", .nullable(moment), "When one of its jobs was last consumed."),
                .optional("warning", anyText, "Only from setSchedule: the expression may not mean what its author thinks."),
            ]))
    static let schedulesPage = Schema.object([.required("schedules", .array(schedule, count: 0...(.max))), pageCursor])
    static let deletedSchedule = Schema.object([.required("schedule", scheduleName)])
    static let scheduleTimes = Schema.object([
        .required("times", .array(moment, count: 0...1000)),
        .required("warning", .nullable(anyText), "Set if the expression may not mean what its author thinks."),
    ])
}
