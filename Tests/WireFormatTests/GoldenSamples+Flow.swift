import BoardRules
import WireFormat

/// What format 2 adds for groups, schedules and dependencies.
extension GoldenSamples {
    private static let moment = JobTimestamp(milliseconds: 1000)
    private static let rule = GroupRule(
        pattern: "g*",
        policy: GroupPolicy(running: 2, rates: [.init(3, per: .seconds(4), burst: 5)], weight: 6, order: .fifo, maxJobs: 7))
    private static let schedule = Schedule(
        "s", .cron("@daily", timeZone: "UTC"), job: NewJob(id: id, name: "n"), overlap: .skip, catchUp: .all, jitter: .seconds(1))

    private static var waitingPost: NewJob {
        var job = NewJob(id: id, name: "n")
        (job.group, job.after, job.afterGroup, job.afterFailed, job.maxDelay) = ("g", [id], "h", .run, .seconds(1))
        return job
    }

    private static var waitingJob: Job {
        var job = Job(
            id: id, board: "d", name: "n", details: [], priority: .normal, createdOn: moment, position: 9, lastModified: moment)
        job.changeRare { rare in
            rare.flow = JobFlow.changing(nil) {
                ($0.group, $0.after, $0.afterGroup, $0.afterFailed) = ("g", [.init(id: id, position: 8)], "h", .wait)
                ($0.schedule, $0.scheduledFor, $0.turn) = ("s", moment, 10)
            }
        }
        return job
    }

    private static var step: ScheduleStep {
        var step = ScheduleStep(board: "d", name: "s", revision: 3, due: moment, next: moment.adding(milliseconds: 1))
        (step.runs, step.missed) = ([moment], 4)
        return step
    }

    private static var quota: BoardSettings {
        var settings = BoardSettings()
        (settings.maxJobs, settings.retryOrder) = (7, .last)
        return settings
    }

    private static var answers: [FlowAnswer] {
        var group = GroupStatus(name: "g", rule: rule)
        (group.unclaimed, group.ready, group.claimed, group.trashed, group.limitedBy, group.limitedUntil) = (
            4, 3, 2, 1, .groupRate, moment
        )
        var status = ScheduleStatus(schedule, revision: 3, due: moment)
        (status.runs, status.missed, status.skipped, status.live) = (4, 5, 6, 7)
        (status.isPlanned, status.lastRun, status.problem) = (true, moment, "p")
        return [
            .groups(GroupsPage(rules: [rule], groups: [group], cursor: "h")),
            .schedules(SchedulesPage(schedules: [status], cursor: nil)),
            .times(ScheduleTimes(times: [moment], offsets: [-3600], warning: "w")),
        ]
    }

    private static var boards: [Response] {
        var board = BoardsPage.Board(name: "d")
        (board.flow.groups, board.flow.limited, board.flow.dependent, board.flow.schedules) = (1, 2, 3, 4)
        var reason = WaitReason(.after)
        reason.waitsFor = [id]
        return [
            .boards(BoardsPage(boards: [board], next: nil, position: 9)),
            .board(BoardStatus(summary: board, pauses: [], settings: quota)),
            .explanation(JobExplanation(reasons: [reason])),
        ]
    }

    static let flowCommands: [(name: String, value: Command, golden: String)] = [
        ("post with a flow", .post(board: "d", jobs: [waitingPost]), "?0"),
        ("configure a quota", .configure(board: "d", quota, resets: false), "?1"),
        ("setGroup", .flow(board: "d", .setGroup(pattern: rule.pattern, rule.policy, resets: true)), "?2"),
        ("deleteGroup", .flow(board: "d", .deleteGroup(pattern: "g")), "?3"),
        ("setSchedule", .flow(board: "d", .setSchedule(schedule)), "?4"),
        ("deleteSchedule", .flow(board: "d", .deleteSchedule("s")), "?5"),
        ("pauseSchedule", .flow(board: "d", .pauseSchedule("s", isPaused: true)), "?6"),
        ("runSchedule", .flow(board: "d", .runSchedule("s")), "?7"),
        ("revive", .flow(board: "d", .revive(id)), "?8"),
        ("stepSchedule", .stepSchedule(step), "?9"),
    ]

    static let flowQueries: [(name: String, value: Query, golden: String)] = [
        ("groups", .flow(board: "d", .groups(pattern: "*", from: "g", limit: 5)), "?a"),
        ("schedules", .flow(board: "d", .schedules(from: "s", limit: 5)), "?b"),
        ("schedule", .flow(board: "d", .schedule("s")), "?c"),
        ("times", .flow(board: "d", .times(.every(.seconds(1)), count: 5)), "?d"),
        ("jobs of a group", .jobs(JobsQuery(board: "d", filter: JobFilter([.group("g"), .schedule("s")]))), "?e"),
    ]

    static let flowResponses: [(name: String, value: Response, golden: String)] = [
        ("job with a flow", .job(waitingJob), "?f"),
        ("page of groups", .flow(answers[0]), "?g"),
        ("page of schedules", .flow(answers[1]), "?h"),
        ("list of times", .flow(answers[2]), "?i"),
        ("boards with groups", boards[0], "?j"),
        ("board with a quota", boards[1], "?k"),
        ("explanation with jobs", boards[2], "?l"),
    ]

    static let flow = (
        commands: flowCommands.map { command($0.name, $0.value, $0.golden) },
        requests: flowQueries.map { request($0.name, .read($0.value, fresh: true), $0.golden) },
        responses: flowResponses.map { response($0.name, $0.value, $0.golden) }
    )
}
