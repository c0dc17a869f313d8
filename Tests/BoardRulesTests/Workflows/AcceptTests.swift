import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// The signal of `jobboard accept`.
@Suite struct AcceptTests {
    private var board = BoardFixture()

    private mutating func accept() -> Outcome { board.signal(1, JobStep.acceptedPrefix) }

    private mutating func hold() {
        board.start(1, stepSupport: .attempts)
        var want = StepRequest(board.owner(1), steps: [.value("ship")])
        want.recordsErrors = true
        want.hold = "other code"
        #expect(board.runAndCheck(.workflow(.record(want))).error == nil)
    }

    @Test mutating func `accepting adds a mark, and ends the pause of a hold`() throws {
        hold()
        #expect(board.reasons(1).map(\.kind) == [.held] && accept().error == nil)
        try board.restart()
        #expect(board.steps(1) == ["ship done 1", "$retry#accepted:1 done true"])
        #expect(board.reasons(1).isEmpty && board[1]?.signals.isEmpty == true)
    }

    @Test mutating func `a job that is claimed again during its hold takes the mark`() {
        hold()
        board.wait(1000)
        board.start(1, stepSupport: .attempts)
        #expect(accept().error == nil && board[1]?.state == .claimed && board[1]?.steps.count == 2)
    }

    @Test mutating func `it is refused for a job that isn't held`() {
        board.post(newJob(1))
        #expect(accept().error?.message.contains("isn't held") == true)
        board.start(1)
        board.add(1, .value("a"))
        #expect(accept().code == .invalidArgument)
        board.suspend(1, for: .wait("w"))
        #expect(accept().code == .invalidArgument && board[1]?.steps.count == 2)
    }

    @Test mutating func `it is refused for a full job`() {
        board = BoardFixture { $0.steps = 1 }
        hold()
        #expect(accept().code == .tooLarge)
    }

    @Test mutating func `in an older log it is a signal like any other`() {
        board = BoardFixture(format: .six)
        hold()
        #expect(accept().error == nil && board[1]?.signals.count == 1 && board[1]?.steps.count == 1)
    }
}
