package import BoardRules

extension Schedule {
    private static let overlaps = Schema.word(Overlap.allCases.map(\.name))
    private static let catchUps = Schema.word(CatchUp.allCases.map(\.name))
    private static let jitters = Schema.number(0...GroupPolicy.longestPeriod)

    /// What a request sets.
    package static let settingsTable = JSONTable<Self>([
        .setting("cron", as: Schemas.name, "Five fields, or six with seconds first. Either this or every_ms is required.") {
            $0.parts.cron
        },
        .setting("tz", as: Schemas.name, "The time zone of cron, such as Europe/Berlin. Default: UTC.") { $0.parts.zone },
        .setting("every_ms", as: Schemas.interval, "Runs at each multiple of this interval since 1970.") { $0.parts.every },
        .setting("overlap", as: overlaps, "If an earlier job has not ended. Default: allow.") { $0.overlap.name },
        .setting("catch_up", as: catchUps, "For runs over a minute late. Default: once.") { $0.catchUp.name },
        .setting("jitter_ms", as: jitters, "Delays each job by up to this long.") { $0.jitterMilliseconds },
        .key("job", "The job to post, without uuid, delay or dependencies.") { ScheduledJob($0.job) },
    ])

    private var parts: (cron: String?, zone: String?, every: UInt64?) {
        switch timing {
        case .cron(let text, let zone): (text, zone, nil)
        case .every(let interval): (nil, nil, interval.clampedMilliseconds)
        }
    }
}

extension ScheduleStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("schedule", as: Schemas.scheduleName) { $0.schedule.name },
        .keys(of: Schedule.settingsTable) { $0.schedule },
        .key("paused") { $0.isPaused },
        .key("next") { $0.next },
        .key("last_run") { $0.lastRun },
        .key("runs", "Jobs posted.") { $0.runs },
        .key("missed", "Runs that were too late or refused.") { $0.missed },
        .key("skipped", "Runs left out since an earlier one had not ended.") { $0.skipped },
        .key("live", "Its unclaimed and claimed jobs.") { $0.live },
        .key("problem", "Why the node can't compute its times.") { $0.problem },
        .key("last_outcome", "How an attempt at one of its jobs last ended.") { $0.lastOutcome },
        .key("last_success", "When one of its jobs was last consumed.") { $0.lastSuccess },
    ])
}

extension ScheduleOutcome: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("kind", as: .word(Kind.allCases.map(\.name)), "After failed, the job is tried again.") { $0.kind.name },
        .key("job") { $0.job },
        .key("time") { $0.time },
    ]).named("ScheduleOutcome")
}

/// A schedule's job, or a hook, in the form in which it can be posted, with only the fields that are set.
package struct ScheduledJob: JSONWritable {
    private let job: NewJob

    package init(_ job: NewJob) { self.job = job }

    package static var jsonSchema: Schema { Schemas.newJob }
    package func writeJSON(to writer: inout JSONWriter) { writer.write(job, fields: Self.fields) }

    /// The released keys keep their order, and later ones follow.
    private static let fields: [JobField] = {
        let released: [Substring] = """
            name priority group key key_until key_for_ms expires_after_ms lease_ms max_failures max_failures_is_default \
            max_lost_claims max_run_ms delay_ms not_before on_trash tags book details
            """.split(separator: " ")
        let ofOnePost: Set<String> = [
            "uuid", "traceparent", "after", "after_group", "after_failed", "on_conflict", "max_delay_ms",
        ]
        let fields: [JobField] = JobField.inputs.filter { !ofOnePost.contains($0.key) }
        return released.flatMap { key in fields.filter { $0.key == key } } + fields.filter { !released.contains($0.key[...]) }
    }()
}
