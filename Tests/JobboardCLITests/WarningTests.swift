import BoardRules
import Testing
import WireFormat

@testable import JobboardCLI

@Suite struct WarningTests {
    private static let day: Int64 = 86_400_000

    /// For a board that keeps jobs for `days`, on a node whose disk has those of one day.
    private static func warning(days: Int64, used: UInt64 = 1, limit: UInt64 = 100, journalDays: UInt64? = nil) -> String? {
        var settings = BoardSettings()
        settings.keepCompleteFor = .milliseconds(days * day)
        var node = NodeStatus(cluster: "c", node: 1, role: .leader, term: 1)
        node.budgets = [BudgetReading(name: "finished_bytes", used: used, limit: limit)]
        node.finishedSince = JobTimestamp(milliseconds: 0)
        return settings.ageWarning(on: node, journalDays: journalDays, now: JobTimestamp(milliseconds: day))
    }

    @Test func `an age gets a warning only if the disk will not reach it`() {
        #expect(Self.warning(days: 7) == nil)
        #expect(Self.warning(days: 1, used: 95) == nil)
        #expect(Self.warning(days: 60, journalDays: 90) == nil)
        #expect(Self.warning(days: 7, used: 95)?.hasSuffix("raise finished_bytes") == true)
        #expect(Self.warning(days: 7, limit: 0)?.hasSuffix("raise --keep-complete") == true)
        #expect(Self.warning(days: 7, journalDays: 3)?.hasSuffix("journal_days is 3") == true)
    }

    @Test func `a schedule's options are compared with its shortest interval`() {
        let times = [0, Self.day, Self.day + 60_000].map { JobTimestamp(milliseconds: $0) }
        var schedule = Schedule("s", .cron("0,1 0 * * *"), job: NewJob(id: nil, name: "n"), overlap: .skip, jitter: .seconds(60))
        schedule.job.maxRun = .seconds(60)
        #expect(ScheduleSetCommand.conflicts(in: schedule, times: times).isEmpty)
        schedule.catchUp = .all
        schedule.jitter = .seconds(61)
        schedule.job.maxRun = .seconds(61)
        schedule.job.lease = .seconds(62)
        #expect(ScheduleSetCommand.conflicts(in: schedule, times: times).count == 4)
        #expect(ScheduleSetCommand.conflicts(in: schedule, times: []).count == 2)
    }
}
