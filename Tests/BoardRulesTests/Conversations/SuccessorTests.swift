import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct SuccessorTests {
    var board = BoardFixture()

    /// Job 1 has read the signal that started it, and is running.
    private mutating func begin(_ change: (inout NewJob) -> Void = { _ in }) {
        board.say("1", as: 1, change)
        board.start(1, stepSupport: .attempts)
        board.add(1, .wait("first"))
    }

    private func successor() throws -> Job {
        let id = try #require(try board.entries(1).last?.successor)
        return try #require(board.machine.job(id))
    }

    private func values(of job: Job?) -> [String] { (job?.signals ?? []).map { String(decoding: $0.value, as: UTF8.self) } }

    @Test mutating func `the first unread post starts a successor, with the key and the posted signals in order`() throws {
        begin()
        #expect(board.say("2", as: 2) { $0.details = Array("[2]".utf8) }.duplicates == [true])
        board.signal(1, "go", "9")
        board.say("3", as: 3)
        try board.restart()
        board.complete(1)
        let next = try successor()
        #expect(values(of: next) == ["2", "3"] && next.details == Array("[2]".utf8) && board[1]?.lostSignals == 1)
        #expect(board.say("4", as: 4).job?.id == next.id)
    }

    @Test mutating func `no quota or pause refuses a successor`() throws {
        board.setPolicy("g", GroupPolicy(maxJobs: 1))
        begin { $0.group = "g" }
        board.say("2", as: 2) { $0.group = "g" }
        _ = board.run(.pause(PauseRequest(board: "default", flow: .posts)))
        #expect(board.runAndCheck(.consume(board.owner(1), result: nil, followUps: [newJob(5) { $0.group = "g" }])).error == nil)
        #expect(try successor().group == "g" && successor().state == .unclaimed)
    }

    @Test mutating func `a signal that a race has taken and the run has not read goes on, before later ones`() throws {
        begin()
        var race = StepRequest(board.owner(1), steps: [.wait("a"), .sleep("b", 9000)])
        race.isRace = true
        _ = board.runAndCheck(.workflow(.record(race)))
        board.say("2", as: 2)
        board.say("3", as: 3)
        board.returnSignals(1, "a")
        board.returnSignals(1, "a")
        try board.restart()
        #expect(board[1]?.steps.map(\.state) == [.done, .reopened, .reopened])
        board.complete(1)
        #expect(try values(of: successor()) == ["2", "3"])
    }

    @Test mutating func `after a run has given up its waits, they take no signal`() throws {
        begin()
        board.add(1, .wait("a"))
        board.returnSignals(1, "a")
        board.say("2", as: 2)
        board.complete(1)
        #expect(try values(of: successor()) == ["2"])
    }

    @Test mutating func `a job that is full of steps still passes on what it has not read`() throws {
        var limits = BoardLimits()
        limits.steps = 2
        board = BoardFixture(limits: limits)
        begin()
        board.add(1, .wait("a"))
        board.say("2", as: 2)
        board.returnSignals(1, "a")
        try board.restart()
        board.complete(1)
        #expect(try values(of: successor()) == ["2"])
    }

    @Test(arguments: [false, true])
    mutating func `more unread signals than a request has steps go on in their order`(continues: Bool) throws {
        begin()
        let names = (0..<1100).map { "w\($0)" }
        for (number, name) in names.enumerated() {
            let post = SignalRequest(
                board: "default", to: .post(newJob(2) { $0.key = "chat" }), name: "go", value: Array("\(number)".utf8))
            _ = board.run(.workflow(.record(StepRequest(board.owner(1), steps: [.wait(name)]))))
            _ = board.run(.workflow(.send(post)))
        }
        var want = StepRequest(board.owner(1), steps: [])
        want.unread = names
        let command: WorkflowCommand = continues ? .continueWith(board.owner(1), details: [], unread: names) : .record(want)
        #expect(board.runAndCheck(.workflow(command)).error == nil)
        try board.restart()
        if continues { board.start(1, stepSupport: .attempts) }
        board.complete(1)
        try board.restart()
        #expect(try values(of: successor()) == names.indices.map { "\($0)" })
    }

    @Test mutating func `an unread signal keeps its post when its job continues`() throws {
        begin()
        board.add(1, .wait("a"))
        board.say("2", as: 2)
        _ = board.runAndCheck(.workflow(.continueWith(board.owner(1), details: [], unread: ["a"])))
        try board.restart()
        board.start(1, stepSupport: .attempts)
        board.complete(1)
        #expect(try values(of: successor()) == ["2"] && successor().state == .unclaimed)
    }

    @Test mutating func `a job that reads none of its first signals has a successor in the trash, without a hook`() throws {
        board.say("1", as: 1) { $0.onTrash = newJob(0, "undo") }
        board.complete(1)
        let next = try successor()
        #expect(next.state == .trashed && next.onTrashJob == nil && values(of: next) == ["1"])
        #expect(board.resume() == [])
    }

    @Test mutating func `a follow-up with the key takes the signals, unless it does other work`() throws {
        for name in ["n", "other"] {
            board = BoardFixture()
            begin()
            board.say("2", as: 2)
            _ = board.runAndCheck(.consume(board.owner(1), result: nil, followUps: [newJob(5, name) { $0.key = "chat" }]))
            let next = try successor()
            #expect(values(of: next) == ["2"] && next.name == "n" && (next.id == jobID(5)) == (name == "n"))
        }
    }

    @Test mutating func `a cancelled job keeps its signals, and starts nothing`() {
        begin()
        board.say("2", as: 2)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        #expect(values(of: board[1]) == ["2"] && board.resume() == [])
    }
}
