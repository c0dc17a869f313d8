import Jobboard
import JobboardTesting
import Metrics
import MetricsTestKit
import Testing

/// Sleeps, signals, children and `onTrash` in handlers.
@Suite(.timeLimit(.minutes(5))) struct WorkflowTests {
    private typealias Context = JobboardWorker.Context

    private let bench = WorkflowBench()
    private var board: InMemoryJobBoard { bench.board }

    @Test func `a sleeping job holds no claim, and resuming is no new attempt`() async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            let paid = try await context.step("charge") { () -> Int in
                notes.add("charge")
                return 42
            }
            try await context.sleep("rest", for: .seconds(86_400))
            try await context.sleep("rest", until: context.job.createdOn.adding(milliseconds: 3 * 86_400_000))
            return paid
        }
        let done = try await bench.working { () -> Job in
            let asleep = try await bench.suspended(id, at: "rest")
            #expect(asleep.state == .unclaimed && asleep.steps.map(\.name) == ["charge", "rest"])
            board.skipTime(.seconds(86_399))
            #expect(try await board.job(id).suspension?.step.name == "rest")
            board.skipTime(.seconds(1))
            try await bench.suspended(id, at: "rest#2")
            board.skipTime(.seconds(2 * 86_400))
            return try await bench.ended(id)
        }
        #expect(try done.result(as: Int.self) == 42)
        #expect(done.claims == 1 && done.failures == 0 && done.lostClaims == 0 && bench.notes.all == ["charge"])
    }

    @Test func `a loop takes each signal once and in order, and those in the inbox without suspending`() async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> [Int] in
            notes.add("run")
            var all: [Int] = []
            while let next = try await context.waitFor("item", as: Int?.self) { all.append(next) }
            return all
        }
        try await board.signal(.job(id), "item", value: 1)
        try await board.signal(.job(id), "another", value: 9)
        try await board.signal(.job(id), "item", value: 2)
        let done = try await bench.working { () -> Job in
            let waiting = try await bench.suspended(id, at: "item#3")
            #expect(waiting.signals.map(\.name) == ["another"] && bench.notes.all.count == 1)
            #expect(try waiting.result(ofStep: "item#2", as: Int.self) == 2)
            try await board.signal(.job(id), "item", value: 3)
            try await bench.suspended(id, at: "item#4")
            try await board.signal(.job(id), "item")
            return try await bench.ended(id)
        }
        #expect(try done.result(as: [Int].self) == [1, 2, 3])
    }

    @Test func `a wait that has timed out stays so when its signal comes late`() async throws {
        let id = try await bench.post { (context: Context) -> String in
            do {
                return try await context.waitFor("ask", as: String.self, signal: "approval", timeout: .seconds(60))
            } catch let late as JobboardWorker.SignalTimedOut {
                try await context.waitFor("end")
                return "no \(late.signal)"
            }
        }
        let done = try await bench.working { () -> Job in
            try await bench.suspended(id, at: "ask")
            board.skipTime(.seconds(60))
            try await bench.suspended(id, at: "end")
            try await board.signal(.job(id), "approval", value: "yes")
            try await board.signal(.job(id), "end")
            return try await bench.ended(id)
        }
        #expect(try done.result(as: String.self) == "no approval")
    }

    @Test(arguments: ["timed out", "-1 is negative", "failed with Declined: no money"])
    func `an outcome of a step that the handler doesn't catch trashes the job`(cause: String) async throws {
        let id = try await bench.post { (context: Context) -> Int in
            if cause == "timed out" { try await context.waitFor("never", timeout: .zero) }
            if cause == "-1 is negative" { try await context.call("child", NewJob("double", details: -1)) }
            return try await context.step("charge", keepsError: true) { () -> Int in throw Declined() }
        }
        let ended = try await bench.finish(id)
        #expect(ended.state == .trashed && ended.claims == 1 && ended.lastFailure?.contains(cause) == true)
    }

    private struct Declined: Error, CustomStringConvertible {
        var description: String { "no money" }
    }

    @Test func `a kept error is the same in every run`() async throws {
        board.skipSleeps()
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            do {
                try await context.step("charge", keepsError: true) { () -> Void in
                    notes.add("charge")
                    throw Declined()
                }
            } catch let failed as JobboardWorker.StepFailed {
                notes.add("\(failed.type): \(failed.message)")
            }
            try await context.sleep("rest", for: .seconds(1000))
            return 1
        }
        #expect(try await bench.finish(id).state == .complete)
        #expect(bench.notes.all == ["charge", "Declined: no money", "Declined: no money"])
    }

    @Test func `a fan-out beyond one request gives its results in order`() async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> [Int] in
            notes.add("run")
            let none = try await context.callAll("none", [], as: Int.self)
            let all = try await context.callAll("part", WorkflowBench.doubles(0..<1010), as: Int.self)
            let last = try await context.call("last", NewJob("double", details: all.count), as: Int.self, board: "other")
            return none + all + [last]
        }
        #expect(try await bench.finish(id).result(as: [Int].self) == (0...1010).map { 2 * $0 })
        #expect(bench.notes.all.count <= 4, "it is not woken for each child")
    }

    @Test func `results that are too large to copy are read, and one job value makes several children`() async throws {
        bench.worker.register("large", Int.self) { [notes = bench.notes] (size: Int, _: Context) -> String in
            notes.add("large")
            return String(repeating: "x", count: size)
        }
        let id = try await bench.post { (context: Context) -> [Int] in
            let large = try NewJob("large", details: 600_000)
            let small = try NewJob("large", details: 1)
            return try await context.callAll("part", [large, small, large, large], as: String.self).map(\.utf8.count)
        }
        #expect(try await bench.finish(id).result(as: [Int].self) == [600_000, 1, 600_000, 600_000])
        #expect(bench.notes.all.count == 4)
    }

    @Test func `a fan-out fails for its first failed child, and a restore calls only that one again`() async throws {
        bench.worker.register("flaky", Int.self) { [notes = bench.notes] (number: Int, context: Context) -> Int in
            notes.add("\(number)")
            if number == 1, context.job.claims == 1 { throw JobboardWorker.Reject("not yet") }
            return number
        }
        let id = try await bench.post { (context: Context) -> [Int] in
            try await context.callAll("part", (0..<3).map { try NewJob("flaky", details: $0) }, as: Int.self)
        }
        let done = try await bench.working { () -> Job in
            let failure = try #require(try await bench.ended(id).lastFailure)
            #expect(failure.hasPrefix("child 'part[1]'") && failure.hasSuffix("not yet"))
            #expect(try await board.steps(of: id).filter { !$0.isMark }.map(\.state) == [.done, .failed, .done])
            try await board.restore(id)
            return try await bench.ended(id)
        }
        #expect(try done.result(as: [Int].self) == [0, 1, 2])
        #expect(bench.notes.all == ["0", "1", "2", "1"])
    }

    @Test(arguments: [false, true])
    func `cancelling a job cancels its child unless that is detached, and runs its onTrash`(detach: Bool) async throws {
        bench.worker.register(onTrash: "refund", Int.self) { [notes = bench.notes] order, trashed, _ in
            let paid = try trashed.result(ofStep: "charge", as: Int.self)
            notes.add("\(order) \(paid ?? 0) \(trashed.lastFailure ?? "")")
        }
        var job = try NewJob("flow", details: 7)
        job.onTrash = NewJob("refund")
        let id = try await bench.post(job) { (context: Context) -> Int in
            try await context.step("charge") { 42 }
            return try await context.call("ship", NewJob("unhandled"), as: Int.self, detach: detach)
        }
        try await bench.working { () -> Void in
            let child = try #require(try await bench.suspended(id, at: "ship").suspension?.step.child)
            try await board.cancel(id)
            let hook = try #require(try await board.job(id).onTrashJob)
            #expect(try await bench.ended(hook).state == .complete)
            #expect(try await board.job(child.id).state == (detach ? .unclaimed : .trashed))
        }
        #expect(bench.notes.all == ["7 42 cancelled"])
        let refusal = await #expect(throws: JobboardError.self) { try await board.restore(id) }
        #expect(refusal?.code == .invalidArgument)
        try await board.restore(id, .fromStep("ship"))
        #expect(try await board.steps(of: id).map(\.name) == ["charge"])
    }

    @Test(arguments: [false, true])
    func `a handler that catches the suspension neither succeeds nor does later steps`(throwsOther: Bool) async throws {
        let metrics = TestMetrics()
        let bench = WorkflowBench(middleware: [JobboardWorker.MetricsMiddleware(factory: metrics)])
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            try? await context.waitFor("go")
            try? await context.step("mail") { () -> Void in notes.add("mail") }
            try? await context.call("child", NewJob("double", details: 1))
            try? await context.saveCheckpoint("all done")
            if throwsOther { throw JobboardWorker.Reject("caught") }
            return 1
        }
        let waiting = try await bench.working { try await bench.suspended(id, at: "go") }
        #expect(waiting.steps.map(\.name) == ["go"] && waiting.checkpoint == nil && bench.notes.all.isEmpty)
        let counter = try metrics.expectCounter("jobboard_worker_jobs_total", [("job", "flow"), ("verdict", "suspended")])
        #expect(counter.totalValue == 1)
    }

    @Test func `a concurrent step is recorded before the claim ends, and is not cancelled`() async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            let (begun, begin) = AsyncStream.makeStream(of: Void.self)
            let (waits, wait) = AsyncStream.makeStream(of: Void.self)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    defer { begin.finish() }
                    try await context.step("slow") { () -> Void in
                        begin.finish()
                        for await _ in waits {}
                        for _ in 0..<200 { await Task.yield() }
                        try Task.checkCancellation()
                        notes.add("slow")
                    }
                }
                group.addTask {
                    for await _ in begun {}
                    wait.finish()
                    try await context.waitFor("go")
                }
                for try await _ in group {}
            }
            return 1
        }
        try await bench.working { () -> Void in
            #expect(try await bench.suspended(id, at: "go").steps.map(\.name).sorted() == ["go", "slow"])
            try await board.signal(.job(id), "go")
            #expect(try await bench.ended(id).state == .complete)
        }
        #expect(bench.notes.all == ["slow"])
    }

    @Test func `the error of a step is reported although a wait has unwound the run`() async throws {
        let id = try await bench.post { (context: Context) -> Int in
            do {
                try await context.step("ask", keepsError: true) { () -> Void in throw Declined() }
            } catch {
                try? await context.waitFor("go")
                throw error
            }
            return 1
        }
        let failed = try await bench.working { () -> Job in
            try await bench.job(id) { $0.state == .trashed || $0.suspension != nil }
        }
        #expect(failed.lastFailure == "step 'ask' failed with Declined: no money" && failed.suspension == nil)
    }

    @Test func `a handler that deals with the error of a step can wait, also until a time`() async throws {
        let id = try await bench.post { (context: Context) -> Int in
            try? await context.step("ask", keepsError: true) { () -> Void in throw Declined() }
            return try await context.waitFor("go", as: Int.self, until: context.job.createdOn.adding(milliseconds: 60_000))
        }
        try await bench.working { () -> Void in
            let waiting = try await bench.suspended(id, at: "go")
            #expect(waiting.failures == 0 && waiting.suspension?.step.until == waiting.createdOn.adding(milliseconds: 60_000))
            board.skipTime(.seconds(60))
            #expect(try await bench.ended(id).lastFailure?.contains("timed out") == true)
        }
    }

    @Test func `concurrent calls on several boards all end`() async throws {
        let id = try await bench.post { (context: Context) -> [Int] in
            async let here = context.callAll("here", WorkflowBench.doubles([1, 2]), as: Int.self)
            async let there = context.callAll("there", WorkflowBench.doubles([3, 4]), as: Int.self, board: "other")
            return try await here + there
        }
        #expect(try await bench.finish(id).result(as: [Int].self) == [2, 4, 6, 8])
    }

    @Test func `a workflow goes on through changes of leader`() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        var configuration = JobboardWorker.Configuration()
        configuration.lease = .seconds(4 * 3600)
        let worker = JobboardWorker(board: client, name: "w", configuration: configuration, clock: cluster.clock)
        worker.register("double", Int.self) { (number: Int, _: Context) -> Int in 2 * number }
        worker.register("flow", Int.self) { [notes = bench.notes] (_: Int, context: Context) -> [Int] in
            try await context.step("charge") { () -> Void in
                notes.add("charge")
                if let killed = cluster.killLeader() { cluster.start(killed) }
            }
            let numbers = try await context.waitFor("approval", as: [Int].self)
            try await context.sleep("cool-off", for: .seconds(30 * 86_400))
            try? await context.waitFor("objection", timeout: .seconds(3 * 86_400))
            return try await context.callAll("pack", WorkflowBench.doubles(numbers), as: Int.self)
        }
        cluster.skipSleeps()
        let working = Task { try await worker.run() }
        try await cluster.clock.passing {
            let id = try await client.post("flow", details: 1, key: "order").job.id
            func suspension(at step: String) async throws {
                while try await client.job(id).suspension?.step.name != step {}
            }
            try await suspension(at: "approval")
            cluster.killLeader()
            try await client.signal(.key("order"), "approval", value: [1, 2, 3])
            try await suspension(at: "objection")
            #expect(try await client.steps(of: id).map(\.name) == ["charge", "approval", "cool-off", "objection"])
            cluster.skipTime(.seconds(3 * 86_400))
            let done = try #require(try await client.finishedJob(id, within: .seconds(600)))
            #expect(try done.result(as: [Int].self) == [2, 4, 6])
            #expect(done.claims == 1 && bench.notes.all == ["charge"])
            working.cancel()
            try await working.value
            await client.shutdown()
        }
    }
}
