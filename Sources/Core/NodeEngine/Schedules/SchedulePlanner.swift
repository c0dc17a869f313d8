package import BoardState

/// Computes when schedules run. Only its results go into the log, so nodes with different time zone data still agree.
package struct SchedulePlanner: Sendable {
    /// Where the package tzdata puts its files.
    package static let timeZoneFolder = "/usr/share/zoneinfo"

    /// A run that is at most this late is on time, whatever the schedule's catch-up rule; in milliseconds.
    private static let grace: Int64 = 60_000
    /// One step lists no more times than this. If more are due, it only counts them, and skips to the latest.
    static let timesPerStep = 2000
    /// In milliseconds. It bounds the work of counting, and keeps the count within a step's 32 bits.
    private static let longestSkip: Int64 = 1000 * 86_400_000
    private static let never = BoardLimits.lastMoment.adding(milliseconds: 1)

    /// A timing, ready to be asked for its times.
    private enum Calendar {
        case cron(CronExpression, TimeZoneRules)
        case every(Int64)

        /// The first time at or after this one.
        func first(from start: JobTimestamp) -> JobTimestamp {
            guard start < never else { return max(start, never) }
            let found: Int64? =
                switch self {
                case .every(let interval): (start.milliseconds + interval - 1) / interval * interval
                case .cron(let cron, let zone): cron.first(from: (start.milliseconds + 999) / 1000, in: zone).map { $0 * 1000 }
                }
            return min(never, found.map(JobTimestamp.init) ?? never)
        }

        /// The number of times from `start` until just before `end`.
        func count(from start: JobTimestamp, to end: JobTimestamp) -> Int {
            func units(_ unit: Int64) -> Range<Int64> {
                let rounding = unit - 1
                return (start.milliseconds + rounding) / unit..<(end.milliseconds + rounding) / unit
            }
            switch self {
            case .every(let interval): return units(interval).count
            case .cron(let cron, let zone): return Int(cron.count(in: units(1000), in: zone))
            }
        }

        /// The earliest of the last `number` times before `end`. Precondition: it is not before `start`.
        func first(ofLast number: Int, from start: JobTimestamp, to end: JobTimestamp) -> JobTimestamp {
            var low = start
            var high = end
            var missing = number
            while high.milliseconds - low.milliseconds > 1 {
                let middle = low.adding(milliseconds: (high.milliseconds - low.milliseconds) / 2)
                let found = count(from: middle, to: high)
                if found >= missing {
                    low = middle
                } else {
                    high = middle
                    missing = missing - found
                }
            }
            return low
        }

        /// When a schedule runs next. A time that was planned with other time zone data moves with the clock. The log's rules
        /// allow no run before the planned time, so one that would move earlier stays, or it would be lost.
        func next(of status: ScheduleStatus) -> JobTimestamp {
            let later = first(from: status.due)
            guard status.isPlanned, later != status.due else { return later }
            let distance = min(later.milliseconds - status.due.milliseconds, 86_400_000)
            return first(from: status.due.adding(milliseconds: 1 - distance)) < status.due ? status.due : later
        }
    }

    private let timeZoneFile: @Sendable (String) -> [UInt8]?
    /// Only looked up, never walked.
    private var zones: [String: TimeZoneRules] = [:]

    /// `timeZoneFile`: see `EngineSettings`.
    package init(timeZoneFile: @escaping @Sendable (String) -> [UInt8]?) { self.timeZoneFile = timeZoneFile }

    /// Precondition: the board's rules accept the timing.
    private mutating func calendar(_ timing: Schedule.Timing) throws(JobboardError) -> Calendar {
        switch timing {
        case .every(let interval): return .every(Int64(interval.clampedMilliseconds))
        case .cron(let text, let name):
            let cron = try CronExpression(text)
            if name.lowercased() == "utc" { return .cron(cron, .utc) }
            guard TimeZoneRules.isName(name) else {
                throw JobboardError(.invalidArgument, "tz must be the name of a time zone, such as Europe/Berlin or UTC")
            }
            guard let zone = zones[name] ?? timeZoneFile(name).flatMap(TimeZoneRules.init) else {
                let advice =
                    timeZoneFile("Etc/UTC") == nil
                    ? "install tzdata on all nodes"
                    : "check its spelling and case; old names such as Asia/Calcutta may need tzdata-legacy on all nodes"
                throw JobboardError(.invalidArgument, "tz: unknown time zone '\(name)'; \(advice)")
            }
            zones[name] = zone
            return .cron(cron, zone)
        }
    }

    /// Why the schedule that a command sets can't run; nil if it can, or if the command sets none.
    package mutating func refusal(ofTimingIn command: Command) -> JobboardError? {
        guard case .flow(_, .setSchedule(let schedule)) = command else { return nil }
        do {
            _ = try calendar(schedule.timing)
            return nil
        } catch {
            return error
        }
    }

    /// What a schedule that is due must do now. Throws `invalid_argument`.
    package mutating func step(of status: ScheduleStatus, on board: String, at now: JobTimestamp) throws(JobboardError)
        -> ScheduleStep
    {
        let calendar = try calendar(status.schedule.timing)
        var next = calendar.next(of: status)
        var times: [JobTimestamp] = []
        while next <= now, next < Self.never, times.count < Self.timesPerStep {
            times.append(next)
            next = calendar.first(from: next.adding(milliseconds: 1))
        }
        var step = ScheduleStep(board: board, name: status.schedule.name, revision: status.revision, due: status.due, next: next)
        if next <= now, times.count == Self.timesPerStep {
            // The latest are left to the next step, so that the older runs of other schedules come first.
            let passed = times.count - ScheduleStep.maxRuns
            let end = min(now.adding(milliseconds: 1), next.adding(milliseconds: Self.longestSkip), Self.never)
            step.next = calendar.first(ofLast: ScheduleStep.maxRuns, from: times[passed], to: end)
            step.missed = UInt32(passed + calendar.count(from: times[passed], to: step.next))
            return step
        }
        let onTime = times.count { $0.adding(milliseconds: Self.grace) >= now }
        let wanted =
            switch status.schedule.catchUp {
            case .none: onTime
            case .once: max(onTime, 1)
            case .all: times.count
            }
        step.runs = times.suffix(min(wanted, ScheduleStep.maxRuns))
        step.missed = UInt32(times.count - step.runs.count)
        return step
    }

    /// Throws `not_found` or `invalid_argument`.
    package mutating func answer(
        _ query: FlowQuery, on board: String, in machine: BoardMachine, at now: JobTimestamp
    ) throws(JobboardError) -> FlowAnswer {
        func bounded(_ limit: UInt32) -> Int { Int(min(max(limit, 1), machine.limits.pageBoards)) }
        switch query {
        case .groups(let pattern, let name, let limit):
            try machine.validator.check(pattern: pattern)
            return .groups(machine.groups(on: board, matching: pattern, from: name, limit: bounded(limit)))
        case .policies: return .groups(machine.policies(on: board))
        case .schedules(let name, let limit):
            var page = machine.schedules(on: board, from: name, limit: bounded(limit))
            page.schedules = page.schedules.map { completed($0) }
            return .schedules(page)
        case .schedule(let name):
            return .schedules(SchedulesPage(schedules: [completed(try machine.schedule(name, on: board))], cursor: nil))
        case .times(let timing, let count):
            try machine.validator.check(timing)
            return .times(Self.times(of: timing, try calendar(timing), after: now, count: bounded(count)))
        case .parents(let id, _, _), .dependants(let id, _, _), .stored(let id), .steps(let id, _, _):
            guard let job = machine.job(id, on: board) else { throw BoardMachine.noJob(id, on: board) }
            if case .page(let page) = try machine.related(query, of: job, stored: [], at: now) { return .related(page) }
            throw JobboardError(.notFound, query.loss(of: id), reason: .forgotten)
        }
    }

    /// Adds the next time, which no leader may have logged yet, or why there is none.
    private mutating func completed(_ status: ScheduleStatus) -> ScheduleStatus {
        var status = status
        do {
            let calendar = try calendar(status.schedule.timing)
            status.due = calendar.next(of: status)
            status.isPlanned = true
        } catch {
            status.problem = error.message
        }
        return status
    }

    private static func times(
        of timing: Schedule.Timing, _ calendar: Calendar, after now: JobTimestamp, count: Int
    ) -> ScheduleTimes {
        let all = sequence(first: now) { calendar.first(from: $0.adding(milliseconds: 1)) }
        let times = Array(all.dropFirst().prefix(count).prefix { $0 < never })
        guard case .cron(_, let zone) = calendar, case .cron(let text, _) = timing else {
            return ScheduleTimes(times: times, offsets: times.map { _ in 0 }, warning: nil)
        }
        return ScheduleTimes(
            times: times, offsets: times.map { Int(zone.period(at: $0.milliseconds / 1000).offset) },
            warning: CronExpression.warning(about: text))
    }
}
