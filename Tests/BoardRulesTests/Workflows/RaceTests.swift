import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// `first`, `continue_with`, and the order in which steps are settled.
@Suite struct RaceTests {
    private var board = BoardFixture()

    private mutating func race(_ steps: NewStep...) { race(steps) }

    private mutating func race(_ steps: [NewStep]) {
        if board[1]?.state != .claimed { board.start(1, stepSupport: .races) }
        var want = StepRequest(board.owner(1), steps: steps, wait: StepWait(steps.map(\.name), needsAll: false))
        want.isRace = true
        #expect(board.runAndCheck(.workflow(.record(want))).error == nil)
    }

    private mutating func continueWith(unread: [String] = []) -> Outcome {
        board.runAndCheck(.workflow(.continueWith(board.owner(1), details: Array("2".utf8), unread: unread)))
    }

    @Test mutating func `steps are numbered as they are settled, sleeps that end together by their deadlines`() throws {
        board.suspend(1, for: .sleep("long", 200), .sleep("short", 100), .wait("w"), .value("v"))
        board.signal(1, "go")
        board.wait(1000)
        #expect(board[1]?.steps.map(\.order) == [4, 3, 2, 1])
        let query = FlowQuery.steps(jobID(1), from: FlowQuery.settledPrefix + "2", limit: 10)
        guard case .page(let page) = try board.machine.related(query, of: #require(board[1]), stored: [], at: board.machine.now)
        else { throw JobboardError(.notFound, "no page") }
        #expect(page.jobs.first?.steps.map(\.name) == ["short", "long"] && page.cursor == nil)
    }

    @Test mutating func `the losers of a race take no signal, and their children are cancelled`() throws {
        race(.wait("ship", for: "ship"), .wait("refund", for: "refund"), .call(2), .call(3, isDetached: true), .sleep("late", 50))
        board.signal(1, "refund", "7")
        board.signal(1, "ship")
        board.wait(100)
        try board.restart()
        #expect(board.steps(1) == ["ship withdrawn", "refund done 7", "c2 withdrawn", "c3 withdrawn", "late withdrawn"])
        #expect(board[1]?.signals.map(\.name) == ["ship"] && board[1]?.suspension == nil)
        #expect(board[2]?.state == .trashed && board[3]?.state == .unclaimed)
    }

    @Test mutating func `the oldest signal in the inbox wins at once, and no child is posted`() {
        board.start(1, stepSupport: .races)
        board.signal(1, "b")
        board.signal(1, "a")
        race(.sleep("now", 0), .call(2), .wait("a", for: "a"), .wait("b", for: "b"))
        #expect(board.steps(1) == ["now withdrawn", "c2 withdrawn", "a withdrawn", "b done"])
        #expect(board[2] == nil && board[1]?.signals.map(\.name) == ["a"])
    }

    @Test mutating func `a restore runs a race again whose child was cancelled with the job`() {
        race(.call(2), .wait("w"))
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        board.restore(1, nil)
        #expect(board[1]?.steps.map(\.state) == [.reopened, .reopened])
        race(.call(2), .wait("w"))
        board.complete(2, "5")
        #expect(board.steps(1) == ["c2 done 5", "w withdrawn"])
    }

    @Test(arguments: [([3, 2], [3, 2]), ([4, 2], [4, 2]), ([4, 3], [2, 3]), ([4, 3, 2], [4, 3, 2]), ([2, 3], [2, 3])])
    mutating func `the children of a restored race may change places`(members: [UInt64], called: [UInt64]) {
        func calls(_ numbers: [UInt64]) -> [NewStep] {
            numbers.enumerated().map { index, number in
                var step = NewStep("pay[\(index)]", .child(newJob(number)))
                step.digest = number
                return step
            }
        }
        race(calls([2, 3]))
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        board.restore(1, nil)
        race(calls(members))
        #expect(board[1]?.steps.map(\.child?.id) == called.map(jobID))
        #expect(called.allSatisfy { board[$0]?.state == .unclaimed })
    }

    @Test mutating func `a job that continues keeps its key, its callers and its signals`() {
        board.post(newJob(1) { $0.key = "k" })
        board.suspend(9, for: .call(8) { $0.key = "k" })
        board.start(1, stepSupport: .races)
        board.add(1, .wait("read"), .wait("unread"), .call(2))
        for value in ["1", "2", "3"] { board.signal(1, "go", value) }
        #expect(continueWith(unread: ["unread"]).error == nil)
        #expect(board[1]?.signals.map(\.value) == [Array("2".utf8), Array("3".utf8)] && board.steps(1).isEmpty)
        #expect(board[1]?.details == Array("2".utf8) && board[1]?.claims == 0 && board[2]?.state == .trashed)
        board.start(1, stepSupport: .races)
        board.complete(1, "4")
        #expect(board.steps(9) == ["c8 done 4"] && board[1]?.lostSignals == 2)
        #expect(board.events.contains { $0.kind == .signalsLost && $0.failure?.contains("continue_with") == true })
    }

    @Test(arguments: ["first", "version", "continue"]) mutating func `a worker of format 4 gets no job that it would misread`(
        call: String
    ) {
        board.start(1, stepSupport: .races)
        switch call {
        case "first": race(.sleep("s", 0))
        case "version": board.suspend(1, for: .value("$version:v", "true"))
        default: _ = continueWith()
        }
        board.suspend(2, for: .value("$version:v", "false"))
        #expect(board.resume() == [2])
        #expect(Explainer(board.machine).explain(jobID(1), on: "default")?.reasons.map(\.kind) == [.needsNewerWorker])
        var want = ClaimNext(board: "default", who: "w1")
        want.stepSupport = .races
        #expect(board.runAndCheck(.claimNext(want)).jobs.map(\.id.low) == [1])
    }
}
