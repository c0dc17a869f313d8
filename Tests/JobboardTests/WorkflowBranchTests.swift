import Jobboard
import JobboardTesting
import Testing

/// Waits whose names repeat, and waits beside other tasks.
@Suite(.timeLimit(.minutes(5))) struct WorkflowBranchTests {
    private typealias Context = JobboardWorker.Context

    private struct Declined: Error {}

    private let bench = WorkflowBench()
    private var board: InMemoryJobBoard { bench.board }

    @Test func `a loop in a task keeps its order if a computed timeout equals a later one`() async throws {
        let id = try await bench.post { (context: Context) -> [Int] in
            let timeout = Duration.seconds(context.job.steps.isEmpty ? 9 : 8)
            @Sendable func loop() async throws -> [Int] {
                let one = try await context.waitFor("vote", as: Int.self, timeout: timeout)
                return [one, try await context.waitFor("vote", as: Int.self, timeout: timeout)]
            }
            async let votes = loop()
            return try await votes
        }
        let done = try await bench.working { () -> Job in
            for (step, value) in [("vote", 1), ("vote#2", 2)] {
                try await bench.suspended(id, at: step)
                try await board.signal(.job(id), "vote", value: value)
            }
            return try await bench.ended(id)
        }
        #expect(try done.result(as: [Int].self) == [1, 2])
    }

    @Test(arguments: [false, true]) func `a name may look like the repeat of another`(recordsErrors: Bool) async throws {
        let id = try await bench.post { (context: Context) -> [Int] in
            let one = try await context.waitFor("order#17", as: Int.self, signal: "paid")
            return [one, try await context.waitFor("order", as: Int.self, signal: "paid")]
        }
        try await bench.board.prepare(id, steps: [NewStep("order#17", .signal("paid"))], recordsErrors: recordsErrors)
        for value in [1, 2] { try await board.signal(.job(id), "paid", value: value) }
        #expect(try await bench.finish(id).result(as: [Int].self) == [1, 2])
    }

    @Test func `a sleep that was never recorded leaves the next one its step`() async throws {
        let id = try await bench.post { (context: Context) -> Int in
            try await context.sleep("nap", for: .seconds(5))
            return 1
        }
        try await bench.board.prepare(id, steps: [NewStep("nap#2", .sleep(.after(.seconds(60))))])
        let waiting = try await bench.working { try await bench.job(id) { $0.suspension != nil } }
        #expect(waiting.suspension?.step.name == "nap")
    }

    @Test func `a run does not take the cancel of its job for the failure of a child`() async throws {
        var job = try NewJob("flow", details: 7)
        job.onTrash = NewJob("double", detailsJSON: Array("1".utf8))
        let id = try await bench.post(job) { [board, notes = bench.notes] (context: Context) -> Int in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    while notes.all.isEmpty { await Task.yield() }
                    do {
                        try await context.call("child", NewJob("idle"), board: "unserved")
                    } catch is JobboardWorker.ChildFailed {
                        notes.add("fallback")
                    }
                }
                try await context.step("work") { () -> Void in
                    notes.add("begun")
                    while try await board.job(context.job.id).steps.isEmpty { await Task.yield() }
                    try await board.cancel(context.job.id)
                    // Time for several polls, which must have no effect.
                    try await Task.sleep(for: .milliseconds(200))
                }
            }
            return 0
        }
        try await bench.working { () -> Void in
            let hook = try #require(try await bench.ended(id).onTrashJob)
            try await bench.ended(hook)
        }
        #expect(bench.notes.all == ["begun"])
    }

    @Test func `a job whose step fails while it waits for another task's wait is suspended`() async throws {
        var job = try NewJob("flow", details: 7)
        job.maxFailures = 1
        let id = try await bench.post(job) { (context: Context) -> Int in
            async let number = context.waitFor("go", as: Int.self)
            async let work: Void = context.step("work") { () -> Void in throw Declined() }
            let value = try await number
            try await work
            return value
        }
        let waiting = try await bench.working { try await bench.suspended(id, at: "go") }
        #expect(waiting.failures == 0)
    }

    @Test func `branches that wake one after the other don't keep a run going until its time limit`() async throws {
        var job = try NewJob("flow", details: 7)
        job.maxRun = .seconds(12)
        let notes = bench.notes
        @Sendable func until(_ note: String) async { while !notes.all.contains(note), !Task.isCancelled { await Task.yield() } }
        let id = try await bench.post(job) { (context: Context) -> Int in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    try await context.step("first") { () -> Void in
                        notes.add("first")
                        await until("second")
                    }
                    if context.job.steps.isEmpty { notes.add("alone") }
                }
                group.addTask {
                    await until("first")
                    try await context.sleep("short", for: .seconds(1))
                    try await context.step("second") { () -> Void in
                        notes.add("second")
                        await until("late")
                        // Time for several polls, which must have no effect.
                        try await Task.sleep(for: .milliseconds(200))
                    }
                }
                group.addTask {
                    await until("first")
                    try await context.sleep("long", for: .seconds(7))
                    try await context.step("third") { notes.add(context.job.steps.isEmpty ? "same run" : "next run") }
                }
                try await group.waitForAll()
            }
            return 0
        }
        let done = try await bench.working { () -> Job in
            try await bench.job(id) { $0.steps.count == 2 }
            board.clock.advance(by: .seconds(1))
            await until("alone")
            board.clock.advance(by: .seconds(6))
            notes.add("late")
            return try await bench.ended(id)
        }
        #expect(done.state == .complete)
        #expect(notes.all == ["first", "second", "alone", "late", "next run"])
    }
}
