import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct StepFailureTests {
    var board = BoardFixture()

    @Test(arguments: [
        (#"{"type":"E","message":"a\"b","stack":"at f"}"#, "E: a\"b\nat f"), (#"{"message":"m"}"#, "m"), (#" "text" "#, "text"),
        (#"{"message": 1}"#, #"{"message":1}"#),
    ])
    mutating func `a failed attempt is an event and the last failure, and the claim goes on`(error: String, text: String) {
        board.post(newJob(1) { $0.maxFailures = 1 })
        board.start(1, stepSupport: .attempts)
        board.fail(1, "pay", error: error)
        #expect(board.kinds == [.failed, .extended] && board.events.first?.failure == "step 'pay': " + text)
        #expect(board[1]?.lastFailure == "step 'pay': " + text && board[1]?.state == .claimed)
        #expect(board[1]?.stepFailures == 1 && board[1]?.failures == 0)
    }

    @Test mutating func `a long error is cut between characters`() throws {
        board.start(1, stepSupport: .attempts)
        board.fail(1, "pay", error: "\"" + String(repeating: "€", count: board.machine.limits.failureBytes / 2) + "\"")
        let text = try #require(board[1]?.lastFailure)
        #expect(text.utf8.count <= board.machine.limits.failureBytes && text.last == "€")
        try board.restart()
    }

    @Test mutating func `a bulk retry finds the job by its step's failure, and ends that backoff but no sleep`() {
        board.suspend(2, for: .sleep("nap", 60_000))
        board.start(1, stepSupport: .attempts)
        board.fail(1, "pay", suspends: true)
        _ = board.bulk(.retry, [.failures(atLeast: 1), .failure(containing: "pay")])
        #expect(board[1]?.suspension == nil)
        _ = board.bulk(.retry)
        #expect(board[2]?.suspension != nil)
    }

    @Test mutating func `before format 7 a failed attempt is no failure`() {
        board = BoardFixture(format: .six)
        board.start(1, stepSupport: .attempts)
        board.fail(1, "pay")
        #expect(board.kinds == [.extended] && board[1]?.lastFailure == nil)
    }
}
