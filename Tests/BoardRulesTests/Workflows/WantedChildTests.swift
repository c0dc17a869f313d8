import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// Children that a cancel must not reach.
@Suite struct WantedChildTests {
    @Test(arguments: [DataFormat.six, .seven], [true, false])
    func `a job that has joined a child cancels it only if its poster was cancelled`(format: DataFormat, completes: Bool) {
        var board = BoardFixture(format: format)
        board.post(newJob(1), board: "b")
        board.start(1)
        board.add(1, .call(2) { $0.key = "shared" })
        board.post(newJob(3), board: "a")
        board.suspend(3, for: .call(4) { $0.key = "shared" }, on: "b")
        if completes { board.complete(1) } else { _ = board.runAndCheck(.cancel(board: "b", job: jobID(1))) }
        #expect(board[2]?.state == .unclaimed)
        _ = board.runAndCheck(.cancel(board: "a", job: jobID(3)))
        #expect(board[2]?.state == (completes && format == .seven ? .unclaimed : .trashed))
    }

    @Test(arguments: [DataFormat.six, .seven]) func `a child goes on while a dependant waits for it`(format: DataFormat) {
        var board = BoardFixture(format: format)
        board.suspend(1, for: .call(2))
        board.post(newJob(3, after: [2]))
        board.cancel(jobID(1))
        #expect([board[2]?.state, board[3]?.state] == (format == .six ? [.trashed, .trashed] : [.unclaimed, .unclaimed]))
        board.cancel(jobID(3))
        #expect(board[2]?.state == .trashed)
    }

    @Test func `the loser of a race goes on for its dependant, and doesn't hold up its caller`() {
        var board = BoardFixture()
        board.start(1, stepSupport: .attempts)
        var race = StepRequest(board.owner(1), steps: [.call(2) { $0.onTrash = newJob(0, "undo") }, .wait("w")])
        race.isRace = true
        _ = board.runAndCheck(.workflow(.record(race)))
        board.post(newJob(3, after: [2]))
        board.signal(1, "go")
        var next = StepRequest(board.owner(1), steps: [.call(4)])
        next.recordsErrors = true
        #expect(board.runAndCheck(.workflow(.record(next))).error == nil && board[2]?.state == .unclaimed)
    }

    @Test func `children that wait only for each other are all cancelled`() {
        var board = BoardFixture()
        board.suspend(1, for: .call(2), .call(3) { $0.after = [jobID(2)] }, .call(4) { $0.after = [jobID(3)] })
        board.cancel(jobID(1))
        #expect((2...4).allSatisfy { board[$0]?.lastFailure == "cancelled" })
    }
}
