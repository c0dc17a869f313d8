import Testing

@testable import BoardRules
@testable import BoardState

/// What `explain` and the history say of a workflow.
@Suite struct ObstacleTests {
    private var board = BoardFixture()

    private func reason(_ kind: WaitReason.Kind, of number: UInt64) -> WaitReason? {
        Explainer(board.machine).explain(jobID(number), on: "default")?.reasons.first { $0.kind == kind }
    }

    @Test mutating func `it names the descendant that is failing now, and no failure that was overcome`() {
        board.suspend(1, for: .call(2))
        board.suspend(2, for: .call(3), on: "other")
        board.start(3)
        _ = board.runAndCheck(.abandon(board.owner(3), delayMilliseconds: 500, failure: "no paper"))
        let failing = reason(.descendantFailing, of: 1)
        #expect(failing?.waitsFor == [jobID(3)] && failing?.board == "other" && failing?.text == "no paper")
        #expect(failing?.until == board[3]?.notBefore && failing?.failures == 1)
        board.wait(500)
        board.start(3)
        board.add(3, .value("printed"))
        #expect(reason(.descendantFailing, of: 1) == nil)
    }

    @Test mutating func `it names the board on which a descendant gets no worker`() {
        func unclaimed(hasWorker: Bool) -> [String?] {
            let all = Explainer(board.machine).explain(jobID(1), on: "default") { _ in hasWorker }?.reasons ?? []
            return all.filter { $0.kind == .descendantUnclaimed }.map(\.board)
        }
        board.suspend(1, for: .call(2))
        #expect(unclaimed(hasWorker: false) == [])
        board.suspend(2, for: .call(3), .call(4), on: "labels")
        #expect(unclaimed(hasWorker: false) == ["labels"] && unclaimed(hasWorker: true) == [])
    }

    @Test mutating func `warnings name no job of another board that the job itself doesn't`() {
        board.suspend(1, for: .call(2), on: "other")
        board.suspend(2, for: .call(3) { $0.onTrash = newJob(0, "undo") })
        board.cancel(jobID(1))
        let warnings = Explainer(board.machine).explain(jobID(1), on: "default")?.restoreWarnings
        #expect(warnings == ["it will repeat the work of a descendant on another board, which was compensated"])
    }

    @Test mutating func `it names a cycle between two fifo groups`() {
        var policy = GroupPolicy()
        policy.order = .fifo
        _ = board.run(.flow(board: "default", .setGroup(pattern: "*", policy, resets: false)))
        board.post(newJob(1) { $0.group = "a" })
        board.post(newJob(2) { $0.group = "b" })
        board.suspend(1, for: .call(3) { $0.group = "b" })
        #expect(reason(.cycle, of: 1) == nil)
        board.suspend(2, for: .call(4) { $0.group = "a" })
        #expect(reason(.cycle, of: 1)?.waitsFor.map(\.low) == [1, 3, 2, 4])
    }

    @Test mutating func `a cycle says that it passes through another board`() {
        board.post(newJob(1) { $0.key = "a" })
        board.post(newJob(2) { $0.key = "b" }, board: "other")
        board.suspend(1, for: .call(3) { $0.key = "b" }, on: "other")
        board.suspend(2, for: .call(4) { $0.key = "a" }, on: "default")
        #expect(reason(.cycle, of: 1)?.board == "other")
    }

    @Test mutating func `a detached loop lines up behind other jobs`() {
        board.start(1)
        board.add(1, .call(2, isDetached: true))
        board.complete(1)
        board.post(newJob(3))
        board.start(2, stepSupport: .races)
        _ = board.runAndCheck(.workflow(.continueWith(board.owner(2), details: [], unread: [])))
        var want = ClaimNext(board: "default", who: "w1")
        want.stepSupport = .races
        #expect(board.runAndCheck(.claimNext(want)).jobs.map(\.id) == [jobID(3)])
    }

    @Test(arguments: ["KeyError: token", "no signal 'ok' in time"])
    mutating func `an older worker's failure reopens only a wait that it names`(failure: String) {
        board.start(1)
        board.add(1, .wait("w", for: "ok", timeout: 0))
        _ = board.runAndCheck(.trash(board.owner(1), reason: failure))
        board.restore(1, nil)
        #expect(board[1]?.steps.map(\.state) == [failure.hasPrefix("no") ? .reopened : .timedOut])
    }

    @Test mutating func `events name their steps`() {
        board.start(1)
        board.add(1, .value("a"), .value("b"), .value("c"), .value("d"))
        #expect(board.events.map(\.step) == ["a, b and 2 more"])
        board.suspend(1, for: .wait("approval"))
        #expect(board.events.map(\.step) == ["approval"])
        board.signal(1, "go")
        #expect(board.events.compactMap(\.step) == ["approval"])
        #expect(board.events.compactMap(\.failure) == ["go"])
    }
}
