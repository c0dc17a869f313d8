import Testing

@testable import BoardRules
@testable import BoardState

/// Where format 2 does not do what the documents say. Its logs are replayed, so only a new format can correct these. Each test
/// expects the right result of the newest format.
@Suite struct FlawTests {
    private func after(_ number: UInt64, _ others: UInt64...) -> NewJob { newJob(number) { $0.after = others.map(jobID) } }

    @Test func `a change to a group's only job does not cost the group its turn`() {
        var board = BoardFixture()
        board.setPolicy("busy", GroupPolicy(weight: 2))
        board.post(101...140, group: "busy")
        var taken: [UInt64] = []
        for number in 1...20 as ClosedRange<UInt64> {
            board.post(newJob(number) { ($0.group, $0.key, $0.onConflict) = ("quiet", "k", .replace) })
            taken += board.take(1)
        }
        withKnownIssue("each replace starts the group's wait again") { #expect(taken.contains(1)) }
    }

    @Test func `a job that failed earlier keeps its place when it is abandoned with a delay`() {
        var (board, settings) = (BoardFixture(), BoardSettings())
        settings.retryOrder = .last
        #expect(board.run(.configure(board: "default", settings, resets: false)) == .done)
        board.post(newJob(1))
        #expect(board.take() == [1] && board.abandon(jobID(1), delay: 0, failure: "no").error == nil)
        #expect(board.take() == [1] && board.abandon(jobID(1), delay: 100).error == nil)
        board.post(newJob(2))
        board.wait(100)
        let taken = board.take()
        withKnownIssue("any later delay counts as a backoff") { #expect(taken == [1, 2]) }
    }

    @Test func `a restore with dependants leaves a job that was trashed by hand`() {
        var board = BoardFixture()
        board.post(newJob(1), after(2, 1))
        board.trash(1)
        #expect(board.run(.restore(board: "default", job: jobID(2))).error == nil)
        board.trash(2)
        #expect(board.flow(.revive(jobID(1))).error == nil)
        withKnownIssue("its last failure is still the old one") { #expect(board.job(2)?.state == .trashed) }
    }

    @Test func `a restore with dependants leaves a job that another dependency has failed`() {
        var board = BoardFixture()
        board.post(newJob(1), newJob(2), after(3, 1, 2))
        board.trash(2)
        #expect(board.run(.purge(board: "default", job: jobID(2))).error == nil)
        board.trash(1)
        #expect(board.flow(.revive(jobID(1))).error == nil)
        withKnownIssue("it comes back, and will run without job 2") { #expect(board.job(3)?.state == .trashed) }
    }

    @Test func `a restore with dependants is finished even if the job is consumed first`() {
        var limits = BoardLimits()
        limits.dependantsPerBlock = 2
        var board = BoardFixture(limits: limits)
        board.post(newJob(1), after(2, 1), after(3, 1), after(4, 1), after(5, 1))
        board.trash(1)
        for _ in 0..<3 { board.wait(1) }
        #expect(board.flow(.revive(jobID(1))).error == nil)
        board.finish(1)
        for _ in 0..<6 { board.wait(1) }
        let taken = board.take()
        withKnownIssue("the consume ends the restore") { #expect(taken == [2, 3, 4, 5]) }
    }

    @Test func `a restored job waits for its group while the group's trash is purged`() {
        var board = BoardFixture()
        board.post(1...2, group: "a")
        board.post(newJob(3) { $0.afterGroup = "a" })
        board.trash(1)
        board.trash(2)
        #expect(board.run(.restore(board: "default", job: jobID(3))).error == nil)
        for number in 1...2 as ClosedRange<UInt64> {
            #expect(board.run(.purge(board: "default", job: jobID(number))).error == nil)
        }
        let taken = board.take()
        withKnownIssue("the first purge trashes it again") { #expect(taken == [3]) }
    }
}
