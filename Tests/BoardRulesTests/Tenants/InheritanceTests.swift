import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// What children, follow-ups and `on_trash` jobs take from the job that posts them.
@Suite struct InheritanceTests {
    private var board = BoardFixture()

    private static func customers(_ number: UInt64) -> NewJob {
        newJob(number) {
            $0.group = "c"
            $0.tags = ["customer:7"]
            $0.priority = .high
        }
    }

    @Test mutating func `a child takes what it doesn't name`() throws {
        board.post(Self.customers(1))
        board.start(1)
        board.add(1, .call(2) { $0.tags = ["own"] }, .call(3) { $0.priority = .normal }, .call(4) { $0.group = "d" })
        board.add(1, .call(5) { $0.inherits = false })
        #expect(board.record(1, [.call(6)], on: "other").error == nil)
        try board.restart()
        #expect((2...6).map { board[$0]?.priority } == [.high, .normal, .high, .normal, .high])
        #expect((2...6).map { board[$0]?.group } == ["c", "c", "d", nil, nil])
        #expect([2, 5, 6].map { board[$0]?.tags } == [["customer:7", "own"], [], ["customer:7"]])
    }

    @Test mutating func `follow-ups and hooks take the tags alone, and no call is refused for them`() {
        var job = Self.customers(1)
        job.onTrash = newJob(0, "undo")
        board.post(job, Self.customers(2))
        board.start(2)
        let full = (1...8).map { "t\($0)" }
        #expect(board.consume(jobID(2), followUps: [newJob(3), newJob(4) { $0.tags = full }]).error == nil)
        board.cancel(jobID(1))
        let hook = board[1]?.onTrashJob.flatMap { board.machine.job($0) }
        #expect([board[3], hook].allSatisfy { $0?.tags == ["customer:7"] && $0?.group == nil && $0?.priority == .normal })
        #expect(board[4]?.tags == full)
    }

    @Test mutating func `an inherited group limits running, but not the order or the number of jobs`() {
        board.setPolicy("c", GroupPolicy(running: 1, order: .fifo, maxJobs: 2))
        board.post(Self.customers(1), Self.customers(2))
        board.suspend(1, for: .call(3), .call(4))
        #expect(board.resume() == [3])
        board.complete(3)
        #expect(board.resume() == [4])
        board.complete(4)
        #expect(board.resume() == [1])
    }

    @Test mutating func `the children of a fan-in's parts are not its parents`() {
        board.post(1...2, group: "parts")
        board.post(newJob(3) { $0.afterGroup = "parts" })
        board.start(1)
        board.add(1, .call(4), .call(5, isDetached: true))
        for number: UInt64 in [4, 1, 2] { board.complete(number) }
        #expect(board.parents(3) == [1, 2] && board.resume().sorted() == [3, 5])
    }

    @Test mutating func `a job from before format 7 passes nothing on`() throws {
        board = BoardFixture(format: .six)
        board.post(Self.customers(1))
        board.machine.raise(to: .seven)
        try board.restart()
        board.suspend(1, for: .call(2))
        #expect(board[2]?.priority == .normal && board[2]?.group == nil && board[2]?.tags == [])
    }
}
