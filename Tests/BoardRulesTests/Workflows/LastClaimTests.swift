import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// The cluster's rule for at most once.
@Suite struct LastClaimTests {
    private var board = BoardFixture()

    private mutating func mark() throws {
        board.start(1)
        for _ in 0..<2 {
            #expect(board.runAndCheck(.workflow(.atMostOnce(board.owner(1), leaseMilliseconds: 1000))).error == nil)
        }
        try board.restart()
    }

    @Test mutating func `a last claim never gives its job back, and a restore does`() throws {
        board.post(newJob(1))
        let claim = board.owner(1)
        let ends: [(Command, String)] = [
            (.abandon(claim, delayMilliseconds: nil, failure: "declined"), "declined"),
            (.abandon(claim, delayMilliseconds: 5, failure: nil), "outcome unknown: abandoned"),
            (.abandonUnstarted(claim, delayMilliseconds: nil), "outcome unknown: abandoned"),
            (.release(board: "default", job: jobID(1), reason: "stuck", toTrash: false), "outcome unknown: released: stuck"),
        ]
        for (command, reason) in ends {
            try mark()
            #expect(board.runAndCheck(command).error == nil)
            #expect(board[1]?.state == .trashed && board[1]?.lastFailure == reason)
            #expect(board.runAndCheck(.restore(board: "default", job: jobID(1))).error == nil)
        }
        board.start(1)
        #expect(board.runAndCheck(.abandon(claim, delayMilliseconds: nil, failure: nil)).job?.state == .unclaimed)
    }

    @Test mutating func `an expired last claim leaves the outcome unknown`() throws {
        try mark()
        board.wait(2000)
        #expect(board[1]?.state == .trashed && board[1]?.lastFailure == "outcome unknown: lease expired")
    }

    @Test mutating func `a last claim can record and consume, but not suspend or continue`() throws {
        try mark()
        let sleep = NewStep("nap", .sleep(.after(milliseconds: 5)))
        #expect(board.record(1, [sleep], wait: StepWait(["nap"])).code == .invalidArgument)
        #expect(board.runAndCheck(.workflow(.continueWith(board.owner(1), details: [49], unread: []))).code == .invalidArgument)
        board.add(1, NewStep("a", .value([49])))
        #expect(board.runAndCheck(.consume(board.owner(1), result: nil, followUps: [])).job?.state == .complete)
        try board.restart()
    }
}
