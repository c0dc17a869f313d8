import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct DroppedBoardTests {
    private static var limits: BoardLimits {
        var limits = BoardLimits()
        limits.boards = 3
        limits.completedJobs = 1
        return limits
    }

    private static func live(_ number: UInt64, on board: String, _ fixture: inout BoardFixture) {
        fixture.post(newJob(number), board: board)
        _ = fixture.claim(jobID(number))
        _ = fixture.consume(jobID(number))
    }

    @Test func `a board ends with its last remembered job, and what was consumed there stays in the total`() {
        var fixture = BoardFixture(limits: Self.limits)
        Self.live(1, on: "a", &fixture)
        #expect(fixture.machine.boardNames == ["a"] && fixture.machine.count(board: "a", state: .complete) == 1)
        Self.live(2, on: "b", &fixture)
        #expect(fixture.machine.boardNames == ["b"] && fixture.machine.count(board: "a", state: .complete) == 0)
        #expect(fixture.machine.totals(state: .complete) == 2)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a board with a job on it or in the trash stays`() {
        var fixture = BoardFixture(limits: Self.limits)
        fixture.post(newJob(1), newJob(2) { $0.maxFailures = 1 }, board: "a")
        fixture.post(newJob(3), board: "b")
        for number in [2, 3] as [UInt64] { _ = fixture.claim(jobID(number)) }
        _ = fixture.abandon(jobID(2), failure: "f")
        _ = fixture.consume(jobID(3))
        _ = fixture.claim(jobID(1))
        _ = fixture.consume(jobID(1))
        #expect(fixture.machine.boardNames == ["a"], "a has a trashed job and b nothing any more")
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `many boards may come one after another, and orders start again in a slot that is used again`() {
        var fixture = BoardFixture(limits: Self.limits)
        for number in 1...200 as ClosedRange<UInt64> { Self.live(number, on: "board\(number)", &fixture) }
        #expect(fixture.machine.boardCount == 1 && fixture.machine.boards.count <= 3)
        fixture.post(newJob(1001), newJob(1002) { $0.key = "k" }, board: "again")
        #expect(fixture.next(2, board: "again").map(\.id) == [jobID(1001), jobID(1002)])
        #expect(fixture.machine.totals(state: .complete) == 200)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    /// Posts and finishes parts, and has their board removed.
    private static func lose(_ numbers: ClosedRange<UInt64>, group: (UInt64) -> String, _ fixture: inout BoardFixture) throws {
        for number in numbers {
            fixture.post(newJob(number) { $0.group = group(number) })
            fixture.finish(number)
        }
        live(100 + numbers.lowerBound, on: "busy", &fixture)
        #expect(fixture.machine.boardNames == ["busy"])
        try fixture.restart()
    }

    /// How many parents a fan-in is to read; nil if that fails.
    private static func parts(of number: UInt64, after group: String, _ fixture: inout BoardFixture) -> UInt64? {
        let batch = fixture.post(newJob(number) { $0.afterGroup = group }).first?.extras?.values.parents?.batch
        InvariantChecker(fixture.machine).checkOrStop()
        return batch.flatMap { $0.isUncertain ? nil : ($0.through ?? 0) - $0.after }
    }

    @Test(arguments: [DataFormat.six, .seven]) func `a fan-in has its parts although their board was removed`(format: DataFormat)
        throws
    {
        var fixture = BoardFixture(format: format, limits: Self.limits)
        try Self.lose(1...2, group: { _ in "sum" }, &fixture)
        try Self.lose(3...3, group: { _ in "sum" }, &fixture)
        #expect(Self.parts(of: 10, after: "sum", &fixture) == (format == .six ? 0 : 3))
        #expect(Self.parts(of: 11, after: "new", &fixture) == 0)
    }

    @Test func `a fan-in fails if the removed boards had too many batches, but not on other boards`() throws {
        var limits = Self.limits
        limits.idleBatches = 3
        var fixture = BoardFixture(limits: limits)
        try Self.lose(1...2, group: { "g\($0)" }, &fixture)
        try Self.lose(3...4, group: { "g\($0)" }, &fixture)
        #expect(Self.parts(of: 10, after: "g4", &fixture) == 1 && Self.parts(of: 11, after: "g1", &fixture) == nil)
        let elsewhere = fixture.post(newJob(12) { $0.afterGroup = "g1" }, board: "other")
        #expect(elsewhere.first?.extras?.values.parents?.batch?.isUncertain == false)
    }

    @Test func `a board is kept by the follow-up of its last job, though that job is forgotten at once`() {
        var limits = Self.limits
        limits.completedBytes = 0
        // From format 3 on, the follow-up pins it.
        var fixture = BoardFixture(format: .two, limits: limits)
        fixture.post(newJob(1), board: "a")
        _ = fixture.claim(jobID(1))
        _ = fixture.consume(jobID(1), followUps: [newJob(2)])
        #expect(fixture.machine.boardNames == ["a"] && fixture.machine.job(jobID(1)) == nil)
        #expect(fixture.claim(jobID(2)).job?.board == "a")
        InvariantChecker(fixture.machine).checkOrStop()
    }
}
