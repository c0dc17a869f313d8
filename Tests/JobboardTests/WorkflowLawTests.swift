import Jobboard
import JobboardTesting
import Testing

/// Interruptions, concurrent tasks, cancels and restores don't change the path that a handler takes.
@Suite(.timeLimit(.minutes(5))) struct WorkflowLawTests {
    private typealias Context = JobboardWorker.Context

    private struct Wrapped: Error {
        let causes: [any Error]
    }

    private let bench = WorkflowBench()
    private var board: InMemoryJobBoard { bench.board }

    /// Ignores a cancellation, like a request that has been sent.
    private static func hold(until note: String, in notes: Notes) async {
        while !notes.all.contains(note) { await Task.yield() }
    }

    @Test func `in a job with unrecorded errors, waits of one name get the steps with their signals and durations`() async throws
    {
        let id = try await bench.post { (context: Context) -> [String] in
            try await context.sleep("delay", for: .milliseconds(1))
            let second = try await context.waitFor("vote", as: String.self, signal: "b")
            return [second, try await context.waitFor("vote", as: String.self, signal: "a")]
        }
        let steps = [
            NewStep("delay", .sleep(.after(.seconds(86_400)))), NewStep("delay#2", .sleep(.after(.milliseconds(1)))),
            NewStep("vote", .signal("a")), NewStep("vote#2", .signal("b")),
        ]
        try await bench.board.prepare(id, steps: steps, recordsErrors: false)
        for name in ["a", "b"] { try await board.signal(.job(id), name, value: name) }
        board.skipTime(.seconds(1))
        let ended = try await bench.working { try await bench.job(id) { $0.state == .complete || $0.suspension != nil } }
        #expect(try ended.result(as: [String].self) == ["b", "a"])
    }

    @Test(arguments: [false, true])
    func `a loop keeps the order of its signals when its timeouts change`(recordsErrors: Bool) async throws {
        let id = try await bench.post { (context: Context) -> [Int] in
            let one = try await context.waitFor("item", as: Int.self, timeout: .seconds(2))
            return [one, try await context.waitFor("item", as: Int.self, timeout: .seconds(3))]
        }
        let steps = [
            NewStep("item", .signal("item", timeout: .after(.seconds(1)))),
            NewStep("item#2", .signal("item", timeout: .after(.seconds(2)))),
        ]
        try await bench.board.prepare(id, steps: steps, recordsErrors: recordsErrors)
        for value in [1, 2] { try await board.signal(.job(id), "item", value: value) }
        #expect(try await bench.finish(id).result(as: [Int].self) == [1, 2])
    }

    @Test func `children are recognised in any order`() async throws {
        let id = try await bench.post { (context: Context) -> [Int] in
            let numbers = context.job.steps.isEmpty ? [1, 2, 3] : [3, 2, 1]
            return try await context.callAll("part", WorkflowBench.doubles(numbers), as: Int.self)
        }
        #expect(try await bench.finish(id).result(as: [Int].self) == [6, 4, 2])
    }

    @Test func `another child holds the job until that is accepted`() async throws {
        let id = try await bench.post { (context: Context) -> [Int] in
            let numbers = context.job.steps.isEmpty ? [1, 2, 3] : [3, 2, 9]
            return try await context.callAll("part", WorkflowBench.doubles(numbers), as: Int.self)
        }
        let held = try await bench.working { try await bench.job(id) { $0.hold != nil } }
        #expect(held.hold?.reason.hasPrefix("step 'part[0]' has called another task") == true)
        try await board.signal(.job(id), JobStep.acceptedPrefix, json: [])
        #expect(try await bench.finish(id).result(as: [Int].self) == [6, 4, 2])
        #expect(bench.warnings(with: "matches no recorded child").isEmpty)
    }

    @Test(
        arguments: [
            ("", 0x16de_1841_6cae_9cef),
            (#"{"é": [1.0, 0.5], "b": "\u00e9\/\n"}"#, 0xea14_6b09_c7a7_7a39),
            (String(repeating: "1", count: 50), 0x969e_9dff_76b3_eb48),
            (String(repeating: "1", count: 51), 0xc33f_2445_b69c_5ba7),
        ] as [(String, UInt64)])
    func `a child's digest is the one that all libraries compute`(details: String, digest: UInt64) {
        #expect(NewStep("c", calling: NewJob("pack", detailsJSON: Array(details.utf8)), isDetached: false).digest == digest)
    }

    @Test func `waits end while another task works`() async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            async let work: Void = context.step("work") { () -> Void in
                notes.add("begun")
                await Self.hold(until: "ended", in: notes)
            }
            await Self.hold(until: "begun", in: notes)
            try await context.sleep("late", for: .milliseconds(-5))
            let number = try await context.waitFor("number", as: Int.self)
            let doubled = try await context.call("child", NewJob("double", details: number), as: Int.self)
            notes.add("ended")
            try await work
            return doubled
        }
        let done = try await bench.working { () -> Job in
            try await bench.job(id) { $0.steps.contains { $0.name == "number" } }
            try await bench.board.signal(.job(id), "number", value: 4)
            return try await bench.ended(id)
        }
        #expect(try done.result(as: Int.self) == 8)
    }

    @Test func `a cancelled wait leaves its signal to the next one`() async throws {
        let id = try await bench.post { [board, notes = bench.notes] (context: Context) -> Int in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    await Self.hold(until: "begun", in: notes)
                    try await context.waitFor("item")
                }
                try await context.step("work") { () -> Void in
                    notes.add("begun")
                    while try await board.job(context.job.id).steps.isEmpty { await Task.yield() }
                    group.cancelAll()
                    _ = await group.nextResult()
                    try await board.signal(.job(context.job.id), "item", value: 3)
                }
            }
            return try await context.waitFor("item", as: Int.self)
        }
        let ended = try await bench.working { try await bench.job(id) { $0.state == .complete || $0.suspension != nil } }
        #expect(try ended.result(as: Int.self) == 3)
    }

    @Test func `a signal of the wrong type can be skipped, and one that is left is logged`() async throws {
        let id = try await bench.post { (context: Context) -> Int in
            while true {
                do { return try await context.waitFor("item", as: Int.self) } catch is JobboardError {}
            }
        }
        try await bench.board.signal(.job(id), "item", value: "one")
        for value in [2, 3] { try await bench.board.signal(.job(id), "item", value: value) }
        #expect(try await bench.finish(id).result(as: Int.self) == 2)
        #expect(bench.warnings(with: "not received").count == 1)
    }

    @Test func `compensation waits for the step of a cancelled run, and sees it`() async throws {
        bench.worker.register(onTrash: "refund", Int.self) { [notes = bench.notes] _, trashed, _ in
            notes.add("refund \(try trashed.result(ofStep: "charge", as: Int.self) ?? 0)")
        }
        var job = try NewJob("flow", details: 7)
        job.onTrash = NewJob("refund")
        let id = try await bench.post(job) { [board, notes = bench.notes] (context: Context) -> Int in
            try await context.step("charge") { () -> Int in
                try await board.cancel(context.job.id)
                return 42
            }
            notes.add("shipped")
            return 0
        }
        try await bench.working { () -> Void in
            let hook = try #require(try await bench.ended(id).onTrashJob)
            #expect(try await bench.ended(hook).state == .complete)
        }
        #expect(bench.notes.all == ["refund 42"])
    }

    @Test func `compensation waits for a cancelled child without steps, and no longer`() async throws {
        bench.worker.register(onTrash: "refund", Int.self) { [notes = bench.notes] _, _, _ in notes.add("refund") }
        bench.worker.register("charge", Int.self) { [board, notes = bench.notes] (_: Int, context: Context) -> Void in
            try await board.cancel(try #require(context.job.calledBy).id)
            while (try? await board.job(context.job.id))?.state == .claimed { await Task.yield() }
            notes.add("charge")
        }
        var job = try NewJob("flow", details: 7)
        job.onTrash = NewJob("refund")
        let id = try await bench.post(job) { (context: Context) -> Int in
            try await context.call("pay", NewJob("charge", details: 1))
            return 0
        }
        try await bench.working { () -> Void in
            let hook = try #require(try await bench.ended(id).onTrashJob)
            #expect(try await bench.ended(hook).state == .complete)
        }
        #expect(bench.notes.all == ["charge", "refund"])
    }

    @Test(arguments: [false, true])
    func `a restore reopens the timeout that has ended the job, but not a handled one`(isWrapped: Bool) async throws {
        var job = try NewJob("flow", details: 7)
        job.maxFailures = 1
        let id = try await bench.post(job) { (context: Context) -> Int in
            do { try await context.waitFor("hint", timeout: .zero) } catch is JobboardWorker.SignalTimedOut {}
            do {
                return try await context.waitFor("approval", as: Int.self, timeout: .zero)
            } catch let late as JobboardWorker.SignalTimedOut where isWrapped {
                throw Wrapped(causes: [late])
            }
        }
        #expect(try await bench.finish(id).state == .trashed)
        try await board.restore(id)
        #expect(try await board.steps(of: id).map(\.state) == [.timedOut, .reopened])
    }

    @Test func `the backoff under a default limit starts again after a new step`() async throws {
        let options = JobboardWorker.HandlerOptions(backoff: .init(first: .seconds(100), longest: .seconds(10_000)))
        bench.worker.register("flaky", Int.self, options: options) { (_: Int, context: Context) -> Void in
            try await context.step("step \(context.job.failures)") {}
            throw Wrapped(causes: [])
        }
        var job = try NewJob("flaky", details: 1)
        job.maxFailures = 20
        job.isMaxFailuresDefault = true
        let id = try await board.post(job).job.id
        try await bench.working { () -> Void in
            for failures in 1...3 {
                let failed = try await bench.job(id) { $0.failures == failures }
                #expect(try #require(failed.notBefore) <= failed.lastModified.adding(milliseconds: 100_000))
                board.skipTime(.seconds(failures < 3 ? 400 : 0))
            }
        }
    }
}
