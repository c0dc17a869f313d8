import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct WorkflowLimitTests {
    private var board = BoardFixture()

    private func code(_ steps: [NewStep], wait: StepWait? = nil) -> JobboardError.Code? {
        board.machine.validator.validate(.workflow(.record(StepRequest(board.owner(1), steps: steps, wait: wait))))?.code
    }

    private func code(hook change: (inout NewJob) -> Void) -> JobboardError.Code? {
        var job = newJob(1)
        job.onTrash = newJob(0, "undo", change)
        return board.machine.validator.validate(.post(board: "b", jobs: [job]))?.code
    }

    @Test func `the arguments of a record are checked`() {
        let many = (0...1000).map { NewStep.value("s\($0)") }
        #expect(code(Array(many.dropLast()), wait: StepWait(many.dropLast().map(\.name))) == nil)
        let invalid: [[NewStep]] = [
            [], many, [.value("a"), .value("a")], [.value("")], [.value("a\n")], [.value(String(repeating: "a", count: 256))],
            [.value("a", "{")], [.wait("a", for: "")], [.sleep("a", .max)], [.wait("a", timeout: .max)],
            [NewStep("a", .sleep(.at(JobTimestamp(milliseconds: -1))))], [.call(2) { $0.name = "" }],
        ]
        for (number, steps) in invalid.enumerated() { #expect(code(steps) == .invalidArgument, "\(number)") }
        for names in [[], [""], many.map(\.name)] { #expect(code([], wait: StepWait(names)) == .invalidArgument) }
        #expect(code([.value("a", jsonText(bytes: 1 << 20))]) == nil)
        #expect(code([.value("a", jsonText(bytes: 1 << 20 + 1))]) == .tooLarge)
    }

    @Test mutating func `a signal has a name, and JSON of at most 64 KiB`() {
        board.post(newJob(1))
        #expect(board.signal(1, "go", jsonText(bytes: 64 << 10)).error == nil)
        #expect(board.signal(1, "go", jsonText(bytes: 64 << 10 + 1)).code == .tooLarge)
        #expect(board.signal(1, "go", "{").code == .invalidArgument)
        #expect(board.signal(1, "").code == .invalidArgument)
    }

    @Test func `a hook has no key, dependencies or hook, and at most 256 KiB of details`() {
        #expect(code { $0.details = Array(jsonText(bytes: 256 << 10).utf8) } == nil)
        #expect(code { $0.details = Array(jsonText(bytes: 256 << 10 + 1).utf8) } == .tooLarge)
        let changes: [(inout NewJob) -> Void] = [
            { $0.key = "k" }, { $0.after = [jobID(2)] }, { $0.afterGroup = "g" }, { $0.onTrash = newJob(0) }, { $0.name = "" },
        ]
        for change in changes { #expect(code(hook: change) == .invalidArgument) }
    }

    @Test mutating func `a job has room for 10,000 steps, and a full one can still be suspended`() {
        board.start(1)
        for part in 0..<10 {
            let request = StepRequest(board.owner(1), steps: (0..<1000).map { NewStep.value("\(part).\($0)") })
            #expect(board.run(.workflow(.record(request))).error == nil)
        }
        let more = StepRequest(board.owner(1), steps: [.value("more")])
        #expect(board.run(.workflow(.record(more))).code == .tooLarge)
        #expect(board.record(1, [.value("0.0")], wait: StepWait(["9.999"])).error == nil)
    }

    @Test mutating func `a step counts 96 bytes and its texts`() {
        board = BoardFixture { $0.stepBytes = 400 }
        board.start(1)
        board.add(1, .wait("w"), .call(2))
        #expect(board.record(1, [.value("a", jsonText(bytes: 100))]).code == .tooLarge)
        board.add(1, .value("a", jsonText(bytes: 99)))
        #expect(board[1]?.steps.map(\.byteCount) == [99, 105, 196])
    }

    @Test(arguments: [false, true]) mutating func `signals leave room for the step that is running`(byBytes: Bool) {
        board = BoardFixture { if byBytes { $0.stepBytes = 64 * 98 } else { $0.steps = 64 } }
        board.start(1)
        for _ in 0..<63 { #expect(board.signal(1, "go").error == nil) }
        #expect(board.signal(1, "go").code == .tooLarge)
        board.add(1, NewStep("a", .unstored))
    }

    @Test(arguments: [false, true]) mutating func `a full inbox refuses only signals that no wait takes`(byBytes: Bool) {
        board = BoardFixture { if byBytes { $0.inboxBytes = 2 * 101 } else { $0.inboxSignals = 2 } }
        board.suspend(1, for: .wait("w"))
        for _ in 0..<2 { #expect(board.signal(1, "other").error == nil) }
        #expect(board.signal(1, "other").code == .quotaExceeded)
        #expect(board.signal(1, "go", "1").error == nil)
    }

    @Test mutating func `pending waits and the callers of one job are bounded`() {
        board = BoardFixture {
            $0.stepsAtOnce = 2
            $0.callers = 2
        }
        board.start(1)
        board.add(1, .wait("a"), .sleep("b", 10))
        #expect(board.record(1, [.wait("c")]).code == .tooLarge)
        board.wait(10)
        board.add(1, .wait("c"), .call(2))
        board.add(1, NewStep("again", .child(newJob(2))))
        #expect(board.record(1, [NewStep("once more", .child(newJob(2)))]).code == .quotaExceeded)
    }

    @Test mutating func `an exchange looks for a bounded number of names, also if its records change nothing`() {
        board = BoardFixture { $0.exchangeBytes = 2 * 64 * 100 }
        let request = StepRequest(board.owner(1), steps: (0..<100).map { NewStep.value("s\($0)") })
        board.start(1)
        for _ in 0..<2 {
            let outcomes = board.run(.exchange(Array(repeating: .workflow(.record(request)), count: 3))).outcomes
            #expect(outcomes.map { $0.error?.reason } == [nil, nil, .exchangeFull])
        }
    }

    @Test mutating func `format 3 keeps its sizes`() {
        board = BoardFixture(format: .three)
        board.post(newJob(1), newJob(2))
        _ = board.claim(jobID(1))
        let large = jsonText(bytes: 256 << 10 + 1)
        let post = Command.post(board: "default", jobs: [newJob(4) { $0.details = Array(large.utf8) }])
        #expect(board.run(post).error?.message == "the details may have 262144 bytes, not 262145")
        #expect(board.consume(jobID(1), result: large).code == .tooLarge)
        board.machine.raise(to: .four)
        #expect(board.run(post).error == nil)
        #expect(board.consume(jobID(1), result: large).error == nil)
    }

    @Test mutating func `a snapshot with a workflow that no commands lead to is refused`() throws {
        board.start(1)
        board.add(1, .value("a"))
        board.suspend(1, for: .wait("w"), .call(2))
        func rebuild(_ change: (inout [SavedJob]) -> Void) throws -> UInt64 {
            try board.rebuilt(picking: { if case .job(let job) = $0 { job } else { nil } }, as: SavedPart.job, change)
        }
        #expect(try rebuild { _ in } == Fingerprint.of(board.machine))
        #expect(throws: BrokenInvariant.self) { _ = try rebuild { $0[0].isReady = true } }
        // Each keeps the accounted size, which is checked too.
        let changes: [(inout JobWorkflow.Values) -> Void] = [
            { $0.hasWaited = false }, { $0.suspension?.awaited = [2, 1] }, { $0.suspension?.awaited = [1, 9] },
            { $0.suspension?.count = 1 }, { $0.steps[2].state = .done }, { $0.steps[0].state = .pending },
            { $0.steps[0].isReferenced = true }, { $0.omitted = 1 },
            { $0.steps[2].subject = .child(JobLink(board: "default", id: jobID(3), position: 2)) },
        ]
        for (number, change) in changes.enumerated() {
            #expect(throws: BrokenInvariant.self, "change \(number)") { _ = try rebuild { $0[0].job.changeWorkflow(change) } }
        }
    }
}
