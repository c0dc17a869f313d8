import BoardState
import Testing

@Suite struct PostTests {
    @Test func `a posted job is unclaimed, and its position is that of its event`() throws {
        var fixture = BoardFixture()
        let job = try #require(
            fixture.post(
                newJob(1, "resize") {
                    $0.details = Array("{\"a\":1}".utf8)
                    $0.book = JobBook(uuid: jobID(9), name: "log")
                }
            ).first)
        #expect(job.state == .unclaimed && job.position == 1 && job.name == "resize" && job.board == "default")
        #expect(job.createdOn.milliseconds == fixture.time && job.lastModified == job.createdOn && job.book?.name == "log")
        #expect(fixture.kinds == [.posted] && fixture.events[0].position == 1 && fixture.events[0].job == job.id)
        #expect(fixture.machine.job(job.id) == job && fixture.machine.lastPosition == 1)
        #expect(fixture.machine.boardNames == ["default"])
    }

    @Test func `the same post again answers the job as it stands, with no event`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.delayMilliseconds = 5000 })
        fixture.wait(6000)
        let claimed = fixture.claim(jobID(1)).job
        let again = fixture.run(.post(board: "default", jobs: [newJob(1) { $0.delayMilliseconds = 5000 }]))
        #expect(again == .posted([claimed!], duplicates: [true]) && fixture.events.isEmpty)
    }

    @Test func `the same uuid with other content is a duplicate, but on another board it is another job`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1, "a"))
        #expect(fixture.run(.post(board: "default", jobs: [newJob(1, "b")])).code == .duplicate)
        #expect(fixture.run(.post(board: "default", jobs: [newJob(1, "a") { $0.maxFailures = 1 }])).code == .duplicate)
        #expect(fixture.run(.post(board: "other", jobs: [newJob(1, "")])).code == .invalidArgument)
        #expect(fixture.machine.boardNames == ["default"], "a refused post makes no board")
        #expect(fixture.run(.post(board: "other", jobs: [newJob(1, "b")])).duplicates == [false])
        #expect(fixture.machine.job(jobID(1), on: "default")?.name == "a")
        #expect(fixture.machine.job(jobID(1), on: "other")?.name == "b" && fixture.machine.job(jobID(1), on: "third") == nil)
        #expect(fixture.machine.job(jobID(1))?.board == "default", "the first one by name")
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a complete job is still told from another with its uuid`() {
        var fixture = BoardFixture()
        let new = newJob(1) { $0.details = Array("[1]".utf8) }
        fixture.post(new)
        _ = fixture.claim(new.id)
        _ = fixture.consume(new.id, result: "7")
        let done = fixture.machine.job(new.id)
        #expect(done?.state == .complete && done?.result == Array("7".utf8) && done?.details == [])
        #expect(fixture.run(.post(board: "default", jobs: [new])) == .posted([done!], duplicates: [true]))
        #expect(fixture.run(.post(board: "default", jobs: [newJob(1)])).code == .duplicate)
    }

    @Test func `a live key answers the job that holds it, on its board alone`() {
        var fixture = BoardFixture()
        let holder = fixture.post(newJob(1) { $0.key = "k" })[0]
        let second = fixture.run(.post(board: "default", jobs: [newJob(2) { $0.key = "k" }]))
        #expect(second == .posted([holder], duplicates: [true]) && fixture.machine.job(jobID(2)) == nil)
        #expect(fixture.run(.post(board: "other", jobs: [newJob(3) { $0.key = "k" }])).duplicates == [false])
        _ = fixture.claim(jobID(1))
        _ = fixture.consume(jobID(1))
        #expect(fixture.run(.post(board: "default", jobs: [newJob(4) { $0.key = "k" }])).duplicates == [false])
    }

    @Test func `a job in the trash has given its key up`() {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1) {
                $0.key = "k"
                $0.maxFailures = 1
            })
        _ = fixture.claim(jobID(1))
        #expect(fixture.abandon(jobID(1), failure: "no").job?.state == .trashed)
        #expect(fixture.run(.post(board: "default", jobs: [newJob(2) { $0.key = "k" }])).duplicates == [false])
    }

    @Test func `a list is posted whole, and its own repetitions are found`() {
        var fixture = BoardFixture()
        let a = newJob(1)
        let b = newJob(2) { $0.key = "k" }
        let outcome = fixture.run(.post(board: "default", jobs: [a, b, a, newJob(3) { $0.key = "k" }]))
        guard case .posted(let jobs, let duplicates) = outcome else { return #expect(Bool(false), "\(outcome)") }
        #expect(duplicates == [false, false, true, true] && jobs.map(\.id) == [1, 2, 1, 2].map(jobID))
        #expect(fixture.kinds == [.posted, .posted] && jobs.map(\.position) == [1, 2, 1, 2])
        let again = fixture.run(.post(board: "default", jobs: [a, b, a, newJob(3) { $0.key = "k" }]))
        #expect(again == .posted(jobs, duplicates: [true, true, true, true]))
    }

    @Test func `a list with one bad job posts none and names it`() {
        var fixture = BoardFixture()
        fixture.post(newJob(3, "old"))
        let clash = fixture.run(.post(board: "default", jobs: [newJob(1), newJob(2), newJob(3, "new")]))
        #expect(clash.code == .duplicate && clash.error?.message.contains("job 3 of 3") == true)
        let within = fixture.run(.post(board: "default", jobs: [newJob(1), newJob(1, "other")]))
        #expect(within.code == .duplicate && within.error?.message.contains("job 2 of 2") == true)
        let invalid = fixture.run(.post(board: "default", jobs: [newJob(1), newJob(2, "")]))
        #expect(invalid.code == .invalidArgument && invalid.error?.message.contains("job 2 of 2") == true)
        #expect(fixture.machine.count(board: "default", state: nil) == 1)
    }

    @Test func `past the bound of jobs or boards a post is told overloaded`() {
        var limits = BoardLimits()
        limits.jobs = 2
        limits.boards = 1
        var fixture = BoardFixture(limits: limits)
        #expect(fixture.run(.post(board: "default", jobs: [newJob(1), newJob(2), newJob(3)])).code == .overloaded)
        fixture.post(newJob(1))
        #expect(fixture.run(.post(board: "other", jobs: [newJob(2)])).code == .overloaded)
        fixture.post(newJob(2))
        #expect(fixture.run(.post(board: "default", jobs: [newJob(3)])).code == .overloaded)
        #expect(fixture.run(.post(board: "default", jobs: [newJob(2)])).duplicates == [true])
    }
}
