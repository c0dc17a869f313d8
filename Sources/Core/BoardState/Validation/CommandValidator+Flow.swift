/// The arguments about groups, schedules and dependencies. Leaders check cron expressions and time zones before they propose.
extension CommandValidator {
    func check(_ command: FlowCommand) throws(JobboardError) {
        switch command {
        case .setGroup(let pattern, let policy, _):
            try check(pattern: pattern)
            try check(policy)
        case .deleteGroup(let pattern), .deleteSharedLimit(let pattern): try check(pattern: pattern)
        case .pauseGroup(let group, let reason, let until, let milliseconds):
            try check(nameOfGroup: group)
            try checkPause(reason: reason, until: until, milliseconds: milliseconds)
        case .resumeGroup(let group): try check(nameOfGroup: group)
        case .setSchedule(let schedule): try check(schedule)
        case .deleteSchedule(let name), .pauseSchedule(let name, _), .runSchedule(let name): try check(schedule: name)
        }
    }

    func check(_ finished: FinishedJob) throws(JobboardError) {
        try check(finished.job.name, "a job's name")
        try check(finished.job.lastModified, "the time of a finished job")
        try Self.demand(finished == finished.outline, "a finished job is purged by its outline")
    }

    func checkExtras(of job: NewJob) throws(JobboardError) {
        if let group = job.group { try check(group: group, "group") }
        try Self.demand(job.group != nil || !job.isGroupInherited, "group_inherited goes with a group")
        if let group = job.afterGroup { try check(group: group, "after_group") }
        try Self.demand(
            job.after.count <= limits.dependencies, "after: at most \(limits.dependencies) jobs; use after_group for more")
        let waitsForItself = job.afterGroup != nil && job.afterGroup == job.ownGroup
        try Self.demand(!waitsForItself, "after_group: a job can't wait for its own group")
        try Self.demand(
            job.afterFailed == .trash || job.extras?.values.isWaiting == true, "after_failed requires after or after_group")
        if let hook = job.onTrash { try check(hook: hook) }
        try check(delay: job.maxRunMilliseconds, "max_run")
        try Self.demand(job.maxRunMilliseconds != 0, "max_run must be at least 1 ms")
        if let found = job.extras?.values.parents {
            let isPlain = found.batch == nil && found.poster == nil && !found.jobs.isEmpty
            try Self.demand(isPlain && found.jobs.count <= job.after.count, "a post can name only the positions of after")
        }
        try check(delay: job.maxDelayMilliseconds, "max_delay")
        try Self.demand(
            job.maxDelayMilliseconds == nil || job.onConflict == .replace || job.onConflict == .extendDelay,
            "max_delay requires on_conflict replace or extend_delay")
    }

    func check(group: String, _ what: String) throws(JobboardError) {
        try Self.demand(
            (1...limits.groupBytes).contains(group.utf8.count),
            "\(what) must be 1 to \(limits.groupBytes) bytes, not \(group.utf8.count)")
        guard !group.hasControlCharacter else { throw Self.controlCharacter(in: what) }
        guard let star = group.unicodeScalars.enumerated().first(where: { $0.element == "*" }) else { return }
        throw JobboardError(.invalidArgument, "\(what), column \(star.offset + 1): * is only allowed at the end of a pattern")
    }

    private func check(nameOfGroup name: String) throws(JobboardError) {
        try Self.demand(GroupRule.prefix(of: name) == nil, "only single groups can be paused; a pattern can have running 0")
        try check(group: name, "group")
    }

    package func check(pattern: String) throws(JobboardError) {
        if pattern != "*" { try check(group: GroupRule.prefix(of: pattern) ?? pattern, "pattern") }
    }

    func check(_ policy: GroupPolicy) throws(JobboardError) {
        try Self.demand(
            !policy.together || policy.weight == nil && policy.order == nil && policy.maxJobs == nil,
            "together: groups can share only running and rates")
        try Self.check(policy.running, "running", 0...limits.jobs)
        try Self.check(policy.weight, "weight", 1...1000)
        try check(maxJobs: policy.maxJobs)
        try Self.demand(policy.rates.count <= GroupPace.maxRates, "rate: a policy can have at most \(GroupPace.maxRates) rates")
        for rate in policy.rates {
            try Self.check(rate.count, "rate: the number of claims", 1...1_000_000)
            try Self.demand(
                (1...GroupPolicy.longestPeriod).contains(rate.milliseconds), "rate: the period must be from 1 ms to 366 days")
            try Self.check(rate.burst, "burst", 1...1_000_000)
            try Self.demand(
                rate.interval / 1000 * Int64(rate.effectiveBurst) <= GroupPolicy.longestPeriod,
                "burst must not exceed what the rate allows in 366 days")
        }
    }

    func check(maxJobs: Int?) throws(JobboardError) { try Self.check(maxJobs, "max_jobs", 0...limits.jobs) }

    func check(maxBytes: Int?) throws(JobboardError) { try Self.check(maxBytes, "max_bytes", 0...BoardLimits.maxBoardBytes) }

    func check(schedule name: String) throws(JobboardError) {
        try Self.demand(
            Schedule.isName(name), "a schedule's name must be 1 to 128 letters, digits or . _ : -, and not start with a dot")
    }

    package func check(_ timing: Schedule.Timing) throws(JobboardError) {
        switch timing {
        case .cron(let text, let zone):
            try Self.check(text.utf8.count, "cron: the length in bytes", 1...limits.nameBytes)
            try Self.check(zone.utf8.count, "tz: the length in bytes", 1...limits.nameBytes)
        case .every(let interval):
            try Self.demand(
                (1000...GroupPolicy.longestPeriod).contains(interval.clampedMilliseconds), "every must be from 1 s to 366 days")
        }
    }

    func check(_ schedule: Schedule) throws(JobboardError) {
        let job = schedule.job
        try check(schedule: schedule.name)
        try check(schedule.timing)
        try check([job])
        try Self.demand(schedule.jitterMilliseconds <= GroupPolicy.longestPeriod, "jitter must be at most 366 days")
        let isDelayed = job.delayMilliseconds != nil || job.notBefore != nil
        try Self.demand(!isDelayed, "a scheduled job can't have a delay or not_before; use jitter")
        try Self.demand(job.extras?.values.isWaiting != true, "a scheduled job can't have after or after_group")
        try Self.demand(job.onConflict == .same, "a scheduled job can't have on_conflict; use overlap")
        try Self.demand(job.keyUntil == .ended || job.keyUntil == .claimed, "a scheduled job's key_until can't be a time")
    }

    private static func check(_ value: Int?, _ what: String, _ range: ClosedRange<Int>) throws(JobboardError) {
        guard let value, !range.contains(value) else { return }
        throw JobboardError(.invalidArgument, "\(what) must be from \(range.lowerBound) to \(range.upperBound), not \(value)")
    }

    static func demand(_ condition: Bool, _ message: @autoclosure () -> String) throws(JobboardError) {
        if !condition { throw JobboardError(.invalidArgument, message()) }
    }
}
