import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// The cluster's part of attempts, holds and recorded errors.
@Suite struct AttemptTests {
    private var board = BoardFixture()

    private mutating func record(_ steps: NewStep..., handled: [String] = [], waits: Bool = false, hold: String? = nil) -> Outcome
    {
        if board[1]?.state != .claimed { board.start(1, stepSupport: .attempts) }
        var want = StepRequest(board.owner(1), steps: steps, wait: waits ? StepWait(steps.map(\.name)) : nil)
        want.recordsErrors = true
        want.handled = handled
        want.hold = hold
        return board.runAndCheck(.workflow(.record(want)))
    }

    private mutating func trash(_ number: UInt64) {
        if board[number]?.state != .claimed { board.start(number, stepSupport: .attempts) }
        #expect(board.runAndCheck(.trash(board.owner(number), reason: "no")).error == nil)
    }

    private mutating func claims(with support: StepSupport) -> [UInt64] {
        var want = ClaimNext(board: "default", who: "w1", count: 10)
        want.stepSupport = support
        return board.runAndCheck(.claimNext(want)).jobs.map(\.id.low)
    }

    private func reasons() -> [WaitReason] { Explainer(board.machine).explain(jobID(1), on: "default")?.reasons ?? [] }
    private func attempt(_ number: Int) -> NewStep { NewStep("try \(number)", .attempt(of: "ship", error: Array("7".utf8))) }
    private func error(_ name: String) -> NewStep { NewStep(name, .error([])) }
    private func booking(_ number: UInt64) -> NewStep { .call(number) { $0.onTrash = newJob(0, "undo") } }

    @Test mutating func `attempts wait for the board's backoff, keep their errors and are no progress`() throws {
        for number in 1...3 {
            #expect(record(attempt(number), waits: true).error == nil)
            try board.restart()
            let pause = try #require(reasons().first?.until).milliseconds - board.time
            #expect((750 << (number - 1)...1000 << (number - 1)).contains(pause))
            #expect(reasons().map(\.kind) == [.stepBackoff] && reasons()[0].failures == number && reasons()[0].name == "ship")
            #expect(board[1]?.workflow?.values.waits(for: "ship") == true)
            board.wait(pause)
        }
        #expect(board.steps(1) == ["try 1 done 7", "try 2 done 7", "try 3 done 7"] && board[1]?.failures == 0)
        #expect(board[1]?.steps.allSatisfy(\.isInternal) == true)
    }

    @Test mutating func `any worker gets a job until it has an attempt, an error or a hold`() {
        #expect(record(.value("charge"), .sleep("nap", 0), waits: true).error == nil && claims(with: .races) == [1])
        #expect(record(error("ship"), .sleep("again", 0), waits: true).error == nil)
        #expect(claims(with: .races).isEmpty && claims(with: .checkpoint).isEmpty && reasons().map(\.kind) == [.needsNewerWorker])
        #expect(claims(with: .attempts) == [1] && board[1]?.ownerKnowsAttempts == true)
    }

    @Test mutating func `a held job is offered again and again without a failure, until a worker goes on`() throws {
        let since = board.time
        for count in 1...25 as ClosedRange<UInt32> {
            #expect(record(hold: "step 'a' has changed").error == nil && claims(with: .attempts).isEmpty)
            #expect(board[1]?.hold?.count == count && board[1]?.hold?.since.milliseconds == since)
            board.wait(300_000)
        }
        try board.restart()
        #expect(board[1]?.failures == 0 && board[1]?.claims == 0 && board.machine.status(of: "default")?.held == 1)
        #expect(reasons().map(\.text) == ["step 'a' has changed"] && claims(with: .races).isEmpty)
        #expect(record(.value("b")).error == nil && board[1]?.hold == nil && board.machine.status(of: "default")?.held == 0)
    }

    @Test mutating func `a held job can be cancelled`() {
        #expect(record(hold: "changed").error == nil && board.runAndCheck(.cancel(board: "default", job: jobID(1))).error == nil)
        #expect(board[1]?.hold == nil && board.machine.status(of: "default")?.held == 0)
    }

    @Test(arguments: [true, false]) mutating func `continuing starts the counts again only for a run that records errors`(
        recordsErrors: Bool
    ) {
        board.post(newJob(1) { $0.maxFailures = 3 })
        board.start(1, stepSupport: .attempts)
        _ = board.runAndCheck(.abandon(board.owner(1), delayMilliseconds: 0, failure: "no"))
        board.wait(1)
        board.start(1, stepSupport: .attempts)
        _ = board.runAndCheck(.workflow(.continueWith(board.owner(1), details: [], unread: [], recordsErrors: recordsErrors)))
        #expect(board[1]?.failures == (recordsErrors ? 0 : 1))
    }

    @Test mutating func `one restore reopens all failures that nothing has built on, with all their attempts`() throws {
        #expect(record(.call(2), .call(3), attempt(1)).error == nil)
        for child: UInt64 in [2, 3] { trash(child) }
        board.wait(1000)
        #expect(record(error("ship"), .value("sibling")).error == nil)
        trash(1)
        #expect(board.restore(1, nil).error == nil)
        try board.restart()
        #expect(board[1]?.steps.map(\.state) == [.reopened, .reopened, .withdrawn, .reopened, .done])
        #expect(record(.value("ship"), .call(2), .call(3)).error == nil && claims(with: .attempts) == [2, 3])
    }

    @Test mutating func `a refunded order needs a choice, in bulk too`() {
        #expect(
            record(error("ship")).error == nil && record(handled: ["ship"]).error == nil && record(error("refund")).error == nil)
        trash(1)
        #expect(board.restore(1, nil).error?.message.contains("after step 'ship' failed") == true)
        #expect(board.bulk(.retry) != nil && board[1]?.state == .trashed)
        #expect(board.restore(1, .keepSteps).error == nil && board.steps(1) == ["ship failed", "refund reopened"])
    }

    @Test mutating func `an error that a job had passed before its errors were recorded counts as handled`() {
        board.start(1)
        board.add(1, error("card"), .value("invoice"))
        #expect(record(error("ship")).error == nil)
        trash(1)
        #expect(
            board.restore(1, .keepSteps).error == nil && board.steps(1) == ["card failed", "invoice done 1", "ship reopened"])
    }

    @Test mutating func `the next child waits for the compensation of the last, which wakes the held caller`() throws {
        #expect(record(booking(2), waits: true).error == nil)
        trash(2)
        let hook = try #require(board[2]?.onTrashJob).low
        let undo = ClaimCredential(board: "default", job: try #require(board[2]?.onTrashJob), who: "w1")
        #expect(record(booking(3), handled: ["c2"]).error?.reason == .compensating && board[3] == nil)
        let onward = WorkflowCommand.continueWith(board.owner(1), details: [], unread: [], recordsErrors: true)
        #expect(board.runAndCheck(.workflow(onward)).error?.reason == .compensating)
        #expect(record(hold: "compensating").error == nil && claims(with: .attempts) == [hook])
        #expect(board.runAndCheck(.consume(undo, result: nil, followUps: [])).error == nil && claims(with: .attempts) == [1])
        #expect(record(booking(3), handled: ["c2"]).error == nil)
    }

    @Test mutating func `a trashed compensation keeps the caller from calling, and from dropping the step`() throws {
        #expect(record(booking(2), waits: true).error == nil)
        trash(2)
        let hook = try #require(board[2]?.onTrashJob)
        _ = board.runAndCheck(.cancel(board: "default", job: hook))
        #expect(record(booking(3)).error?.reason == .compensating)
        trash(1)
        #expect(board.restore(1, .afresh).error?.reason == .compensating)
        #expect(board.runAndCheck(.purge(board: "default", job: hook)).error == nil && board.restore(1, .afresh).error == nil)
    }

    @Test(arguments: [false, true]) mutating func `on_trash sees a child that finished despite the cancel`(childHasHook: Bool)
        throws
    {
        board.post(newJob(1) { $0.onTrash = newJob(0, "refund") })
        #expect(record(childHasHook ? booking(2) : .call(2), waits: true).error == nil)
        board.start(2, stepSupport: .attempts)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        board.wait(1)
        #expect(board.runAndCheck(.workflow(.windUp(board.owner(2), steps: [], hasEnded: true, result: [52]))).error == nil)
        try board.restart()
        let seen = board[1]?.onTrashJob.flatMap { board.machine.parents(of: $0, on: "default") }?.first?.steps.map(\.summary)
        #expect(seen == [childHasHook ? "c2 failed \"cancelled\"" : "c2 done 4"])
        #expect(board.restore(1, .keepSteps).error == nil && board[1]?.steps.map(\.state) == [.reopened])
        try board.restart()
    }

    @Test(arguments: [StepReset.keepSteps, .afresh], [1, 2])
    mutating func `on_trash hears of a child's end although the caller is restored first`(reset: StepReset, cancels: Int) throws {
        board.post(newJob(1) { $0.onTrash = newJob(0, "refund") })
        #expect(record(.call(2), waits: true).error == nil && board.start(2, stepSupport: .attempts) != nil)
        var hooks: [JobID] = []
        for _ in 0..<cancels {
            _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
            board.wait(1)
            hooks.append(try #require(board[1]?.onTrashJob))
            #expect(board.restore(1, reset).error == nil)
            try board.restart()
        }
        let reasons = { [hooks] (board: BoardFixture) in
            Explainer(board.machine).explain(hooks[0], on: "default")?.reasons.map(\.kind) ?? []
        }
        #expect(reasons(board) == [.cancelledRun])
        #expect(board.runAndCheck(.workflow(.windUp(board.owner(2), steps: [], hasEnded: true, result: [52]))).error == nil)
        try board.restart()
        #expect(Set(claims(with: .attempts)) == Set(hooks.map(\.low) + [1]))
        let seen = hooks.map { board.machine.parents(of: $0, on: "default")?.first?.steps.map(\.summary) }
        #expect(seen[0] == ["c2 done 4"] && !seen.dropFirst().contains(["c2 done 4"]))
    }

    private mutating func cancelAndRestore(_ reset: StepReset) throws -> JobID {
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        board.wait(1)
        let hook = try #require(board[1]?.onTrashJob)
        #expect(board.restore(1, reset).error == nil)
        return hook
    }

    private mutating func seenAfterLateResult(by hook: JobID) throws -> [String]? {
        #expect(board.runAndCheck(.workflow(.windUp(board.owner(2), steps: [], hasEnded: true, result: [52]))).error == nil)
        try board.restart()
        #expect(claims(with: .attempts).contains(hook.low))
        return board.machine.parents(of: hook, on: "default")?.first?.steps.map(\.summary)
    }

    @Test mutating func `a late result passes over an on_trash job that was cancelled`() throws {
        board.post(newJob(1) { $0.onTrash = newJob(0, "refund") })
        #expect(record(.call(2), waits: true).error == nil && board.start(2, stepSupport: .attempts) != nil)
        _ = board.runAndCheck(.cancel(board: "default", job: try cancelAndRestore(.keepSteps)))
        #expect(board.runAndCheck(.workflow(.windUp(board.owner(2), steps: [], hasEnded: true))).error == nil)
        #expect(record(.call(2), waits: true).error == nil && board.start(2, stepSupport: .attempts) != nil)
        #expect(try seenAfterLateResult(by: cancelAndRestore(.keepSteps)) == ["c2 done 4"])
    }

    @Test mutating func `on_trash hears of a child that outlasts its restored caller`() throws {
        board.post(newJob(1) { $0.onTrash = newJob(0, "refund") })
        #expect(record(.call(2), waits: true).error == nil && board.start(2, stepSupport: .attempts) != nil)
        let hook = try cancelAndRestore(.afresh)
        board.start(1, stepSupport: .attempts)
        #expect(board.runAndCheck(.consume(board.owner(1), result: nil, followUps: [])).error == nil)
        #expect(try seenAfterLateResult(by: hook) == ["c2 done 4"])
    }

    @Test mutating func `without recorded errors, a restored caller's on_trash starts at the child's end, and sees it failed`()
        throws
    {
        board.post(newJob(1) { $0.onTrash = newJob(0, "refund") })
        board.start(1, stepSupport: .races)
        let call = StepRequest(board.owner(1), steps: [.call(2)], wait: StepWait(["c2"]))
        #expect(board.runAndCheck(.workflow(.record(call))).error == nil && board.start(2, stepSupport: .attempts) != nil)
        #expect(try seenAfterLateResult(by: cancelAndRestore(.keepSteps)) == ["c2 failed \"cancelled\""])
    }

    @Test mutating func `a restore waits for a run with attempts that was cancelled in its first step`() {
        board.start(1, stepSupport: .attempts)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        #expect(board.restore(1, nil).error == nil && claims(with: .attempts).isEmpty)
        #expect(board.runAndCheck(.workflow(.windUp(board.owner(1), steps: [], hasEnded: true))).error == nil)
        #expect(claims(with: .attempts) == [1])
    }

    @Test mutating func `the late result of a reopened step is there for on_trash, and the next run repeats it`() throws {
        #expect(record(error("ship"), .value("sibling")).error == nil)
        trash(1)
        #expect(board.restore(1, nil).error == nil && board.start(1, stepSupport: .attempts) != nil)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        #expect(board.runAndCheck(.workflow(.windUp(board.owner(1), steps: [.value("ship")], hasEnded: true))).error == nil)
        try board.restart()
        #expect(board.steps(1) == ["ship done 1", "sibling done 1"] && board.restore(1, nil).error == nil)
        try board.restart()
        #expect(board.start(1, stepSupport: .attempts)?.steps.map(\.state) == [.reopened, .done])
    }

    @Test mutating func `a restore warns that it calls a child again whose result came late`() {
        #expect(record(.call(2), waits: true).error == nil && board.start(2, stepSupport: .attempts) != nil)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        #expect(Explainer(board.machine).explain(jobID(1), on: "default")?.restoreWarnings == [])
        #expect(board.runAndCheck(.workflow(.windUp(board.owner(2), steps: [], hasEnded: true, result: [52]))).error == nil)
        let warnings = Explainer(board.machine).explain(jobID(1), on: "default")?.restoreWarnings ?? []
        #expect(warnings.count == 1 && warnings[0].contains("'c2' calls its child again"))
    }

    @Test mutating func `a child's late result doesn't erase a failure that its caller has made up for`() {
        #expect(record(.call(2), waits: true).error == nil && board.start(2, stepSupport: .attempts) != nil)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(2)))
        #expect(record(.value("refund"), handled: ["c2"]).error == nil)
        trash(1)
        #expect(board.runAndCheck(.workflow(.windUp(board.owner(2), steps: [], hasEnded: true, result: [52]))).error == nil)
        #expect(board[1]?.steps.first?.state == .failed && board.restore(1, nil).error != nil)
    }

    @Test mutating func `prolonged claims survive a jump to the next timer`() {
        board.post(newJob(2) { $0.maxRunMilliseconds = 5000 })
        board.start(2)
        #expect(record(.sleep("month", 2_592_000_000), waits: true).error == nil)
        #expect(board.machine.nextWake?.milliseconds == board.time + 2_592_000_000)
        _ = board.send(SessionCommand(operation: .prolongClaims(milliseconds: 2_592_000_000)))
        board.wait(2_592_000_000)
        #expect(board[2]?.state == .claimed && board.steps(1) == ["month done"])
        board.wait(5000)
        #expect(board[2]?.lastFailure == BoardMachine.ranTooLong)
    }

    @Test func `a hold needs a run that records errors`() {
        var want = StepRequest(board.owner(1), steps: [.value("a")])
        want.hold = "changed"
        #expect(CommandValidator(format: .six).validate(.workflow(.record(want)))?.code == .invalidArgument)
    }
}
