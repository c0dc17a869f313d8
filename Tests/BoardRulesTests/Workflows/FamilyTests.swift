import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// One job's fate doesn't undo another's, and what has begun can finish.
@Suite struct FamilyTests {
    private var board = BoardFixture()

    private mutating func cancel(_ number: UInt64) { _ = board.runAndCheck(.cancel(board: "default", job: jobID(number))) }

    private mutating func fail(_ number: UInt64, _ text: String = "no") {
        if board[number]?.state != .claimed { board.start(number) }
        _ = board.runAndCheck(.abandon(board.owner(number), delayMilliseconds: 0, failure: text))
    }

    private mutating func trash(_ number: UInt64, because reason: String = "no", unhandled: [String] = []) {
        if board[number]?.state != .claimed { board.start(number) }
        var want = StepRequest(board.owner(number), steps: [])
        want.unhandled = unhandled
        if !unhandled.isEmpty { _ = board.runAndCheck(.workflow(.record(want))) }
        _ = board.runAndCheck(.trash(board.owner(number), reason: reason))
    }

    @Test mutating func `a child is cancelled with the last of its callers, and a job posted on its own never`() {
        board.post(newJob(7) { $0.key = "own" })
        board.suspend(1, for: .call(3) { $0.key = "k" }, .call(5) { $0.key = "own" })
        board.suspend(2, for: .call(4) { $0.key = "k" })
        cancel(1)
        #expect(board[3]?.state == .unclaimed && board[2]?.suspension != nil)
        cancel(2)
        #expect(board[3]?.state == .trashed && board[7]?.state == .unclaimed)
    }

    @Test(arguments: ["invoice", "$5 fee"], [true, false])
    mutating func `a restore reopens a failed child unless the job has handled its failure`(next: String, isHandled: Bool) {
        board.suspend(1, for: .call(2))
        trash(2)
        board.start(1, stepSupport: .races)
        board.add(1, .value(next))
        trash(1, unhandled: isHandled ? [] : ["c2"])
        #expect(Explainer(board.machine).explain(jobID(1), on: "default")?.restoreWarnings.count == (isHandled ? 0 : 1))
        board.restore(1, nil)
        #expect(board[1]?.steps.first?.state == (isHandled ? .failed : .reopened))
    }

    @Test(arguments: ["a result", "a wait", "a wait, but it names the child"])
    mutating func `under an older worker, only a later wait shows that a failure was handled`(next: String) {
        board.suspend(1, for: .call(2))
        trash(2)
        board.wait(10)
        board.start(1)
        board.add(1, next == "a result" ? .value("tell the operators") : .sleep("pause", 0))
        trash(1, because: next.hasSuffix("child") ? "child \(jobID(2)) failed" : "no label")
        board.restore(1, nil)
        #expect(board[1]?.steps.first?.state == (next == "a wait" ? .failed : .reopened))
    }

    @Test(arguments: [DataFormat.four, .five]) mutating func `a restore from a step drops the outcome that waited`(
        format: DataFormat
    ) {
        board = BoardFixture(format: format)
        board.start(1)
        board.add(1, .value("charge"))
        board.save(1, checkpoint: #"{"$steps":{},"$checkpoint":7,"$outcome":{"post":[]}}"#)
        trash(1)
        board.restore(1, .fromStep("charge"))
        let text = String(decoding: board[1]?.checkpoint ?? [], as: UTF8.self)
        #expect(text.contains(#""$checkpoint":7"#) && text.contains("$outcome") == (format == .four))
    }

    @Test(arguments: [true, false]) mutating func `a restore reopens a timeout that has ended the job, or else warns`(
        isNamed: Bool
    ) {
        board.suspend(1, for: .wait("approval", timeout: 10))
        board.wait(10)
        trash(1, because: "x", unhandled: isNamed ? ["approval"] : [])
        #expect(Explainer(board.machine).explain(jobID(1), on: "default")?.restoreWarnings.count == (isNamed ? 0 : 1))
        board.restore(1, nil)
        #expect(board[1]?.steps.first?.state == (isNamed ? .reopened : .timedOut))
    }

    @Test mutating func `a child that was restored and has succeeded is kept for its caller`() {
        board = BoardFixture { $0.completedJobs = 1 }
        board.suspend(1, for: .call(2))
        cancel(1)
        board.restore(2, nil)
        board.complete(2, "5")
        board.complete(9)
        #expect(
            Explainer(board.machine).explain(jobID(2), on: "default")?.purgeWarnings.first?.hasSuffix("still needs its result")
                == true)
        board.restore(1, nil)
        board.suspend(1, for: NewStep("c2", .child(newJob(3))))
        #expect(board.steps(1) == ["c2 done 5"] && board[3] == nil && board[2] == nil)
    }

    @Test mutating func `a restore warns of a child whose caller was compensated`() {
        board.post(newJob(1) { $0.onTrash = newJob(0, "undo") })
        board.suspend(1, for: .call(2))
        cancel(1)
        #expect(
            Explainer(board.machine).explain(jobID(2), on: "default")?.restoreWarnings.first?.contains("was compensated") == true)
    }

    @Test(arguments: [true, false]) mutating func `only the default limit counts failures from the last new step`(isDefault: Bool)
    {
        board.post(
            newJob(1) {
                $0.maxFailures = 2
                $0.isMaxFailuresDefault = isDefault
            })
        fail(1)
        board.start(1)
        board.add(1, .value("progress"))
        fail(1)
        #expect(board[1]?.failures == 2 && board[1]?.state == (isDefault ? .unclaimed : .trashed))
        guard isDefault else { return }
        board.start(1)
        board.add(1, .value("progress"), .value("$version:not progress"), .value("$retry"), .value("$retry#2"))
        fail(1)
        #expect(board[1]?.state == .trashed)
    }

    @Test(arguments: ["any", "by name", "in a group", "beside a pause"], ["plenty", "memory", "quota"])
    mutating func `deeper calls go first, then jobs that have begun, but only when room is short`(way: String, room: String) {
        let group = way == "in a group" ? "g" : nil
        for number: UInt64 in 1...3 { board.post(newJob(number, "n") { $0.group = group }) }
        board.suspend(3, for: .sleep("s", 0))
        board.suspend(2, for: .call(4) { $0.group = group }, .call(5) { $0.group = group })
        board.suspend(4, for: .call(6) { $0.group = group })
        board.post(newJob(7, "n") { $0.group = group })
        var settings = BoardSettings()
        var want = ClaimNext(board: "default", who: "w1", count: 9)
        settings.maxJobs = room == "quota" ? 11 : 12
        _ = board.run(.configure(board: "default", settings, resets: false))
        if way == "beside a pause" {
            #expect(board.run(.pause(PauseRequest(board: "default", flow: .claims, name: "other"))).error == nil)
        }
        want.name = way == "by name" ? "n" : nil
        want.stepSupport = .steps
        want.prefersRanks = room == "memory"
        #expect(
            board.runAndCheck(.claimNext(want)).jobs.map(\.id.low) == (room == "plenty" ? [1, 3, 5, 6, 7] : [6, 5, 3, 1, 7]))
    }

    @Test mutating func `workflows of format 4 get their ranks when the cluster is finalized`() throws {
        board = BoardFixture(format: .four)
        board.post(newJob(1))
        board.suspend(2, for: .call(3) { $0.group = "g" }, .call(4))
        board.machine.raise(to: .five)
        try board.restart()
        var want = ClaimNext(board: "default", who: "w1", count: 9)
        want.stepSupport = .steps
        want.minRank = 1
        #expect(board.runAndCheck(.claimNext(want)).jobs.map(\.id.low) == [4, 3] && board.resume() == [1])
    }

    @Test mutating func `each level of calls has room that the levels above can't take`() {
        board = BoardFixture { $0.stepsAtOnce = 2 }
        var settings = BoardSettings()
        settings.maxJobs = 1
        _ = board.run(.configure(board: "default", settings, resets: false))
        board.start(1)
        board.add(1, .call(2), .call(3))
        board.add(1, .call(4))
        #expect(board.record(1, [.call(5)]).code == .quotaExceeded)
        board.suspend(2, for: .call(6), .call(7))
        board.suspend(6, for: .call(8), .call(9))
    }
}
