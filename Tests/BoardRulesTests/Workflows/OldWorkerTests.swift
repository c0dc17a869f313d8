import Testing

@testable import BoardRules
@testable import BoardState

/// Workers of 0.3.0 know only the steps in a job's checkpoint.
@Suite struct OldWorkerTests {
    private var board = BoardFixture()

    /// Gives the job back, and returns the checkpoint that an old worker gets with it.
    private mutating func checkpointOfOldClaim() -> String? {
        _ = board.abandon(jobID(1))
        return board.next().first?.checkpoint.map { String(decoding: $0, as: UTF8.self) }
    }

    private mutating func wake(_ numbers: ClosedRange<UInt64>) {
        for number in numbers { board.suspend(number, for: .sleep("s", 0)) }
    }

    @Test mutating func `a claim shows the steps in the checkpoint, and no checkpoint removes one`() {
        board.start(1)
        board.add(1, .value("a\"", "[1]"), .value("none", ""))
        #expect(checkpointOfOldClaim() == #"{"$steps":{"a\"":[1],"none":null}}"#)
        board.save(1, checkpoint: "5")
        #expect(checkpointOfOldClaim() == #"{"$steps":{"a\"":[1],"none":null},"$checkpoint":5}"#)
        board.save(1, checkpoint: #"{"$checkpoint": "}", "$steps": {"a\u0022": [1], "old": {"b": ","}}}"#)
        #expect(checkpointOfOldClaim() == #"{"$steps":{"a\"":[1],"old":{"b":","},"none":null},"$checkpoint":"}"}"#)
        board.save(1, checkpoint: "")
        #expect(checkpointOfOldClaim() == #"{"$steps":{"a\"":[1],"none":null}}"#)
    }

    @Test mutating func `a list says how many steps and signals it leaves out, unless the checkpoint shows them`() throws {
        for number in 1...3 as ClosedRange<UInt64> {
            board.start(number)
            board.add(number, .value("a"))
        }
        board.add(2, .sleep("s", 10))
        board.signal(3, "go")
        let jobs = try board.machine.jobs(JobsQuery(board: "default")).jobs
        #expect(jobs.map(\.omittedSteps) == [0, 2, 2] && jobs[0].checkpoint == Array(#"{"$steps":{"a":1}}"#.utf8))
    }

    @Test mutating func `a checkpoint without steps is given as it was saved`() {
        board.start(1)
        board.signal(1, "go")
        board.save(1, checkpoint: "{ \"a\": 1 }")
        #expect(checkpointOfOldClaim() == "{ \"a\": 1 }")
    }

    @Test(arguments: [0, 1]) mutating func `an old worker gets a job only while its steps fit into 64 KiB`(excess: Int) {
        board.start(1)
        board.add(1, .value("a", jsonText(bytes: 64 << 10 - #"{"$steps":{"a":}}"#.utf8.count + excess)))
        #expect(checkpointOfOldClaim()?.utf8.count == (excess == 0 ? 64 << 10 : nil))
    }

    private static let hidden: [NewStep] = [
        NewStep("a", .error(Array("1".utf8))), NewStep("a", .unstored), .sleep("a", 0), .wait("a"),
        .value("a", String(repeating: "[", count: JSONSyntax.maxDepth) + String(repeating: "]", count: JSONSyntax.maxDepth)),
    ]

    @Test(arguments: hidden) mutating func `an old worker skips a job whose steps it would miss`(step: NewStep) throws {
        board.start(1)
        board.add(1, step)
        _ = board.abandon(jobID(1))
        board.post(newJob(2))
        #expect(board.claim(jobID(1)).error?.reason == .needsNewerWorker)
        #expect(board.take() == [2])
        try board.restart()
        #expect(board.reasons(1).map(\.kind) == [.needsNewerWorker])
        #expect(board.take() == [])
        #expect(board.resume() == [1])
    }

    @Test mutating func `a job that is set aside keeps its place, and waiting claims hear of it`() {
        wake(1...2)
        _ = board.machine.takeReopened()
        #expect(board.take() == [])
        #expect(board.machine.takeReopened() == ["default"])
        var want = ClaimNext(board: "default", who: "w1")
        #expect(!board.machine.hasClaimable(want))
        want.stepSupport = .steps
        #expect(board.machine.hasClaimable(want) && board.machine.offeredCount(board: "default") == 2)
        board.post(newJob(3))
        #expect(board.resume(name: "other") == [])
        #expect(board.resume(1, name: "n") == [1])
        #expect(board.resume() == [2, 3])
    }

    @Test mutating func `a job that is set aside can be claimed by id, changed and cancelled`() {
        wake(1...3)
        #expect(board.take() == [])
        board.start(1)
        var changes = JobChanges()
        changes.priority = .low
        #expect(board.run(.set(board: "default", job: jobID(2), changes)).error == nil)
        board.cancel(jobID(3))
        #expect(board.machine.setAside.isEmpty)
        #expect(board.resume() == [2])
    }

    @Test mutating func `one claim sets a bounded number of jobs aside`() {
        let numbers = 1...UInt64(BoardMachine.maxSetAside + 1)
        board.post(numbers, group: nil)
        let suspensions = board.resume(1000).map { number in
            Command.workflow(.record(StepRequest(board.owner(number), steps: [.value("a")], wait: StepWait(["a"]))))
        }
        #expect(board.run(.exchange(suspensions)).outcomes.compactMap(\.error) == [])
        board.post(newJob(1000))
        #expect(board.take() == [] && board.machine.setAside.count == BoardMachine.maxSetAside)
        #expect(board.take() == [1000])
    }
}
