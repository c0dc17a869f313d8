import Testing

@testable import BoardRules
@testable import BoardState

/// What an `on_trash` job sees, and when it starts.
@Suite struct CompensationTests {
    private var board = BoardFixture()
    private var hook = JobID(high: 0, low: 0)
    private var claim = ClaimCredential(board: "default", job: jobID(1), who: "w1")

    private mutating func cancelRun(stepSupport: StepSupport = .races) {
        board.post(newJob(1) { $0.onTrash = newJob(0, "undo") })
        claim.fence = board.start(1, stepSupport: stepSupport)?.fence
        board.add(1, .value("reserve"))
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        hook = board[1]?.onTrashJob ?? hook
    }

    private mutating func windUp(_ steps: NewStep..., hasEnded: Bool = false) -> Outcome {
        board.runAndCheck(.workflow(.windUp(claim, steps: steps, hasEnded: hasEnded)))
    }

    private var stepsToUndo: [String]? { board.machine.parents(of: hook, on: "default")?.first?.steps.map(\.name) }

    @Test mutating func `it starts when the cancelled run has ended, and sees that run's last step`() throws {
        cancelRun()
        #expect(
            board.resume().isEmpty
                && Explainer(board.machine).explain(hook, on: "default")?.reasons.map(\.kind) == [.cancelledRun])
        #expect(board.record(1, [.value("ship")]).code == .notClaimed && windUp(.value("charge")).error == nil)
        try board.restart()
        #expect(board.resume().isEmpty && windUp(hasEnded: true).error == nil)
        #expect(board.resume() == [hook.low] && stepsToUndo == ["reserve", "charge"])
        #expect(windUp(.value("ship")).code == .notClaimed)
    }

    @Test mutating func `a late step doesn't keep a restore from calling a cancelled child again`() {
        claim.fence = board.start(1, stepSupport: .races)?.fence
        board.add(1, .call(2))
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        board.wait(1000)
        #expect(windUp(.value("charge"), hasEnded: true).error == nil && board.restore(1, nil).error == nil)
        #expect(board[1]?.steps.map(\.state) == [.reopened, .done])
    }

    @Test(arguments: [true, false]) mutating func `the next run repeats a late step, which may have stopped early`(isCancel: Bool)
        throws
    {
        board.post(newJob(1) { $0.onTrash = newJob(0, "undo") })
        claim.fence = board.start(1, stepSupport: .races)?.fence
        board.add(1, .value("reserve"))
        let release = Command.release(board: "default", job: jobID(1), reason: "stuck", toTrash: false)
        _ = board.runAndCheck(isCancel ? .cancel(board: "default", job: jobID(1)) : release)
        #expect(windUp(.value("mail", "3"), hasEnded: true).error == nil)
        if isCancel { board.restore(1, .keepSteps) }
        try board.restart()
        #expect(board[1]?.steps.map(\.isLate) == [false, true] && board.start(1)?.steps.map(\.name) == ["reserve"])
    }

    @Test(arguments: [[2, 4], [4, 2]] as [[UInt64]]) mutating func `it waits for the runs of cancelled descendants`(
        ends: [UInt64]
    )
        throws
    {
        board.post(newJob(1) { $0.onTrash = newJob(0, "undo") })
        board.suspend(1, for: .call(2), .call(3), .call(5, isDetached: true))
        board.suspend(3, for: .call(4))
        for number in ends + [5] { board.start(number, stepSupport: .races) }
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        hook = board[1]?.onTrashJob ?? hook
        for number in ends {
            try board.restart()
            #expect(
                board.resume().isEmpty
                    && Explainer(board.machine).explain(hook, on: "default")?.reasons.map(\.kind) == [.cancelledRun])
            #expect(board.runAndCheck(.workflow(.windUp(board.owner(number), steps: [], hasEnded: true))).error == nil)
        }
        #expect(board.resume() == [hook.low])
    }

    @Test mutating func `it waits for a child's run that has passed its time limit`() {
        board.post(newJob(1) { $0.onTrash = newJob(0, "undo") })
        board.suspend(1, for: .call(2) { $0.maxRunMilliseconds = 100 })
        board.start(2, stepSupport: .races)
        board.wait(100)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        #expect(board[2]?.failures == 1 && board.resume().isEmpty)
        #expect(board.runAndCheck(.workflow(.windUp(board.owner(2), steps: [], hasEnded: true))).error == nil)
        #expect(board.resume() == [board[1]?.onTrashJob?.low])
    }

    @Test mutating func `it sees a child's result that was too large to be copied`() {
        board.post(newJob(1) { $0.onTrash = newJob(0, "undo") })
        board.suspend(1, for: .call(2))
        board.complete(2, jsonText(bytes: 20_000))
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        let seen = board[1]?.onTrashJob.flatMap { board.machine.parents(of: $0, on: "default") }?.first?.steps
        #expect(board[1]?.steps.map(\.isReferenced) == [true] && seen?.map(\.value.count) == [20_000])
    }

    @Test mutating func `its children's results are not copied into the room of the steps that it is to undo`() throws {
        board = BoardFixture { $0.stepBytes = 30_000 }
        cancelRun()
        #expect(windUp(.value("large", jsonText(bytes: 29_000))).error == nil && board.restore(1, .afresh).error == nil)
        #expect(windUp(.value("larger", jsonText(bytes: 9000)), hasEnded: true).error == nil && board.resume().contains(hook.low))
        let own = ClaimCredential(board: "default", job: hook, who: "w1")
        #expect(board.runAndCheck(.workflow(.record(StepRequest(own, steps: [.call(2)])))).error == nil)
        board.complete(2, jsonText(bytes: 5000))
        #expect(board.machine.job(hook)?.steps.map(\.isReferenced) == [true] && stepsToUndo?.count == 3)
    }

    @Test mutating func `it waits for a run whose claim was taken away before the cancel`() {
        board.post(newJob(1) { $0.onTrash = newJob(0, "undo") })
        claim.fence = board.start(1, stepSupport: .races)?.fence
        _ = board.runAndCheck(.release(board: "default", job: jobID(1), reason: "stuck", toTrash: false))
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        hook = board[1]?.onTrashJob ?? hook
        #expect(board.resume().isEmpty && windUp(.value("charge"), hasEnded: true).error == nil)
        #expect(board.resume() == [hook.low] && stepsToUndo == ["charge"])
    }

    @Test mutating func `the first of two compensations gets a late step that a restore has dropped`() {
        cancelRun()
        board.restore(1, .afresh)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        #expect(board.resume().isEmpty && windUp(.value("charge"), hasEnded: true).error == nil)
        #expect(board.resume().count == 2 && stepsToUndo == ["reserve", "charge"])
    }

    @Test mutating func `it starts after a minute if the run never ends, which can then record nothing`() {
        cancelRun()
        board.wait(59_000)
        #expect(windUp(.value("charge")).error == nil && board.resume().isEmpty)
        board.wait(1000)
        #expect(windUp(.value("ship")).code == .notClaimed && board.resume() == [hook.low])
    }

    @Test mutating func `it starts at once under a worker that would never report the end`() {
        cancelRun(stepSupport: .steps)
        #expect(board.resume() == [hook.low] && windUp(hasEnded: true).code == .notClaimed)
    }

    @Test(arguments: [StepReset.afresh, .keepSteps]) mutating func `a restore waits for the run, and takes no step from it`(
        reset: StepReset
    ) throws {
        cancelRun()
        #expect(board.restore(1, reset).error == nil && board.resume().isEmpty)
        #expect(windUp(.value("charge"), hasEnded: true).error == nil)
        #expect(board.steps(1).count == (reset == .afresh ? 0 : 2))
        board.start(1)
        board.add(1, .value("of the next run"))
        board.complete(1)
        try board.restart()
        #expect(stepsToUndo == ["reserve", "charge"])
    }

    @Test mutating func `retention keeps the job until its compensation has ended`() {
        var settings = BoardSettings()
        settings.trashedMilliseconds = 1000
        _ = board.run(.configure(board: "default", settings, resets: false))
        cancelRun(stepSupport: .steps)
        board.wait(5000)
        #expect(stepsToUndo == ["reserve"] && board.resume() == [hook.low])
        let warnings = Explainer(board.machine).explain(jobID(1), on: "default")?.purgeWarnings
        #expect(warnings?.first == "its on_trash job \(hook) still needs its steps")
        _ = board.runAndCheck(.consume(ClaimCredential(board: "default", job: hook, who: "w1"), result: nil, followUps: []))
        board.wait(5000)
        #expect(board[1] == nil)
    }
}
