import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct OutputTests {
    var board = BoardFixture()

    private mutating func limit(_ change: (inout BoardLimits) -> Void) {
        var limits = BoardLimits()
        change(&limits)
        board = BoardFixture(limits: limits)
    }

    @Test mutating func `a repeated batch adds only its new values, and a gap is told once`() throws {
        board.start(1)
        board.emit(1, "0", "1")
        board.emit(1, "1", "2", first: 1)
        board.emit(1, "0")
        board.emit(1, first: 5)
        board.emit(1, "7", first: 7)
        #expect(try board.shown(1) == ["0", "1", "2", "dropped", "7"])
        #expect(board.events.isEmpty)
    }

    @Test mutating func `a late copy of a final batch leaves later values open`() throws {
        board.start(1)
        board.emit(1, "0", isFinal: true)
        board.emit(1, "1", first: 1)
        board.emit(1, "0", isFinal: true)
        _ = board.abandon(jobID(1))
        board.start(1)
        #expect(try board.shown(1) == ["0"])
    }

    @Test mutating func `a worker that has lost its claim emits nothing`() throws {
        let fence = board.start(1)?.fence
        _ = board.abandon(jobID(1))
        #expect(board.emit(1, "0").code == .notClaimed)
        board.start(1)
        let stale = EmitRequest(board.owner(1, fence: fence), first: 0, values: [.init("t", json: Array("0".utf8))])
        #expect(board.run(.workflow(.emit(stale))).code == .staleFence)
        #expect(try board.shown(1) == [])
    }

    @Test mutating func `a failed attempt voids its values, but neither its log nor another step's`() throws {
        board.start(1, stepSupport: .attempts)
        board.emit(1, "0", in: "a")
        board.emit(1, "1", first: 1, in: "b")
        board.emit(1, "2", first: 2, topic: OutputEntry.logTopic, in: "a")
        board.fail(1, "a")
        board.emit(1, "3", first: 3, in: "a")
        board.add(1, .value("a"), .value("b"))
        board.complete(1)
        #expect(try board.shown(1) == ["1", "2", "3", "end"])
        #expect(try board.entries(1).filter { $0.kind == .value }.map(\.attempt) == [1, 1, 1, 2])
    }

    @Test mutating func `a restore from a step voids what its later steps and marks stand for, in this round alone`() throws {
        board.start(1, stepSupport: .attempts)
        board.emit(1, "0", in: "b")
        _ = board.runAndCheck(.workflow(.continueWith(board.owner(1), details: [], unread: [])))
        board.start(1, stepSupport: .attempts)
        board.emit(1, "1", counts: "[1]")
        board.add(1, .value("a"))
        board.emit(1, "2", first: 1, in: "b")
        board.add(1, .value("b"))
        board.emit(1, "3", first: 2, counts: "[2]")
        board.add(1, .value("c"))
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        try board.restart()
        board.restore(1, .fromStep("b"))
        #expect(try board.shown(1) == ["0", "1"])
        #expect(board[1]?.steps.map { $0.isInternal ? String(decoding: $0.value, as: UTF8.self) : $0.name } == ["[1]", "a"])
    }

    @Test mutating func `values without room for their mark become void, since the next run emits them again`() throws {
        limit { $0.steps = 1 }
        board.start(1)
        board.emit(1, "0", counts: "[1]")
        board.suspend(1, for: .sleep("a", 0))
        board.start(1)
        #expect(try board.shown(1) == [] && board[1]?.steps.count == 1)
    }

    @Test mutating func `beyond a job's budget the oldest values go, and only who has missed them is told`() throws {
        limit { $0.jobOutputBytes = 70 }
        board.start(1)
        board.emit(1, "0")
        let cursor = try #require(try board.entries(1).last?.position)
        board.emit(1, "1", "2", first: 1)
        #expect(try board.shown(1) == ["dropped", "1", "2"])
        #expect(try board.shown(1, after: cursor) == ["1", "2"])
    }

    @Test mutating func `the board with the most output makes room for the others`() throws {
        limit { $0.outputBytes = 140 }
        board.post(newJob(1), board: "quiet")
        board.start(1)
        board.emit(1, "0")
        board.start(2)
        board.emit(2, "1", "2", "3", "4", "5")
        #expect(try board.shown(1) == ["0"] && board.shown(2) == ["dropped", "3", "4", "5"])
    }

    @Test mutating func `a run can void the values of a step that has failed without a record`() throws {
        board.start(1)
        board.emit(1, "0", in: "inner")
        board.emit(1, "0", first: 1, topic: EmitRequest.voidTopic, in: "inner")
        board.emit(1, "1", first: 2, in: "inner")
        board.emit(1, "0", first: 1, topic: EmitRequest.voidTopic, in: "inner")
        #expect(try board.shown(1) == ["1"])
    }

    @Test mutating func `a bad value refuses its batch, and loses nothing else`() throws {
        board.start(1)
        board.emit(1, "0")
        #expect(board.emit(1, "1", jsonText(bytes: (64 << 10) + 1), first: 1).code == .tooLarge)
        #expect(board.emit(1, "{", first: 1).code == .invalidArgument)
        #expect(board.emit(1, "1", first: 1, topic: "$own").code == .invalidArgument)
        #expect(board.emit(1, "1", first: .max).code == .invalidArgument)
        #expect(board.emit(1, "1", first: 1).error == nil)
        #expect(try board.shown(1) == ["0", "1"])
    }

    @Test mutating func `output outlasts a job that its board doesn't keep, for a minute`() throws {
        var settings = BoardSettings()
        settings.keepComplete = 0
        _ = board.run(.configure(board: "default", settings, resets: false))
        board.start(1)
        board.emit(1, "0")
        board.wait(1)
        board.complete(1)
        try board.restart()
        #expect(try board[1] == nil && board.shown(1) == ["0", "end"])
        board.wait(60_000)
        #expect(try board.shown(1) == [])
    }

    @Test mutating func `output and answers go when the archive drops their job, since no purge could find it then`() throws {
        limit { $0.completedJobs = 1 }
        var plan = ArchivePlan()
        plan.limits = [ArchivePlan.Limits(node: 1, bytes: 1 << 30, age: .max)]
        board.machine.adopt(plan, for: .finished)
        board.start(1)
        board.ask(1, "r")
        board.emit(1, "0")
        board.wait(1)
        board.complete(1)
        board.complete(2)
        board.wait(60_000)
        try board.restart()
        #expect(try board[1] == nil && board.shown(1) == ["0", "end"] && board.status("r")?.state == .unanswered)
        plan.begin(at: board.machine.lastPosition)
        board.machine.adopt(plan, for: .finished)
        #expect(try board.shown(1) == [] && board.status("r") == nil)
        board.machine.eraseDeletedConversations()
        #expect(board.machine.conversationBytes == 0)
    }

    @Test mutating func `under a small memory limit, output and answers keep to their parts of it`() throws {
        board.start(1)
        for number in 0..<10 { board.ask(1, "r\(number)") }
        board.complete(1)
        board.start(2)
        var want = EmitRequest(board.owner(2), first: 0, values: Array(repeating: .init("t", json: [49]), count: 100))
        want.memoryLimit = 8000
        _ = board.runAndCheck(.workflow(.emit(want)))
        #expect(try board.machine.outputBytes <= 2000 && board.shown(2).first == "dropped")
        #expect(board.machine.conversationBytes <= 3000 && board.status("r0") == nil && board.status("r9") != nil)
    }

    @Test mutating func `a checkpoint clears the marks, since the next run would skip new values for them`() {
        board.start(1, stepSupport: .attempts)
        board.emit(1, "0", counts: "[1]")
        board.add(1, .value("a"))
        board.emit(1, first: 1, isFinal: true)
        #expect(board[1]?.steps.map { $0.isInternal ? String(decoding: $0.value, as: UTF8.self) : $0.name } == ["{}", "a"])
    }

    @Test mutating func `a restore warns a follower of values that are too old to be voided`() throws {
        limit { $0.jobOutputBytes = 120 }
        board.start(1, stepSupport: .attempts)
        board.emit(1, "0", in: "a")
        board.add(1, .value("a"))
        board.emit(1, "1", "2", "3", "4", first: 1, topic: OutputEntry.logTopic)
        let cursor = try #require(try board.entries(1).last?.position)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        board.restore(1, .afresh)
        #expect(try board.shown(1, after: cursor) == ["dropped"])
    }

    @Test mutating func `a follower that has read beyond a restored backup is told so once`() throws {
        board.start(1)
        board.emit(1, "0")
        let backup = board
        board.emit(1, "1", first: 1)
        let cursors = try board.entries(1).map(\.position)
        board = backup
        board.machine.conversations.counters.last = 1000
        board.emit(1, "2", first: 1)
        #expect(try board.shown(1, after: cursors[0]) == ["2"] && board.shown(1, after: cursors[1]) == ["dropped", "2"])
        #expect(try board.shown(1, after: board.entries(1, after: cursors[1])[0].position) == ["2"])
    }

    @Test mutating func `a purge deletes the output, so that another job with the id has none`() throws {
        board.start(1)
        board.emit(1, "0")
        board.complete(1)
        #expect(board.runAndCheck(.purge(board: "default", job: jobID(1))).error == nil)
        #expect(board.machine.conversationBytes == 0)
        board.complete(1)
        #expect(try board.shown(1) == ["end"])
    }

    @Test mutating func `an older format has no output`() {
        board = BoardFixture(format: .six)
        board.start(1)
        #expect(board.emit(1, "0").code == .unsupported && board.say("0", as: 2).code == .unsupported)
    }
}
