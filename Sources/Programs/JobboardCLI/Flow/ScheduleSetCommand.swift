import ArgumentParser
import BoardRules
import BoardState
import CommandSupport
import Jobboard

/// `jobboard schedule set`.
struct ScheduleSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Create or replace a schedule.",
        discussion: """
            The whole schedule is replaced; setting the same one again changes nothing. --dry-run lists its next times. Options \
            that work against each other get a warning.

            Examples:
              jobboard schedule set nightly --cron '0 2 * * *' --tz Europe/Berlin \\
                --name backup --overlap skip
              jobboard schedule set poll --every 90s --max-run 1m \\
                --details '{"feed":"news"}'

            Manual: Docs/Flow.md#schedules, Docs/JobRules.md#schedules
            """)

    @OptionGroup var target: ScheduleCommand.Name

    @Option(
        help: ArgumentHelp(
            "Minute, hour, day of month, month and day of week, with an optional second first; or @hourly, @daily and the like.",
            valueName: "expression"))
    var cron: String?

    @Option(help: ArgumentHelp("The time zone of --cron, such as Europe/Berlin. Default: UTC.", valueName: "zone"))
    var tz: String?

    @Option(help: ArgumentHelp("Run at each multiple of this interval since 1970, instead of by --cron.", valueName: "duration"))
    var every: Duration?

    @Option(
        help: ArgumentHelp(
            "While an earlier job has not ended: allow (the default), skip, or queue_one (one run waits for it).",
            valueName: "rule"))
    var overlap: Schedule.Overlap?

    @Option(
        help: ArgumentHelp(
            "Of runs that are over a minute late, post: once (the latest; the default), none, or all (up to 100).",
            valueName: "rule"))
    var catchUp: Schedule.CatchUp?

    @Option(help: ArgumentHelp("Delay each job by up to this long.", valueName: "duration"))
    var jitter: Duration?

    @Option(help: ArgumentHelp("The job's name. Default: the schedule's name.", valueName: "name"))
    var name: String?

    @OptionGroup var job: NewJobOptions
    @OptionGroup var options: FlowChangeOptions

    func validate() throws {
        if (cron == nil) == (every == nil) { throw ValidationError("specify either --cron or --every") }
        if tz != nil, cron == nil { throw ValidationError("--tz requires --cron") }
    }

    func run() async throws {
        let schedule = Schedule(
            target.schedule, cron.map { .cron($0, timeZone: tz ?? "UTC") } ?? .every(every ?? .zero),
            job: try job.newJob(named: name ?? target.schedule), overlap: overlap ?? .allow, catchUp: catchUp ?? .once,
            jitter: jitter ?? .zero)
        try CommandValidator.checkLocally(.setSchedule(schedule))
        try await options.withFlow { flow in
            let times = try await flow.times(of: schedule.timing, count: 5)
            for conflict in Self.conflicts(in: schedule, times: times.times) { Console.warn(conflict) }
            guard try options.allows("set schedule \(schedule.name)") else {
                return try SchedulePrinter.print(times, options.format)
            }
            try await flow.set(schedule)
            if let warning = times.warning { Console.note(warning) }
            try await options.showChanged(schedule.name, in: flow)
        }
    }

    /// The options that defeat each other. `times`: the schedule's next times.
    static func conflicts(in schedule: Schedule, times: [JobTimestamp]) -> [String] {
        let gaps: [Int64] = zip(times, times.dropFirst()).map { $1.milliseconds - $0.milliseconds }
        let interval = Duration.milliseconds(gaps.min() ?? Int64.max)
        let overlap = "--overlap \(schedule.overlap.name)"
        let skips = schedule.overlap != .allow
        let exceeds = "is longer than the \(interval.defaultValueDescription) between runs"
        var found: [String] = []
        if skips, schedule.catchUp == .all {
            let kept = schedule.overlap == .skip ? "the first" : "the first two"
            found.append("--catch-up all posts late runs at once, so \(overlap) skips all but \(kept) of them")
        }
        if schedule.jitter > interval {
            let effect = skips ? "\(overlap) may skip runs while a job is only delayed" : "jobs may start out of order"
            found.append("--jitter \(exceeds), so \(effect)")
        }
        guard let maxRun = schedule.job.maxRun else { return found }
        if skips, maxRun > interval { found.append("--max-run \(exceeds), so \(overlap) may skip runs while a job hangs") }
        if let lease = schedule.job.lease, lease > maxRun { found.append("--max-run ends each claim before its --lease does") }
        return found
    }
}
