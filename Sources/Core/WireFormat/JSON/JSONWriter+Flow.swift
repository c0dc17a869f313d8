package import BoardRules

// Groups and schedules in JSON output.

extension JSONWriter {
    /// A field whose value is a list.
    package mutating func array<Item>(_ name: String, _ items: [Item], _ write: (inout JSONWriter, Item) -> Void) {
        key(name)
        beginArray()
        for item in items { write(&self, item) }
        endArray()
    }

    private mutating func field(_ name: String, count: Int?) { field(name, count.map(UInt64.init(clamping:))) }

    package mutating func write(_ rule: GroupRule) {
        beginObject()
        field("pattern", rule.pattern)
        field("running", count: rule.policy.running)
        array("rates", rule.policy.rates) { json, rate in
            json.beginObject()
            json.field("count", count: rate.count)
            json.field("per_ms", rate.milliseconds)
            json.field("burst", count: rate.burst)
            json.endObject()
        }
        field("weight", count: rule.policy.weight)
        field("order", rule.policy.order?.name)
        field("max_jobs", count: rule.policy.maxJobs)
        endObject()
    }

    package mutating func write(_ group: GroupStatus) {
        beginObject()
        field("group", group.name)
        field("unclaimed", count: group.unclaimed)
        field("ready", count: group.ready)
        field("claimed", count: group.claimed)
        field("trashed", count: group.trashed)
        field("limited_by", group.limitedBy?.rawValue)
        field("limited_until", group.limitedUntil.map(RFC3339.text))
        key("policy")
        if let rule = group.rule { write(rule) } else { null() }
        endObject()
    }

    package mutating func write(_ status: ScheduleStatus, warning: String? = nil) {
        let schedule = status.schedule
        var (cron, zone, every): (String?, String?, UInt64?)
        switch schedule.timing {
        case .cron(let text, let name): (cron, zone) = (text, name)
        case .every(let interval): every = interval.clampedMilliseconds
        }
        beginObject()
        field("schedule", schedule.name)
        field("cron", cron)
        field("tz", zone)
        field("every_ms", every)
        field("overlap", schedule.overlap.name)
        field("catch_up", schedule.catchUp.name)
        field("jitter_ms", schedule.jitterMilliseconds)
        key("job")
        write(scheduled: schedule.job)
        field("paused", status.isPaused)
        field("next", status.next.map(RFC3339.text))
        field("last_run", status.lastRun.map(RFC3339.text))
        field("runs", status.runs)
        field("missed", status.missed)
        field("skipped", status.skipped)
        field("live", count: status.live)
        field("problem", status.problem)
        key("last_outcome")
        if let outcome = status.lastOutcome { write(outcome) } else { null() }
        field("last_success", status.lastSuccess.map(RFC3339.text))
        if let warning { field("warning", warning) }
        endObject()
    }

    private mutating func write(_ outcome: ScheduleOutcome) {
        beginObject()
        field("kind", outcome.kind.name)
        field("job", outcome.job.description)
        field("time", RFC3339.text(outcome.time))
        endObject()
    }

    package mutating func write(_ page: RelatedJobs) {
        beginObject()
        array("jobs", page.jobs) { $0.write($1) }
        field("cursor", page.cursor)
        if let total = page.total { field("total", count: total) }
        endObject()
    }

    /// In the form in which it can be posted, with only the fields that are set.
    package mutating func write(scheduled job: NewJob) {
        beginObject()
        field("name", job.name)
        field("priority", job.priority.name)
        let keyEnd = job.keyUntil == .ended ? nil : job.keyUntil.text
        for case (let name, let text?) in [("group", job.group), ("key", job.key), ("key_until", keyEnd)] { field(name, text) }
        let numbers = [
            ("key_for_ms", job.keyMilliseconds), ("expires_after_ms", job.expiresAfterMilliseconds),
            ("lease_ms", job.leaseMilliseconds.map(UInt64.init)), ("max_failures", job.failureLimit.map(UInt64.init)),
            ("max_lost_claims", job.lostClaimLimit.map(UInt64.init)), ("max_run_ms", job.maxRunMilliseconds),
        ]
        for case (let name, let number?) in numbers { field(name, number) }
        if !job.tags.isEmpty { array("tags", job.tags) { $0.string($1) } }
        if job.book != nil {
            key("book")
            write(JobField.Value.book(job.book))
        }
        if !job.details.isEmpty {
            key("details")
            raw(job.details)
        }
        endObject()
    }

    package mutating func write(_ times: ScheduleTimes) {
        beginObject()
        array("times", times.times) { $0.time($1) }
        field("warning", times.warning)
        endObject()
    }
}
