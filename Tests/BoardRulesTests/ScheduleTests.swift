import Foundation
import Testing
import WireFormat

@testable import BoardRules
@testable import BoardState
@testable import NodeEngine

@Suite struct ScheduleTests {
    private static func planner() -> SchedulePlanner {
        SchedulePlanner { FileManager.default.contents(atPath: SchedulePlanner.timeZoneFolder + "/" + $0).map(Array.init) }
    }

    private func times(_ cron: String, _ zone: String, after start: String, count: UInt32) throws -> [String] {
        var planner = Self.planner()
        let query = FlowQuery.times(.cron(cron, timeZone: zone), count: count)
        let answer = try planner.answer(query, on: "b", in: BoardMachine(), at: #require(RFC3339.parse(start + ":00Z")))
        guard case .times(let times) = answer else { return [] }
        return times.times.map { String($0.rfc3339.dropFirst(5).prefix(11)) }
    }

    /// The times are in UTC. 2040 is after the last change that any TZif file lists.
    @Test(arguments: [
        ("30 2 * * *", "Europe/Berlin", "2026-03-28T00:00", ["03-28T01:30", "03-29T01:00", "03-30T00:30"]),
        ("30 2 * * *", "Europe/Berlin", "2040-10-27T00:00", ["10-27T00:30", "10-28T00:30", "10-29T01:30"]),
        ("30 * * * *", "Europe/Berlin", "2026-10-25T00:00", ["10-25T00:30", "10-25T01:30", "10-25T02:30"]),
        ("0,30 2 * * *", "America/New_York", "2040-03-11T00:00", ["03-11T07:00", "03-12T06:00", "03-12T06:30"]),
        ("30 1 * * *", "America/New_York", "2026-11-01T00:00", ["11-01T05:30", "11-02T06:30", "11-03T06:30"]),
        ("*/30 2 * * *", "America/New_York", "2026-03-08T00:00", ["03-09T06:00", "03-09T06:30", "03-10T06:00"]),
        ("15 2 * * *", "Australia/Lord_Howe", "2026-10-03T00:00", ["10-03T15:30", "10-04T15:15", "10-05T15:15"]),
        ("45 1 * * *", "Australia/Lord_Howe", "2026-04-04T00:00", ["04-04T14:45", "04-05T15:15", "04-06T15:15"]),
        ("@daily", "America/Santiago", "2026-09-05T12:00", ["09-06T04:00", "09-07T03:00", "09-08T03:00"]),
        ("30 23 * * *", "America/Santiago", "2026-04-04T12:00", ["04-05T02:30", "04-06T03:30", "04-07T03:30"]),
        ("0 0 L FEB,apr *", "UTC", "2028-01-01T00:00", ["02-29T00:00", "04-30T00:00", "02-28T00:00"]),
        ("*/40 2 25 10 *", "Europe/Berlin", "2026-10-25T00:10", ["10-25T00:40", "10-25T01:00", "10-25T01:40"]),
        (" 0\t9 13 * fri-sun ", "utc", "2026-01-10T12:00", ["01-11T09:00", "01-13T09:00", "01-16T09:00"]),
    ])
    func `runs follow gaps and repeated hours as in Debian's cron`(cron: String, zone: String, start: String, expected: [String])
        throws
    {
        #expect(try times(cron, zone, after: start, count: 3) == expected)
    }

    @Test(arguments: [
        ("0 25 * * *", "UTC", "cron, column 3, hour '25'"), ("1,,2 * * * *", "UTC", "cron, column 3, minute ''"),
        ("*/0 * * * *", "UTC", "cron, column 1, minute"),
        ("0 0 * * 1-99999999999999999999", "UTC", "cron, column 9, day of week"),
        ("0 0 30 feb *", "UTC", "cron, column 5, day of month"), ("* * *", "UTC", "cron, column 6, found 3 fields"),
        ("@reboot", "UTC", "cron, column 1, macro"), ("@daily", "Mars/Olympus", "tz: unknown"),
        ("@daily", "Europe", "tz: unknown"), ("0 2 * * * /bin/backup -v", "UTC", "cron, column 11, found a command"),
        ("@daily", "../../../etc/localtime", "tz must be"),
    ])
    func `an error names the field and the column`(cron: String, zone: String, start: String) {
        let error = #expect(throws: JobboardError.self) { try times(cron, zone, after: "2026-01-01T00:00", count: 1) }
        #expect(error?.message.hasPrefix(start) == true, "\(error?.message ?? "")")
    }

    @Test(arguments: [
        ("0 9 * * MON-FRI Europe/Oslo", "17, found a time zone"), ("0 0 9 * * 1 UTC", "13, found a time zone"),
        ("CRON_TZ=Europe/Oslo 0 9 * * *", "1, found a time zone"), ("@daily Europe/Oslo", "8, found a time zone"),
        ("0 0 12 * * ? 2027", "14, found a year"), ("0 0 12 * * ? *", "14, found a year"), ("0 12 * * ? *", "12, found a year"),
        ("0 12 ? * MON *", "14, found a year"), ("0 9 * * 1 2027-2030", "11, found a year"),
        ("cron(0 12 * * ? *)", "1, found EventBridge"), ("@every 5m", "1, found an interval"),
        ("rate(5 minutes)", "1, found an interval"), ("H/15 * * * *", "1, random"), ("0~30 * * * *", "1, random"),
        ("0 0 12 ? * 6#3", "12, Quartz"), ("0 0 15W * *", "5, Quartz"), ("0 0 * * FRIL", "9, Quartz"),
        ("0 0 L-2 * *", "5, Quartz"),
        ("*-*-* 02:00:00", "7, found a time of day"), ("0 2 * * * root backup", "11, found a command"),
        ("@daily /bin/backup", "8, found a command"), ("0 2 * * * # nightly", "11, found a comment"),
        ("'0 2 * * *'", "1, found a quote"), ("0 0 2 * * mnday", "11, day of week"), ("0 0 32 jul wed", "5, day of month"),
        ("0 0 25 * * Mon/2", "5, hour"),
    ])
    func `another tool's expression is refused with its cause`(cron: String, cause: String) {
        let error = #expect(throws: JobboardError.self) { try CronExpression(cron) }
        #expect(error?.message.hasPrefix("cron, column " + cause) == true, "\(error?.message ?? "")")
    }

    @Test(
        arguments: [
            ("0 0 15 ? * 1", "Sunday in Quartz"), ("0 15 ? * 2-6", "Sunday in Quartz"), ("0 0 */2 * mon", "match both"),
            ("0 0 13 * 5", "match either"), ("0 0 15 ? * MON-FRI", nil), ("0 0 15 ? * 0", nil), ("0 15 * * 1", nil),
            ("0 0 15 1 * ?", nil), ("@weekly", nil),
        ] as [(String, String?)])
    func `an expression that other tools read differently gets a warning`(cron: String, words: String?) throws {
        var planner = Self.planner()
        let answer = try planner.answer(.times(.cron(cron), count: 1), on: "b", in: BoardMachine(), at: BoardMachine().now)
        guard case .times(let times) = answer else { throw JobboardError(.internal, "no times") }
        #expect(words.map { times.warning?.contains($0) == true } ?? (times.warning == nil), "\(times.warning ?? "")")
    }

    @Test(arguments: [(true, "tzdata-legacy"), (false, "install tzdata ")])
    func `an unknown time zone names the package that is missing`(hasData: Bool, words: String) {
        var planner = SchedulePlanner { hasData && $0 == "Etc/UTC" ? [] : nil }
        let schedule = Schedule("s", .cron("@daily", timeZone: "Asia/Calcutta"), job: newJob(1))
        #expect(planner.refusal(ofTimingIn: .flow(board: "b", .setSchedule(schedule)))?.message.contains(words) == true)
    }

    /// The run at 09:00 is planned for 09:00 UTC, and the zone then moves. `Etc/GMT+1` is an hour behind UTC.
    @Test(arguments: [("Etc/GMT+1", [10, 34]), ("Etc/GMT-1", [9, 32]), ("Etc/UTC", [9, 33])] as [(String, [Int64])])
    func `new time zone data neither repeats nor drops a planned run`(zone: String, hours: [Int64]) throws {
        func planner(_ zone: String) -> SchedulePlanner {
            SchedulePlanner { _ in
                FileManager.default.contents(atPath: SchedulePlanner.timeZoneFolder + "/" + zone).map(Array.init)
            }
        }
        var board = BoardFixture()
        board.flow(.setSchedule(Schedule("s", .cron("0 9 * * *", timeZone: "Moving"), job: newJob(1), catchUp: .all)))
        board.wait(1)
        #expect(try fire(&board, with: planner("Etc/UTC")).isEmpty)
        board.wait(36 * 3_600_000)
        #expect(try fire(&board, with: planner(zone)) == hours.map { $0 * 3600 })
    }

    @Test func `a cut or damaged time zone file is refused or harmless`() throws {
        let file = Array(try #require(FileManager.default.contents(atPath: SchedulePlanner.timeZoneFolder + "/Europe/Berlin")))
        let cron = try CronExpression("30 2 * * *")
        #expect(TimeZoneRules(file: Array(file.prefix(file.count / 2))) == nil)
        for offset in file.indices {
            var damaged = file
            damaged[offset] ^= 0x81
            if let zone = TimeZoneRules(file: damaged) {
                #expect(cron.first(from: 2_200_000_000, in: zone) ?? 0 >= 2_200_000_000)
            }
        }
    }

    /// Applies the steps that are due, each twice, as two leaders might. Returns the times of the new jobs in seconds.
    private func fire(_ board: inout BoardFixture, with planner: SchedulePlanner = ScheduleTests.planner()) throws -> [Int64] {
        var planner = planner
        var events = [JobEvent]()
        while let status = try? board.machine.schedule("s", on: "default"), !status.isPaused, status.due <= board.machine.now {
            let step = try planner.step(of: status, on: "default", at: board.machine.now)
            let call = SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: .stepSchedule(step))
            _ = board.machine.apply(call, events: &events)
            let once = Fingerprint.of(board.machine)
            _ = board.machine.apply(call, events: &events)
            try #require(Fingerprint.of(board.machine) == once)
        }
        InvariantChecker(board.machine).checkOrStop()
        return events.compactMap { $0.job.flatMap { board.machine.job($0, on: "default")?.scheduledFor } }.map {
            $0.milliseconds / 1000
        }
    }

    private func fixture(every: Int = 100, overlap: Schedule.Overlap = .allow, catchUp: Schedule.CatchUp = .once) -> BoardFixture
    {
        var board = BoardFixture()
        #expect(
            board.flow(.setSchedule(Schedule("s", .every(.seconds(every)), job: newJob(1), overlap: overlap, catchUp: catchUp)))
                == .done)
        return board
    }

    @Test func `a step that is applied twice posts its runs once`() throws {
        var board = fixture(every: 1, overlap: .skip)
        board.wait(3000)
        #expect(try fire(&board) == [1001] && board.machine.schedule("s", on: "default").skipped == 2)
    }

    @Test(arguments: [(Schedule.CatchUp.none, 0), (.once, 1), (.all, 100)])
    func `late runs are caught up by the rule, and the others are counted`(rule: Schedule.CatchUp, count: Int) throws {
        var board = fixture(catchUp: rule)
        board.wait(500_070_000)
        #expect(try fire(&board) == (0..<count).reversed().map { 501_000 - 100 * Int64($0) })
        #expect(try board.machine.schedule("s", on: "default").missed == UInt64(5000 - count))
    }

    @Test(arguments: [Schedule.Timing.every(.seconds(1)), .cron("* * * * * *", timeZone: "Europe/Berlin")], [3, 900])
    func `one step skips a long outage`(timing: Schedule.Timing, days: Int) throws {
        var planner = Self.planner()
        let due = JobTimestamp(milliseconds: 1_800_000_000_000)
        let now = due.adding(milliseconds: Int64(days) * 86_400_000)
        let step = try planner.step(
            of: ScheduleStatus(Schedule("s", timing, job: newJob(1)), revision: 1, due: due), on: "b", at: now)
        #expect(step.next == now.adding(milliseconds: -99_000))
        #expect(Int(step.missed) == days * 86_400 - 99)
    }

    @Test(
        arguments: ["30 2 * * *", "*/20 * * * *", "7,59 0,45 0-3,23 * * *", "*/25 */30 2 * * 0", "0 0 * * 1-6"],
        [
            ("Europe/Berlin", "2026-03-27"), ("Europe/Berlin", "2040-10-26"), ("Australia/Lord_Howe", "2026-10-02"),
            ("America/Santiago", "2026-04-03"), ("Pacific/Apia", "2011-12-28"),
        ])
    func `counting times agrees with listing them while the clock changes`(text: String, around: (String, String)) throws {
        let file = try #require(FileManager.default.contents(atPath: SchedulePlanner.timeZoneFolder + "/" + around.0))
        let cron = try CronExpression(text)
        let zone = try #require(TimeZoneRules(file: Array(file)))
        let start = try #require(RFC3339.parse(around.1 + "T00:00:00Z")).milliseconds / 1000
        let end = start + 4 * 86_400
        let times = Array(sequence(first: start - 1) { cron.first(from: $0 + 1, in: zone) }.dropFirst().prefix { $0 < end })
        for cut in stride(from: start, to: end, by: 1800) {
            let before = times.count { $0 < cut }
            try #require(Int(cron.count(in: start..<cut, in: zone)) == before)
            try #require(Int(cron.count(in: cut..<end, in: zone)) == times.count - before)
        }
    }

    @Test func `jitter does not use up a job's time to expire`() throws {
        var board = BoardFixture()
        let job = newJob(1) { $0.expiresAfter = .seconds(1) }
        board.flow(.setSchedule(Schedule("s", .every(.seconds(1)), job: job, jitter: .seconds(3600))))
        board.wait(1000)
        _ = try fire(&board)
        let posted = try board.machine.jobs(JobsQuery(board: "default")).jobs[0]
        #expect(posted.notBefore ?? board.machine.now > board.machine.now)
        #expect(posted.expiresOn == posted.notBefore?.adding(milliseconds: 1000))
    }

    @Test func `with queue-one a single run waits for the earlier job`() throws {
        var board = fixture(every: 1, overlap: .queueOne)
        board.wait(3000)
        #expect(try fire(&board) == [1001, 1002] && board.flow(.runSchedule("s")).code == .duplicate)
        let first = board.next(9)
        #expect(first.count == 1 && board.consume(first[0].id).error == nil && board.next(9).count == 1)
    }

    @Test func `setting the same schedule changes nothing, and a pause drops its runs`() throws {
        var board = fixture()
        let before = board.machine.lastPosition
        board.flow(.setSchedule(Schedule("s", .every(.seconds(100)), job: newJob(2))))
        #expect(board.machine.lastPosition == before)
        board.flow(.pauseSchedule("s", isPaused: true))
        board.wait(250_000)
        #expect(board.flow(.runSchedule("s")).job?.schedule == "s")
        board.flow(.pauseSchedule("s", isPaused: false))
        board.wait(50_000)
        #expect(try fire(&board) == [1300])
    }
}
