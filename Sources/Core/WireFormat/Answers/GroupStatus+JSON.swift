package import BoardRules

extension GroupStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("group", as: Schemas.group) { $0.name },
        .key("unclaimed") { $0.unclaimed },
        .key("ready", "Unclaimed jobs that wait neither for a time nor for a dependency.") { $0.ready },
        .key("claimed") { $0.claimed },
        .key("trashed") { $0.trashed },
        .key("complete", "How many of its jobs have succeeded.") { $0.complete },
        .key(
            "limited_by",
            "Why it can't start a job: group_paused, group_limit, group_rate, shared_limit, shared_rate or group_order."
        ) { $0.limitedBy?.rawValue },
        .key("limited_until") { $0.limitedUntil },
        .key("pause_reason", "Why it is paused.") { $0.pauseReason },
        .key("policy") { $0.rule },
    ]).named("Group")
}

extension GroupRule: JSONObject {
    private static let jobs = Schemas.jobCount
    private static let weight = Schema.number(1...1000)
    private static let order = Schema.word(GroupPolicy.Order.allCases.map(\.name))
    package static let jsonTable = JSONTable<Self>([
        .key("pattern", as: Schemas.pattern, "A group's name, or a prefix followed by *.") { $0.pattern },
        .setting("running", as: jobs, "The maximum number of claimed jobs of each group.") { $0.policy.running },
        .setting("rates", as: .array(GroupPolicy.Rate.jsonSchema, count: 0...3)) { $0.policy.rates },
        .setting("weight", as: weight, "The group's share of claims, compared with other busy groups. Default: 1.") {
            $0.policy.weight
        },
        .setting("order", as: order, "With fifo, only the oldest job can be claimed.") { $0.policy.order?.name },
        .setting("max_jobs", as: jobs, "The maximum number of unclaimed and claimed jobs of each group.") {
            $0.policy.maxJobs
        },
        .ifSet("together", "True for a shared limit: running and rates bind all matching groups in sum, and * the board.") {
            $0.policy.together ? true : nil
        },
    ]).named("GroupPolicy")
}

extension GroupPolicy.Rate: JSONObject {
    private static let claims = Schema.number(1...1_000_000)
    package static let jsonTable = JSONTable<Self>([
        .key("count", as: claims, "Claims in each period.") { $0.count },
        .key("per_ms", as: .number(1...GroupPolicy.longestPeriod), "The period.") { $0.milliseconds },
        .setting("burst", as: claims, "Claims at once after a quiet time. Default: 1, or 50 ms worth if that is more.") {
            $0.burst
        },
    ])
}
