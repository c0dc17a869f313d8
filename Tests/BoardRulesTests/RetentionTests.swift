import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct RetentionTests {
    private static func set(resets: Bool = false, _ change: (inout BoardSettings) -> Void) -> Command {
        var settings = BoardSettings()
        change(&settings)
        return .configure(board: "default", settings, resets: resets)
    }

    private func consume(_ jobs: ClosedRange<UInt64>, _ fixture: inout BoardFixture, board: String = "default") {
        for job in jobs {
            fixture.post(newJob(job), board: board)
            _ = fixture.claim(jobID(job))
            _ = fixture.consume(jobID(job), result: "\(job)")
        }
    }

    private func remembered(_ fixture: BoardFixture, board: String = "default") throws -> [JobID] {
        try fixture.machine.jobs(JobsQuery(board: board, states: [.complete])).jobs.map(\.id)
    }

    @Test func `a board remembers as many complete jobs as it was told, whatever others do`() throws {
        var limits = BoardLimits()
        limits.completedJobs = 4
        limits.forgottenAtOnce = 2
        var fixture = BoardFixture(limits: limits)
        consume(1...3, &fixture)
        #expect(fixture.run(Self.set { $0.keepComplete = 6 }) == .done && fixture.kinds == [.changed])
        #expect(fixture.events[0].job == nil && fixture.events[0].board == "default")
        consume(11...20, &fixture, board: "other")
        consume(4...8, &fixture)
        #expect(try remembered(fixture) == (3...8).map(jobID) && remembered(fixture, board: "other").count == 4)
        InvariantChecker(fixture.machine).checkOrStop()
        _ = fixture.run(Self.set { $0.keepComplete = 1 })
        #expect(try remembered(fixture).count == 4, "only some are forgotten at once")
        for _ in 0..<2 { fixture.wait(1) }
        #expect(try remembered(fixture) == [jobID(8)] && fixture.events.isEmpty)
        #expect(fixture.machine.count(board: "default", state: .complete) == 8)
        _ = fixture.run(.purge(board: "default", job: jobID(8)))
        #expect(fixture.machine.boardNames == ["default", "other"])
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `complete jobs are forgotten when their time has come`() throws {
        var fixture = BoardFixture()
        _ = fixture.run(Self.set { $0.keepCompleteFor = .seconds(10) })
        #expect(fixture.machine.boardNames == ["default"], "a board with settings stays without jobs")
        consume(1...2, &fixture)
        fixture.wait(5000)
        consume(3...3, &fixture)
        fixture.wait(5000)
        #expect(try remembered(fixture) == [jobID(3)])
        InvariantChecker(fixture.machine).checkOrStop()
        fixture.wait(5000)
        #expect(try remembered(fixture).isEmpty)
        #expect(fixture.run(Self.set(resets: true) { _ in }) == .done && fixture.machine.boardNames.isEmpty)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `results count for the size that is remembered`() throws {
        var fixture = BoardFixture()
        _ = fixture.run(Self.set { $0.keepCompleteBytes = 1000 })
        fixture.post(newJob(1), newJob(2))
        for job in [1, 2] as [UInt64] {
            _ = fixture.claim(jobID(job))
            _ = fixture.consume(jobID(job), result: "\"" + String(repeating: "x", count: 500) + "\"")
        }
        #expect(try remembered(fixture) == [jobID(2)])
    }

    @Test func `jobs are purged after their time in the trash, old ones too, a limited number at once`() throws {
        var limits = BoardLimits()
        limits.forgottenAtOnce = 2
        var fixture = BoardFixture(limits: limits)
        fixture.post(newJob(1), newJob(2), newJob(3) { $0.priority = .low }, newJob(4), newJob(5))
        for job in 1...3 as ClosedRange<UInt64> {
            _ = fixture.run(.trash(ClaimCredential(job: jobID(job), who: "w"), reason: nil))
        }
        fixture.wait(10_000)
        _ = fixture.run(.trash(ClaimCredential(job: jobID(4), who: "w"), reason: nil))
        _ = fixture.run(Self.set { $0.keepTrashedFor = .seconds(10) })
        fixture.wait(1)
        #expect(fixture.kinds == [.purged, .purged] && fixture.machine.count(board: "default", state: .trashed) == 2)
        fixture.wait(1)
        #expect(fixture.events.map(\.job) == [jobID(3)])
        fixture.wait(1)
        #expect(fixture.events.isEmpty)
        InvariantChecker(fixture.machine).checkOrStop()
        fixture.wait(9997)
        #expect(fixture.events.map(\.job) == [jobID(4)] && fixture.machine.count(board: "default", state: .trashed) == 0)
        _ = fixture.run(.trash(ClaimCredential(job: jobID(5), who: "w"), reason: nil))
        _ = fixture.run(Self.set(resets: true) { _ in })
        fixture.wait(100_000)
        #expect(fixture.events.isEmpty, "it stays for good again")
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test(arguments: DataFormat.all) func `a board has its own bounds for the pause after a failure`(format: DataFormat) {
        var fixture = BoardFixture(format: format)
        fixture.post(newJob(1))
        _ = fixture.run(
            Self.set {
                $0.firstBackoff = .milliseconds(10)
                $0.longestBackoff = .milliseconds(25)
            })
        for pause in [10, 20, 25, 25] as [Int64] {
            _ = fixture.claim(jobID(1))
            #expect(fixture.abandon(jobID(1), failure: "x").error == nil)
            fixture.wait(fixture.expectBackoff(of: jobID(1), pause))
        }
    }

    @Test func `the first pause after a failure can't be longer than the longest, whenever each was set`() {
        var fixture = BoardFixture()
        #expect(fixture.run(Self.set { $0.longestBackoff = .seconds(5) }) == .done)
        let refused = fixture.run(Self.set { $0.firstBackoff = .seconds(6) })
        #expect(refused.code == .invalidArgument && fixture.events.isEmpty)
        #expect(fixture.machine.status(of: "default")?.settings.firstBackoff == nil)
        #expect(fixture.run(Self.set(resets: true) { $0.firstBackoff = .seconds(6) }) == .done)
        #expect(
            fixture.run(
                Self.set {
                    $0.firstBackoff = .seconds(7)
                    $0.longestBackoff = .seconds(7)
                }) == .done)
    }

    @Test func `boards can't ask for more memory than there is`() {
        var limits = BoardLimits()
        limits.ownCompletedJobs = 100
        limits.ownCompletedBytes = 1 << 20
        limits.ownBytes = 1000
        var fixture = BoardFixture(limits: limits)
        #expect(fixture.run(Self.set { $0.keepComplete = 101 }).code == .invalidArgument)
        #expect(fixture.run(Self.set { $0.keepComplete = 60 }) == .done)
        var settings = BoardSettings()
        settings.keepComplete = 41
        #expect(fixture.run(.configure(board: "other", settings, resets: false)).code == .overloaded)
        #expect(fixture.machine.boardNames == ["default"])
        #expect(fixture.run(Self.set { $0.keepComplete = 59 }) == .done)
        #expect(fixture.run(.configure(board: "other", settings, resets: false)) == .done)
        #expect(fixture.run(Self.set { $0.keepComplete = 59 }) == .done && fixture.events.isEmpty, "nothing changes")
        #expect(fixture.run(Self.set { _ in }).code == .invalidArgument)
        InvariantChecker(fixture.machine).checkOrStop()
    }
}
