import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// Recording steps, and suspending a job.
@Suite struct StepTests {
    private var board = BoardFixture()

    @Test mutating func `steps keep their order, and the first value of a name wins`() {
        board.start(1)
        board.add(1, .value("b", "1"), NewStep("a", .error(Array("{}".utf8))), NewStep("c", .unstored))
        #expect(board.kinds == [.failed, .extended])
        board.add(1, .value("b", "2"))
        #expect(board.events.isEmpty)
        board.add(1, .value("a", "3"), .value("d", "4"))
        #expect(board.steps(1) == ["b done 1", "a failed {}", "c unstored", "d done 4"])
    }

    @Test mutating func `names are compared by their bytes, also across pages of steps`() {
        board.start(1)
        let steps = [NewStep.value("é"), .value("e\u{301}")] + (0..<200).map { NewStep.value("s\($0)", "\($0)") }
        #expect(board.record(1, steps).error == nil && board[1]?.steps.count == 202)
        #expect(board.record(1, steps.reversed()).error == nil && board.events.isEmpty)
        #expect(board.readSteps(1, limit: 90)?.map(\.count) == [90, 90, 22])
        #expect(board.readSteps(1)?.flatMap(\.self) == board[1]?.steps)
    }

    @Test mutating func `only the current claim records, and that renews no lease`() {
        let first = board.start(1)
        _ = board.abandon(jobID(1))
        #expect(board.record(1, [.value("a")]).code == .notClaimed)
        let second = board.start(1)
        let late = StepRequest(board.owner(1, fence: first?.fence), steps: [.value("a")])
        #expect(board.run(.workflow(.record(late))).code == .staleFence)
        board.wait(1000)
        let answer = board.record(1, [.value("a")]).job
        #expect(answer?.leaseUntil == second?.leaseUntil && answer?.steps == [])
    }

    @Test mutating func `a request that is refused records none of its steps`() {
        board.post(newJob(9) { $0.key = "k" })
        board.start(1)
        let clash = NewStep.call(3) {
            $0.key = "k"
            $0.onConflict = .refuse
        }
        #expect(board.record(1, [.value("a"), .call(2), clash]).code == .duplicate)
        #expect(board.record(1, [.value("a"), .call(2)], wait: StepWait(["b"])).code == .invalidArgument)
        #expect(board.steps(1) == [] && board[2] == nil && board[1]?.state == .claimed)
    }

    @Test mutating func `a suspended job has no owner and can't be claimed until its sleep ends`() {
        board.suspend(1, for: .sleep("s", 5000))
        let since = JobTimestamp(milliseconds: board.time)
        #expect(board.kinds == [.suspended] && board[1]?.state == .unclaimed && board[1]?.owner == nil)
        #expect(board.reasons(1).map(\.kind) == [.sleep] && board.reasons(1).first?.since == since)
        #expect(board.claim(jobID(1)).error?.reason == .suspended)
        #expect(board.machine.nextDeadline == since.adding(milliseconds: 5000))
        board.wait(4999)
        #expect(board.resume() == [])
        board.wait(1)
        #expect(board.kinds == [.woken] && board.machine.newlyReady.count == 1 && board.steps(1) == ["s done"])
        #expect(board.resume() == [1])
    }

    @Test mutating func `resuming is no new attempt`() {
        for round in 0..<3 { board.suspend(1, for: .sleep("s\(round)", 0)) }
        let job = board.start(1)
        #expect(job?.claims == 1 && job?.failures == 0 && job?.lostClaims == 0)
    }

    @Test mutating func `a job whose steps were settled while it ran is woken at once`() {
        board.start(1)
        board.add(1, .sleep("s", 10), .wait("w"), .wait("never", for: "other"))
        board.wait(10)
        board.signal(1, "go", "7")
        #expect(board[1]?.state == .claimed && board.steps(1) == ["s done", "w done 7", "never pending"])
        for wait in [StepWait(["s", "w"]), StepWait(["never", "w"], needsAll: false)] {
            #expect(board.record(1, [], wait: wait).error == nil && board.kinds == [.suspended, .woken])
            #expect(board.resume() == [1])
        }
    }

    @Test mutating func `a wait for all ends with the last step, and a wait for any with the first`() {
        board.suspend(1, for: .sleep("a", 10), .sleep("b", 20))
        board.suspend(2, for: .sleep("a", 10), .sleep("b", 20), needsAll: false)
        board.wait(10)
        #expect(board[1]?.suspension?.count == 1 && board[1]?.suspension?.step.name == "b")
        #expect(board.resume() == [2])
        board.wait(10)
        #expect(board.resume() == [1])
    }

    @Test mutating func `a step that the job does not wait for doesn't wake it`() {
        board.start(1)
        board.add(1, .sleep("other", 10))
        board.suspend(1, for: .wait("w"))
        board.wait(10)
        #expect(board.steps(1) == ["other done", "w pending"] && board[1]?.suspension != nil)
    }

    @Test mutating func `a suspended job frees its group's slot, and keeps its key, its dependants and its place`() {
        board.setPolicy("g", GroupPolicy(running: 1))
        board.post(
            newJob(1) {
                $0.group = "g"
                $0.key = "k"
            }, newJob(4, after: [1]))
        board.post(2...3, group: "g")
        board.suspend(1, for: .wait("w"))
        #expect(board.resume() == [2])
        #expect(board.post(newJob(5) { $0.key = "k" }).first?.id == jobID(1))
        board.signal(1, "go")
        board.complete(2)
        #expect(board.resume() == [1])
    }

    @Test mutating func `a suspended job holds up its fifo group`() {
        board.setPolicy("g", GroupPolicy(order: .fifo))
        board.post(1...2, group: "g")
        board.suspend(1, for: .sleep("s", 10))
        #expect(board.resume() == [])
        board.wait(10)
        #expect(board.resume(1) == [1])
    }

    @Test(arguments: [KeyConflict.replace, .extendDelay])
    mutating func `a post can't change a job whose workflow has begun`(conflict: KeyConflict) {
        let other = Command.post(
            board: "default",
            jobs: [
                newJob(2) {
                    $0.key = "k"
                    $0.onConflict = conflict
                }
            ])
        board.post(newJob(1) { $0.key = "k" })
        board.suspend(1, for: .wait("w"))
        #expect(board.run(other).code == .duplicate)
        board.signal(1, "go")
        #expect(board.run(other).code == .duplicate)
    }

    @Test mutating func `a job that is replaced loses the results for its old details`() {
        board.post(newJob(1) { $0.key = "k" })
        board.start(1)
        board.add(1, .value("a"))
        _ = board.abandon(jobID(1))
        board.post(
            newJob(2) {
                $0.key = "k"
                $0.onConflict = .replace
            })
        #expect(board.kinds == [.replaced] && board.steps(1) == [])
    }

    @Test mutating func `a suspended job does not expire, and max_run limits each claim separately`() {
        board.post(
            newJob(1) {
                $0.expiresAfterMilliseconds = 2000
                $0.maxRunMilliseconds = 1000
            })
        board.suspend(1, for: .sleep("s", 5000))
        board.wait(5000)
        #expect(board.kinds == [.woken])
        #expect(board.start(1)?.runUntil?.milliseconds == board.time + 1000)
        board.wait(1000)
        #expect(board[1]?.lastFailure == "max_run exceeded" && board[1]?.state == .unclaimed)
    }

    @Test mutating func `a schedule neither overlaps nor supersedes a run that is suspended`() throws {
        board.flow(.setSchedule(Schedule("s", .every(.seconds(1)), job: newJob(0), overlap: .skip)))
        let id = try #require(board.flow(.runSchedule("s")).job).id
        _ = board.claim(id)
        _ = board.abandon(id, delay: 0, failure: "once")
        _ = board.claim(id)
        let request = StepRequest(ClaimCredential(job: id, who: "w1"), steps: [.wait("w")], wait: StepWait(["w"]))
        #expect(board.run(.workflow(.record(request))).error == nil)
        board.wait(1000)
        let status = try board.machine.schedule("s", on: "default")
        var step = ScheduleStep(
            board: "default", name: "s", revision: status.revision, due: status.due, next: status.due.adding(milliseconds: 1000))
        step.runs = [status.due]
        _ = board.run(.stepSchedule(step))
        #expect(board.kinds == [.missed] && board.machine.job(id)?.suspension != nil)
    }

    @Test mutating func `neither a bulk retry nor a change wakes a suspended job`() {
        board.start(1)
        _ = board.abandon(jobID(1), delay: 0, failure: "once")
        board.suspend(1, for: .wait("w"))
        #expect(board.bulk(.retry)?.matched == 0)
        var changes = JobChanges()
        changes.priority = .high
        #expect(board.bulk(.set(changes))?.changed == 1)
        #expect(board.resume() == [])
        board.signal(1, "go")
        #expect(board.resume() == [1])
    }

    @Test mutating func `a filter finds jobs by the step or the signal that they wait for`() throws {
        board.suspend(1, for: .wait("approval", for: "yes"))
        board.suspend(2, for: .sleep("rest", 10))
        board.start(3)
        board.add(3, .wait("approval"))
        let expected: [String: [UInt64]] = ["*": [1, 2], "approval": [1], "yes": [1], "rest": [2], "go": []]
        for (name, numbers) in expected {
            let jobs = try board.machine.jobs(JobsQuery(board: "default", filter: JobFilter("waits_for=\(name)"))).jobs
            #expect(jobs.map(\.id.low) == numbers && jobs.allSatisfy { $0.steps.isEmpty }, "\(name)")
        }
        #expect(board.machine.boards(from: "", limit: 1).boards.first?.flow.suspended == 2)
    }

    @Test(arguments: [DataFormat.six, .seven])
    mutating func `a filter sees the last of many waits, but a bulk operation only from format 7`(format: DataFormat) throws {
        board = BoardFixture(format: format)
        let steps = (1...100).map { NewStep.sleep("rest \($0)", 1000) } + [.wait("approval")]
        board.start(1)
        #expect(board.record(1, steps, wait: StepWait(steps.map(\.name), needsAll: true)).error == nil)
        #expect(try board.machine.jobs(JobsQuery(board: "default", filter: JobFilter("waits_for=approval"))).jobs.count == 1)
        _ = board.bulk(.cancel, [.waitsFor("approval")])
        #expect(board[1]?.state == (format == .seven ? .trashed : .unclaimed))
    }

    @Test mutating func `the sleep of a trashed job ends only once the job is back`() {
        board.suspend(1, for: .sleep("s", 10))
        board.cancel(jobID(1))
        board.wait(20)
        #expect(board.events.isEmpty && board[1]?.suspension == nil && board.steps(1) == ["s pending"])
        board.restore(1, nil)
        board.wait(0)
        #expect(board.steps(1) == ["s done"])
    }

    @Test mutating func `a complete job has its steps only in the stored copy`() {
        board.machine.finished = []
        board.start(1)
        board.add(1, .value("a"), .sleep("s", 10))
        board.signal(1, "late")
        board.complete(1)
        #expect(board[1]?.steps == [] && board[1]?.signals == [] && board.machine.nextDeadline == nil)
        #expect(board.machine.finished?.first?.job.steps.map(\.summary) == ["a done 1", "s pending"])
    }

    @Test mutating func `a rewind leaves a sleep the time that it had left, unless it began before the clock went wrong`() throws
    {
        let hour: Int64 = 3_600_000
        let year: Int64 = 365 * 86_400_000
        let start = board.time
        let right = board.time + hour
        board.suspend(1, for: NewStep("s", .sleep(.at(JobTimestamp(milliseconds: start + 2 * year)))))
        board.wait(year)
        board.session = board.openSession()
        board.suspend(2, for: .sleep("s", 10_000))
        board.signal(2, "other")
        board.wait(1000)
        board.machine = try board.machine.rewound(to: JobTimestamp(milliseconds: right))
        board.time = right
        #expect(board[1]?.suspension?.step.until?.milliseconds == start + 2 * year)
        #expect(board[2]?.suspension?.since.milliseconds == right && board[2]?.signals.first?.sentOn.milliseconds == right)
        board.wait(8999)
        #expect(board.events.isEmpty)
        board.wait(1)
        #expect(board.kinds == [.woken])
    }
}
