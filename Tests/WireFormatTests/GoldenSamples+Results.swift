import BoardRules
import WireFormat

/// What format 3 adds for parents, cancel, time limits, checkpoints and finished jobs.
extension GoldenSamples {
    private static var limitedPost: NewJob {
        var job = NewJob(id: id, name: "n")
        var found = JobParents()
        found.jobs = [.init(id: id, position: 8)]
        job.extras = JobExtras.changing(nil) {
            $0.maxRunMilliseconds = 1000
            $0.parents = found
        }
        return job
    }

    private static func bulk(_ action: BulkAction) -> BulkRequest {
        var want = BulkRequest(board: "d", filter: JobFilter([.name("n")]), action: action)
        want.includesDependants = action == .restore
        return want
    }

    private static var relatedJob: Job {
        var job = bareJob
        var found = JobParents()
        var batch = BatchRange(group: "h")
        batch.series = 2
        batch.after = 3
        batch.restoredAt = 4
        batch.through = 5
        batch.isUncertain = true
        found.jobs = [JobExtras.Dependency(id: id, position: 8)]
        found.poster = JobExtras.Dependency(id: id, position: 6)
        found.batch = batch
        var values = JobExtras.Values()
        values.maxRunMilliseconds = 1000
        values.parents = found
        values.runUntil = moment
        values.checkpoint = [0x31]
        values.part = BatchPart(series: 2, number: 6)
        values.marks = .followsDependency
        job.changeRare { $0.extras = JobExtras(values) }
        return job
    }

    private static var parents: RelatedJobs {
        var page = RelatedJobs(jobs: [bareJob], cursor: "1")
        page.owner = "w"
        page.total = 2
        return page
    }

    private static var failingSchedule: ScheduleStatus {
        var failing = ScheduleStatus(schedule, revision: 3, due: moment)
        failing.lastOutcome = ScheduleOutcome(.failed, of: id, at: moment)
        failing.lastSuccess = moment
        return failing
    }

    private static var statusWithFinishedJobs: NodeStatus {
        var changed = status
        changed.finishedSince = moment
        return changed
    }

    static let resultCommands: [(name: String, value: Command, golden: String)] = [
        (
            "cancel", .cancel(board: "d", job: id),
            "3200ac02050101640800112233445546778899aabbccddeeff"
        ),
        (
            "purgeFinished", .purgeFinished(board: "d", FinishedJob(bareJob, consumed: 300)),
            "3200ac020501016409ac0200000200112233445546778899aabbccddeeff0164016e00d00f01070000"
        ),
        (
            "extend with a checkpoint", .extend(credential, leaseMilliseconds: nil, progress: nil, checkpoint: [0x31]),
            "0600ac02050109016400112233445546778899aabbccddeeff0177090131"
        ),
        (
            "post with a time limit and a parent", .post(board: "d", jobs: [limitedPost]),
            "0300ac02050101640180400200112233445546778899aabbccddeeff016e008006e807000100112233445546778899aabbcc"
                + "ddeeff08"
        ),
        (
            "bulk cancel", .startBulk(bulk(.cancel)),
            "2800ac0205011001640103016e03"
        ),
        (
            "bulk restore with dependants", .startBulk(bulk(.restore)),
            "2800ac0205012001640103016e01"
        ),
    ]

    static let resultQueries: [(name: String, value: Query, golden: String)] = [
        (
            "parents", .flow(board: "d", .parents(id, from: "1", limit: 5)),
            "1b00000064c801000101640500112233445546778899aabbccddeeff013105"
        ),
        (
            "dependants", .flow(board: "d", .dependants(id, from: "1", limit: 5)),
            "1b00000064c801000101640600112233445546778899aabbccddeeff013105"
        ),
        ("stored", .flow(board: "d", .stored(id)), "1800000064c801000101640700112233445546778899aabbccddeeff"),
    ]

    static let resultResponses: [(name: String, value: Response, golden: String)] = [
        (
            "job with parents", .job(relatedJob),
            "5d00000007c8015600000080808002000200112233445546778899aabbccddeeff0164016e00d00f01070000807ee8070f01"
                + "00112233445546778899aabbccddeeff0800112233445546778899aabbccddeeff06016802030405d00f0131020601"
        ),
        (
            "page of parents", .flow(.related(parents)),
            "2f00000064c801050101310101770102011e00000000000200112233445546778899aabbccddeeff0164016e00d00f010700"
                + "00"
        ),
        (
            "schedule with an outcome", .flow(.schedules(SchedulesPage(schedules: [failingSchedule], cursor: nil))),
            "4f00000064c80102000145000000180300000000d00f0001730006406461696c79035554430102e807000200112233445546"
                + "778899aabbccddeeff016e000100112233445546778899aabbccddeeffd00fd00f"
        ),
        (
            "status with finished jobs", .status(statusWithFinishedJobs),
            "3c0000000bc801030201630101020000000000000000000000000000feed02030405060708090a0b0c0d0e0f02030103683a"
                + "3110010203683a3200008001d00f"
        ),
    ]

    static let results = (
        commands: resultCommands.map { command($0.name, $0.value, $0.golden) },
        requests: resultQueries.map { request($0.name, .read($0.value, fresh: true), $0.golden) },
        responses: resultResponses.map { response($0.name, $0.value, $0.golden) }
    )
}
