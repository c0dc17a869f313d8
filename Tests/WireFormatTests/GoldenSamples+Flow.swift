import BoardRules
import WireFormat

/// What format 2 adds for groups, schedules and dependencies.
extension GoldenSamples {
    static let moment = JobTimestamp(milliseconds: 1000)
    private static let rule = GroupRule(
        pattern: "g*",
        policy: GroupPolicy(running: 2, rates: [.init(3, per: .seconds(4), burst: 5)], weight: 6, order: .fifo, maxJobs: 7))
    static let schedule = Schedule(
        "s", .cron("@daily", timeZone: "UTC"), job: NewJob(id: id, name: "n"), overlap: .skip, catchUp: .all, jitter: .seconds(1))

    private static var waitingPost: NewJob {
        var job = NewJob(id: id, name: "n")
        job.group = "g"
        job.after = [id]
        job.afterGroup = "h"
        job.afterFailed = .run
        job.maxDelay = .seconds(1)
        return job
    }

    private static var waitingJob: Job {
        var job = Job(
            id: id, board: "d", name: "n", details: [], priority: .normal, createdOn: moment, position: 9, lastModified: moment)
        job.changeRare { rare in
            rare.extras = JobExtras.changing(nil) {
                $0.group = "g"
                $0.after = [.init(id: id, position: 8)]
                $0.afterGroup = "h"
                $0.afterFailed = .wait
                $0.schedule = "s"
                $0.scheduledFor = moment
                $0.turn = 10
            }
        }
        return job
    }

    private static var step: ScheduleStep {
        var step = ScheduleStep(board: "d", name: "s", revision: 3, due: moment, next: moment.adding(milliseconds: 1))
        step.runs = [moment]
        step.missed = 4
        return step
    }

    private static var quota: BoardSettings {
        var settings = BoardSettings()
        settings.maxJobs = 7
        settings.retryOrder = .last
        return settings
    }

    private static var answers: [FlowAnswer] {
        var group = GroupStatus(name: "g", rule: rule)
        group.unclaimed = 4
        group.ready = 3
        group.claimed = 2
        group.trashed = 1
        group.limitedBy = .groupRate
        group.limitedUntil = moment
        var status = ScheduleStatus(schedule, revision: 3, due: moment)
        status.runs = 4
        status.missed = 5
        status.skipped = 6
        status.live = 7
        status.isPlanned = true
        status.lastRun = moment
        status.problem = "p"
        return [
            .groups(GroupsPage(rules: [rule], groups: [group], cursor: "h")),
            .schedules(SchedulesPage(schedules: [status], cursor: nil)),
            .times(ScheduleTimes(times: [moment], offsets: [-3600], warning: "w")),
        ]
    }

    private static var boards: [Response] {
        var board = BoardsPage.Board(name: "d")
        board.flow.groups = 1
        board.flow.limited = 2
        board.flow.dependent = 3
        board.flow.schedules = 4
        var reason = WaitReason(.after)
        reason.waitsFor = [id]
        return [
            .boards(BoardsPage(boards: [board], next: nil, position: 9)),
            .board(BoardStatus(summary: board, pauses: [], settings: quota)),
            .explanation(JobExplanation(reasons: [reason])),
        ]
    }

    static let flowCommands: [(name: String, value: Command, golden: String)] = [
        (
            "post with a flow", .post(board: "d", jobs: [waitingPost]),
            "0300ac02050101640180400200112233445546778899aabbccddeeff016e001f01670100112233445546778899aabbccddee"
                + "ff016801e807"
        ),
        ("configure a quota", .configure(board: "d", quota, resets: false), "2000ac020501000164c0010e01"),
        (
            "setGroup", .flow(board: "d", .setGroup(pattern: rule.pattern, rule.policy, resets: true)),
            "3200ac0205010164010f02672a040c0e010106a01f010a01"
        ),
        ("deleteGroup", .flow(board: "d", .deleteGroup(pattern: "g")), "3200ac0205010164020167"),
        (
            "setSchedule", .flow(board: "d", .setSchedule(schedule)),
            "3200ac02050101640301730006406461696c79035554430102e807000200112233445546778899aabbccddeeff016e00"
        ),
        ("deleteSchedule", .flow(board: "d", .deleteSchedule("s")), "3200ac0205010164040173"),
        ("pauseSchedule", .flow(board: "d", .pauseSchedule("s", isPaused: true)), "3200ac020501016405017301"),
        ("runSchedule", .flow(board: "d", .runSchedule("s")), "3200ac0205010164060173"),
        ("revive", .revive(board: "d", job: id), "3200ac02050101640700112233445546778899aabbccddeeff"),
        ("stepSchedule", .stepSchedule(step), "8e00ac0205010164017303d00fd20f0401d00f"),
        ("planArchive", .planArchive(.finished, archivePlan), "8f00ac020501010501070201140301018008e807"),
        ("stepStoredPurge", .stepStoredPurge(StoredPurgeStep(operation: 9, positions: 1..<7, jobs: [])), "9000ac02050109010600"),
        ("planFullArchive", .planArchive(.finished, fullPlan), "9100ac020501010501070201140301018008e80701070106"),
        (
            "stepStoredPurgeWithEarlierRuns", .stepStoredPurge(stepWithEarlierRun),
            "9200ac02050109010600010300020200112233445546778899aabbccddeeff0164016e000a0a010000"
        ),
        (
            "moveResults", .moveResults([JobLink(board: "d", id: id, position: 9)]),
            "9300ac02050101016400112233445546778899aabbccddeeff09"
        ),
        (
            "holdJobs", .holdJobs([JobHold(JobLink(board: "d", id: id, position: 9), key: 11, isHeld: true, fence: 12)]),
            "9400ac02050101016400112233445546778899aabbccddeeff090b010c"
        ),
        ("prolongClaims", .prolongClaims(milliseconds: 300), "9500ac020501ac02"),
    ]

    private static var archivePlan: ArchivePlan {
        var plan = ArchivePlan()
        plan.first = 5
        plan.lost = RangeSet(7..<9)
        plan.limits = [ArchivePlan.Limits(node: 1, bytes: 1024, age: 1000)]
        plan.skipped = RangeSet(20..<23)
        return plan
    }

    private static var fullPlan: ArchivePlan {
        var plan = archivePlan
        plan.acknowledged = RangeSet(7..<8)
        plan.erased = 6
        return plan
    }

    private static var stepWithEarlierRun: StoredPurgeStep {
        let time = JobTimestamp(milliseconds: 5)
        let job = Job(
            id: id, board: "d", name: "n", details: [], priority: .normal, createdOn: time, position: 1, state: .complete,
            lastModified: time)
        var step = StoredPurgeStep(operation: 9, positions: 1..<7, jobs: [])
        step.earlierRuns = [FinishedJob(job, consumed: 3)]
        return step
    }

    static let flowQueries: [(name: String, value: Query, golden: String)] = [
        ("groups", .flow(board: "d", .groups(pattern: "*", from: "g", limit: 5)), "0d00000064c8010001016401012a016705"),
        ("schedules", .flow(board: "d", .schedules(from: "s", limit: 5)), "0b00000064c8010001016402017305"),
        ("schedule", .flow(board: "d", .schedule("s")), "0a00000064c80100010164030173"),
        ("times", .flow(board: "d", .times(.every(.seconds(1)), count: 5)), "0c00000064c801000101640401e80705"),
        (
            "jobs of a group", .jobs(JobsQuery(board: "d", filter: JobFilter([.group("g"), .schedule("s")]))),
            "1000000004c801000100016464020e01670f0173"
        ),
    ]

    static let flowResponses: [(name: String, value: Response, golden: String)] = [
        (
            "job with a flow", .job(waitingJob),
            "4700000007c8014000000080808002000200112233445546778899aabbccddeeff0164016e00d00fd00f090000ef01016701"
                + "00112233445546778899aabbccddeeff080168020173d00f0a"
        ),
        (
            "page of groups", .flow(answers[0]),
            "4200000064c80101010168010e0000000f02672a040c0e010106a01f010a012300000003016704030201010a67726f75705f"
                + "72617465d00f0f02672a040c0e010106a01f010a"
        ),
        (
            "page of schedules", .flow(answers[1]),
            "3e00000064c80102000134000000060304050607d00fd00f01017001730006406461696c79035554430102e8070002001122"
                + "33445546778899aabbccddeeff016e00"
        ),
        ("list of times", .flow(answers[2]), "0c00000064c8010401017701d00f9f38"),
        ("boards with groups", boards[0], "1200000013c801020901000164000000000001020304"),
        ("board with a quota", boards[1], "140000001fc801000164000000000000c0010e0101020304"),
        ("explanation with jobs", boards[2], "2300000032c8010200011900000080010561667465720100112233445546778899aabbccddeeff"),
    ]

    static let flow = (
        commands: flowCommands.map { command($0.name, $0.value, $0.golden) },
        requests: flowQueries.map { request($0.name, .read($0.value, fresh: true), $0.golden) },
        responses: flowResponses.map { response($0.name, $0.value, $0.golden) }
    )
}
