import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// An older job with a key never runs after a newer one.
@Suite struct VersionTests {
    private var board = BoardFixture()

    private mutating func post(_ number: UInt64, _ conflict: KeyConflict, _ change: (inout NewJob) -> Void = { _ in }) {
        var job = newJob(number, "n", change)
        job.key = "k"
        job.onConflict = conflict
        if conflict == .replace { job.keyUntil = .claimed }
        board.post(job)
    }

    @Test(arguments: [DataFormat.six, .seven]) mutating func `a version that backs off is not retried`(format: DataFormat) {
        board = BoardFixture(format: format)
        post(1, .replace)
        board.start(1)
        _ = board.abandon(jobID(1), failure: "no")
        post(2, .replace)
        board.wait(60_000)
        #expect(board.resume().sorted() == (format == .six ? [1, 2] : [2]))
        guard format == .seven else { return }
        #expect(board[1]?.lastFailure == "superseded" && board.restore(1, nil).code == .duplicate)
    }

    @Test(arguments: [false, true]) mutating func `a version that runs may finish first, but not fail`(fails: Bool) throws {
        post(1, .replace)
        board.start(1)
        post(2, .replace)
        try board.restart()
        #expect(board.resume().isEmpty && board.reasons(2).map(\.kind) == [.olderVersion])
        if fails { _ = board.abandon(jobID(1), failure: "no") } else { board.complete(1) }
        #expect(board.resume() == [2] && board[1]?.state == (fails ? .trashed : .complete))
    }

    @Test mutating func `a trashed version can't come back after a newer one`() {
        post(1, .replace)
        board.start(1)
        board.trash(1)
        post(2, .replace)
        board.complete(2)
        #expect(board.restore(1, nil).code == .duplicate)
    }

    @Test mutating func `supersede waits for the old run and its compensation`() throws {
        post(1, .same) { $0.onTrash = newJob(0, "undo") }
        let claim = board.owner(1, fence: board.start(1, stepSupport: .races)?.fence)
        post(2, .supersede)
        post(3, .supersede)
        let hook = try #require(board[1]?.onTrashJob)
        try board.restart()
        board.wait(1000)
        #expect(board.resume().isEmpty && [1, 2].allSatisfy { board[$0]?.lastFailure == "superseded" })
        _ = board.runAndCheck(.workflow(.windUp(claim, steps: [], hasEnded: true)))
        #expect(board.resume() == [hook.low])
        #expect(board.consume(hook).error == nil && board.resume() == [3])
    }

    private static func version(_ number: UInt64, _ conflict: KeyConflict = .supersede, group: String? = nil) -> NewJob {
        newJob(number) {
            $0.key = "k"
            $0.onConflict = conflict
            $0.group = group
        }
    }

    @Test mutating func `a full group or board has room for the version that supersedes`() {
        var settings = BoardSettings()
        settings.maxJobs = 1
        _ = board.run(.configure(board: "default", settings, resets: false))
        board.setPolicy("g", GroupPolicy(maxJobs: 1))
        board.post(Self.version(1, group: "g"))
        board.post(Self.version(2, group: "g"))
        #expect(board.resume() == [2])
    }

    @Test mutating func `a post can't both supersede a forgotten job and be answered with it`() {
        post(1, .same) { $0.keyMilliseconds = 3_600_000 }
        board.cancel(jobID(1))
        board.purge(1)
        let jobs = [Self.version(2, .same), Self.version(3), Self.version(2, .same)]
        #expect(board.runAndCheck(.post(board: "default", jobs: jobs)).code == .duplicate)
    }

    @Test mutating func `in a fifo group, the compensation of an old version's child goes before the new version`() throws {
        board.setPolicy("g", GroupPolicy(order: .fifo))
        board.post(Self.version(1, group: "g"))
        board.suspend(1, for: .call(2) { $0.onTrash = newJob(0, "undo") { $0.group = "g" } })
        board.post(Self.version(3, group: "g"))
        _ = board.settle()
        let hook = try #require(board[2]?.onTrashJob)
        #expect(board.resume() == [hook.low] && board.consume(hook).error == nil)
        board.wait(1000)
        #expect(board.resume() == [3])
    }

    @Test mutating func `a compensation can call a newer version of its job`() throws {
        post(1, .same) { $0.onTrash = newJob(0, "undo") }
        board.cancel(jobID(1))
        let hook = try #require(board[1]?.onTrashJob)
        #expect(board.resume() == [hook.low])
        let call = NewStep("again", .child(Self.version(2)))
        let request = StepRequest(ClaimCredential(job: hook, who: "w1"), steps: [call], wait: StepWait(["again"], needsAll: true))
        #expect(board.runAndCheck(.workflow(.record(request))).error == nil)
        #expect(board.resume() == [2] && board[1]?.isSuperseded == true)
    }
}
