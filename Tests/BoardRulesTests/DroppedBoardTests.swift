import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct DroppedBoardTests {
    private static var limits: BoardLimits {
        var limits = BoardLimits()
        (limits.boards, limits.completedJobs) = (3, 1)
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
