import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct KeyTests {
    private func job(_ number: UInt64, _ conflict: KeyConflict = .same, _ change: (inout NewJob) -> Void = { _ in }) -> NewJob {
        newJob(number) {
            $0.key = "k"
            $0.onConflict = conflict
            change(&$0)
        }
    }

    @Test func `a key can be free as soon as the job is claimed`() {
        var fixture = BoardFixture()
        fixture.post(job(1) { $0.keyUntil = .claimed })
        #expect(fixture.post(job(2)).first?.id == jobID(1))
        _ = fixture.claim(jobID(1))
        #expect(fixture.post(job(2)).first?.id == jobID(2))
        _ = fixture.abandon(jobID(1))
        #expect(fixture.post(job(3)).first?.id == jobID(2), "the key is that of the second job")
        InvariantChecker(fixture.machine).checkOrStop()
        _ = fixture.claim(jobID(1))
        _ = fixture.consume(jobID(1))
        #expect(fixture.post(job(3)).first?.id == jobID(2))
        _ = fixture.run(.trash(ClaimCredential(job: jobID(2), who: "w"), reason: nil))
        #expect(fixture.post(job(3)).first?.id == jobID(3))
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a key can be held for a time, even if its job is gone`() {
        var limits = BoardLimits()
        limits.completedJobs = 0
        var fixture = BoardFixture(limits: limits)
        fixture.post(job(1) { $0.keyLasts = .seconds(10) })
        _ = fixture.claim(jobID(1))
        #expect(fixture.run(.post(board: "default", jobs: [job(2)])).job?.state == .claimed)
        _ = fixture.consume(jobID(1), followUps: [job(2)])
        InvariantChecker(fixture.machine).checkOrStop()
        let answer = fixture.run(.post(board: "default", jobs: [job(2)]))
        #expect(answer.duplicates == [true] && answer.job?.id == jobID(1) && answer.job?.isGone == true)
        #expect(fixture.run(.post(board: "default", jobs: [job(2, .replace)])).code == .duplicate)
        fixture.wait(10_000)
        #expect(fixture.events.isEmpty && fixture.machine.boardNames.isEmpty, "the key had kept the board")
        #expect(fixture.post(job(2)).first?.id == jobID(2))
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test(arguments: DataFormat.all) func `a post can be refused if its key is not free`(format: DataFormat) {
        var fixture = BoardFixture(format: format)
        fixture.post(job(1, .refuse))
        let refused = fixture.run(.post(board: "default", jobs: [newJob(9), job(2, .refuse)])).error
        #expect(refused?.code == .duplicate && refused?.message == "job 2 of 2: the key is that of job \(jobID(1))")
        #expect(fixture.run(.post(board: "default", jobs: [job(1, .refuse)])).duplicates == [true], "it is the same job")
        let conflict: KeyConflict = format == .one ? .replace : .refuse
        let twice = [
            newJob(3) { $0.key = "new" },
            newJob(4) {
                $0.key = "new"
                $0.onConflict = conflict
            },
        ]
        #expect(fixture.run(.post(board: "default", jobs: twice)).code == .duplicate)
    }

    @Test func `a replaced job has new details and priority, and its old place`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1, "a"), job(2), newJob(3), newJob(4) { $0.priority = .high })
        let details = Array("[1,2,3]".utf8)
        let replacement = job(5, .replace) {
            $0.details = details
            $0.delayMilliseconds = 100
        }
        let answer = fixture.run(.post(board: "default", jobs: [replacement]))
        #expect(answer.duplicates == [true] && answer.job?.id == jobID(2) && answer.job?.details == details)
        #expect(fixture.kinds == [.replaced] && fixture.claim(jobID(2)).error?.reason == .delayed)
        InvariantChecker(fixture.machine).checkOrStop()
        _ = fixture.run(.post(board: "default", jobs: [job(6, .replace)]))
        #expect(fixture.machine.job(jobID(2))?.details == [])
        #expect(fixture.next(4).map(\.id) == [4, 1, 2, 3].map(jobID))
        #expect(fixture.run(.post(board: "default", jobs: [job(7, .replace)])).code == .duplicate, "it is claimed")
        _ = fixture.abandon(jobID(2))
        _ = fixture.run(.post(board: "default", jobs: [job(8, .replace) { $0.priority = .veryHigh }]))
        #expect(fixture.next().map(\.priority) == [.veryHigh])
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `posts can keep a job waiting`() {
        var fixture = BoardFixture()
        let post = { (number: UInt64) in
            Command.post(board: "default", jobs: [job(number, .extendDelay) { $0.delayMilliseconds = 1000 }])
        }
        #expect(fixture.run(post(1)).duplicates == [false])
        for number in 2...4 as ClosedRange<UInt64> {
            fixture.wait(900)
            #expect(fixture.run(post(number)).job?.id == jobID(1) && fixture.kinds == [.changed])
        }
        fixture.wait(999)
        #expect(fixture.next().isEmpty)
        fixture.wait(1)
        #expect(fixture.next().count == 1 && fixture.run(post(5)).code == .duplicate)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a key can't be held until a time that has passed, but a repeated post finds its job`() {
        var fixture = BoardFixture()
        let end = JobTimestamp(milliseconds: fixture.time + 1000)
        let first = job(1) { $0.keyUntil = .time(end) }
        fixture.post(first)
        fixture.wait(1000)
        #expect(fixture.run(.post(board: "default", jobs: [first])).duplicates == [true])
        let late = fixture.run(.post(board: "default", jobs: [newJob(8), job(2) { $0.keyUntil = .time(end) }]))
        #expect(late.code == .invalidArgument && late.error?.message.hasPrefix("job 2 of 2: ") == true)
        #expect(fixture.machine.count(board: "default", state: .unclaimed) == 1)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `what goes with a key needs one`() {
        let machine = BoardFixture().machine
        let changes: [(inout NewJob) -> Void] = [
            { $0.keyUntil = .claimed }, { $0.keyMilliseconds = 1 }, { $0.onConflict = .refuse },
        ]
        for change in changes {
            #expect(machine.validator.validate(.post(board: "b", jobs: [newJob(1, "n", change)]))?.code == .invalidArgument)
            #expect(machine.validator.validate(.post(board: "b", jobs: [job(1, .same, change)])) == nil)
        }
    }
}
