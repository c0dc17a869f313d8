import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// What a restore of many jobs leaves in the trash.
@Suite struct CarefulRestoreTests {
    private var board = BoardFixture()

    private mutating func fail(_ number: UInt64) {
        board.start(number)
        #expect(board.runAndCheck(.trash(board.owner(number), reason: "expired card")).error == nil)
    }

    private mutating func loseLastClaim(_ number: UInt64) {
        board.start(number)
        _ = board.runAndCheck(.workflow(.atMostOnce(board.owner(number), leaseMilliseconds: 100)))
        board.wait(200)
    }

    private var restored: [UInt64] { (1...9).filter { board[$0]?.state == .unclaimed } }

    @Test(arguments: [BulkAction.retry, .restore], [DataFormat.six, .seven])
    mutating func `cancelled jobs and unknown outcomes stay unless the filter asks`(action: BulkAction, format: DataFormat) throws
    {
        board = BoardFixture(format: format)
        for number in UInt64(1)...2 { fail(number) }
        board.post(newJob(3))
        for number in UInt64(2)...3 { board.cancel(jobID(number)) }
        loseLastClaim(4)
        try board.restart()
        _ = board.bulk(action, [.failure(containing: "expired")])
        #expect(restored == (format == .six ? [1, 2, 4] : [1]))
        guard format == .seven else { return }
        #expect(board.bulk(action)?.skipped == 3 && restored == [1])
        #expect(board.bulk(action, [.failure(containing: "Cancelled")])?.changed == 1 && restored == [1, 3])
        #expect(board.bulk(action, [.failure(containing: "outcome unknown")])?.changed == 1 && restored == [1, 3, 4])
        #expect(board.restore(2, nil).job?.state == .unclaimed)
    }

    @Test(arguments: [true, false]) mutating func `a caller stays if it would run such a job again`(isCancel: Bool) throws {
        board.suspend(1, for: .call(2))
        board.suspend(2, for: .call(3))
        if isCancel { board.cancel(jobID(3)) } else { loseLastClaim(3) }
        fail(2)
        fail(1)
        let want = BulkRequest(board: "default", filter: JobFilter(), action: .retry)
        let first = try board.machine.preview(want, from: nil, at: board.machine.now).notices.refusals.first
        #expect(first?.text.contains("would call job \(jobID(3)) again") == true)
        #expect(board.bulk(.retry)?.skipped == 3 && restored == [])
    }

    @Test mutating func `an unknown outcome also counts in a step's error, and after a release to the trash`() {
        board.start(1)
        _ = board.runAndCheck(.trash(board.owner(1), reason: "step 'charge' failed with Timeout: outcome unknown: it still ran"))
        board.start(2)
        _ = board.runAndCheck(.workflow(.atMostOnce(board.owner(2))))
        _ = board.runAndCheck(.release(board: "default", job: jobID(2), reason: "stuck", toTrash: true))
        #expect(board.bulk(.retry)?.skipped == 2 && restored == [])
    }

    @Test mutating func `a child stays once its caller has completed without it`() {
        board.suspend(1, for: .call(2))
        fail(2)
        board.start(1)
        #expect(board.runAndCheck(.consume(board.owner(1), result: nil, followUps: [])).error == nil)
        #expect(board.bulk(.retry)?.skipped == 1 && restored == [])
        #expect(board.restore(2, nil).job?.state == .unclaimed)
    }

    @Test mutating func `a failed caller comes back although its children were cancelled with it`() throws {
        board.start(1)
        board.add(1, .call(2))
        _ = board.runAndCheck(.trash(board.owner(1), reason: "broken"))
        let want = BulkRequest(board: "default", filter: JobFilter(), action: .retry)
        let notices = try board.machine.preview(want, from: nil, at: board.machine.now).notices
        #expect(notices.refusals.isEmpty && notices.calledAgain == 1)
        #expect(board.bulk(.retry)?.changed == 1 && restored == [1])
        board.suspend(1, for: .call(2))
        #expect(board[2]?.state == .unclaimed)
    }
}
