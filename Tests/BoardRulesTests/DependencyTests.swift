import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct DependencyTests {
    private func after(_ number: UInt64, _ others: UInt64..., rule: FailedDependency = .trash) -> NewJob {
        newJob(number) {
            $0.after = others.map(jobID)
            $0.afterFailed = rule
        }
    }

    @Test func `a job is ready in the entry that consumes its last dependency`() {
        var board = BoardFixture()
        board.post(newJob(1), newJob(2), after(3, 1, 2, 1))
        #expect(board.take() == [1, 2] && board.claim(jobID(3)).error?.reason == .after)
        board.finish(1)
        #expect(board.take().isEmpty && board.reasons(3).map(\.waitsFor) == [[jobID(2)]])
        board.finish(2)
        board.post(after(4, 1))
        #expect(board.take() == [3, 4])
        for jobs in [[after(5, 5)], [after(5, 6), newJob(6)]] {
            #expect(board.run(.post(board: "default", jobs: jobs)).code == .notFound)
        }
    }

    @Test(arguments: [DataFormat.two, .three])
    func `many dependants become ready over several blocks, whether the dependency is forgotten or pinned`(format: DataFormat) {
        var limits = BoardLimits()
        limits.dependantsPerBlock = 4
        limits.completedJobs = 0
        var board = BoardFixture(format: format, limits: limits)
        board.post(newJob(1))
        for number in 2...11 as ClosedRange<UInt64> { board.post(after(number, 1)) }
        board.finish(1)
        for count in [4, 4, 2] {
            #expect((board.job(1) == nil) == (format == .two) && board.take().count == count)
            #expect((board.machine.nextDeadline == board.machine.now) == (count == 4))
            board.wait(1)
        }
    }

    @Test func `each rule for a failed dependency, also for later posts and after a purge`() {
        var board = BoardFixture()
        board.post(newJob(1), after(2, 1), after(3, 2), after(4, 1, rule: .run), after(5, 1, rule: .wait))
        board.trash(1)
        board.post(after(6, 1), after(7, 1, rule: .run))
        #expect([2, 3, 6].allSatisfy { board.job($0)?.lastFailure == "dependency failed" } && board.take() == [4, 7])
        #expect(board.job(5)?.state == .unclaimed && board.run(.purge(board: "default", job: jobID(1))).error == nil)
        #expect(board.job(5)?.state == .trashed)
        InvariantChecker(board.machine).checkOrStop()
    }

    @Test func `a restore revives dependants only on request, and they wait again`() {
        var board = BoardFixture()
        board.post(newJob(1), after(2, 1), after(3, 2), after(4, 1))
        board.trash(4)
        board.trash(1)
        #expect(board.run(.restore(board: "default", job: jobID(1))).error == nil && board.job(2)?.state == .trashed)
        board.trash(1)
        board.revive(jobID(1))
        #expect([2, 3, 4].map { board.job($0)?.state } == [.unclaimed, .unclaimed, .trashed] && board.take() == [1])
        board.finish(1)
        #expect(board.run(.restore(board: "default", job: jobID(4))).error == nil && board.take() == [2, 4])
    }

    @Test func `a job waits for a group and its follow-ups`() {
        var board = BoardFixture()
        board.post(1...1, group: "a")
        board.post(
            newJob(2) { $0.afterGroup = "a" },
            newJob(3) {
                $0.afterGroup = "a"
                $0.afterFailed = .run
            })
        #expect(board.take() == [1] && board.consume(jobID(1), followUps: [newJob(4) { $0.group = "a" }]).error == nil)
        #expect(board.take() == [4])
        board.trash(4)
        #expect(board.job(2)?.state == .trashed && board.take() == [3])
        let own = newJob(5) {
            $0.group = "a"
            $0.afterGroup = "a"
        }
        #expect(board.run(.post(board: "default", jobs: [own])).code == .invalidArgument)
    }
}
