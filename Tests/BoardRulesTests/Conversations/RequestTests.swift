import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct RequestTests {
    var board = BoardFixture()

    /// Job 1 is running, and has taken the request `r`.
    init() {
        board.start(1, stepSupport: .attempts)
        board.ask(1, "r")
        board.add(1, .wait("w"))
    }

    private mutating func answer(_ json: String, as name: String = "$answer:w", by number: UInt64 = 1) {
        var step = NewStep.value(name, json)
        step.answer = StepAnswer(to: "r")
        board.add(number, step)
    }

    @Test mutating func `a request is answered once, by its own job, and the answer survives continuing`() throws {
        board.start(2)
        answer("9", by: 2)
        #expect(board.status("r")?.state == .pending)
        answer("1")
        answer("2", as: "again")
        _ = board.runAndCheck(.workflow(.continueWith(board.owner(1), details: [], unread: [])))
        try board.restart()
        #expect(board.status("r") == RequestStatus(.answered, job: jobID(1), value: Array("1".utf8)))
    }

    @Test mutating func `a repeated request has no effect, also after the end, and another one can't have its id`() {
        board.complete(1)
        #expect(board.ask(1, "r", " 0").error == nil && board.events.isEmpty)
        #expect(board.ask(1, "r", "1").code == .duplicate)
    }

    @Test mutating func `the asker is told when the job ends, whether that has taken the request or not`() {
        board.ask(1, "s")
        board.complete(1)
        #expect(board.status("r")?.state == .unanswered && board.status("s")?.state == .unanswered)
        #expect(board.machine.newAnswers.map(\.id) == ["r", "s"])
    }

    @Test(arguments: [StepReset.keepSteps, .fromStep("w"), .afresh])
    mutating func `a trashed job may still answer, unless its restore drops the request`(reset: StepReset) {
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        #expect(board.status("r")?.state == .trashed && board.machine.newAnswers.map(\.id) == ["r"])
        board.restore(1, reset)
        #expect(board.status("r")?.state == (reset == .keepSteps ? .pending : .unanswered))
    }

    @Test mutating func `a purge deletes the answer`() {
        answer("1")
        board.complete(1)
        _ = board.runAndCheck(.purge(board: "default", job: jobID(1)))
        #expect(board.status("r") == nil && board.machine.conversationBytes == 0)
    }

    @Test mutating func `a request with a post follows its signal to the successor`() throws {
        board.say("1", as: 2, request: "s")
        board.complete(2)
        let status = try #require(board.status("s"))
        #expect(status.state == .trashed && board.machine.job(status.job)?.signals.map(\.request) == ["s"])
    }
}
