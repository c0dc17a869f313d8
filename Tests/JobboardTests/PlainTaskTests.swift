import Jobboard
import JobboardTesting
import Testing

/// Posts and signals outside steps, and the names that no step can have.
@Suite(.timeLimit(.minutes(5))) struct PlainTaskTests {
    private typealias Context = JobboardWorker.Context

    private let bench = TimelineBench()
    private var board: InMemoryJobBoard { bench.board }

    @Test func `a plain task may post and signal, also after a version`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { (context: Context) in
            _ = try await context.version("new")
            try await board.signal(.job(try await board.post(NewJob("mail")).job.id), "go")
        }
        #expect(try await bench.run(id, worker).state == .complete)
        #expect(try await board.claimNextJob(worker: "v")?.signals.map(\.name) == ["go"])
    }

    @Test(arguments: [false, true])
    func `a first step or wait after a post trashes the job, even if the handler catches errors`(waits: Bool) async throws {
        let id = try await bench.post(hasHook: false)
        let worker = bench.worker { (context: Context) in
            try await board.post(NewJob("mail"))
            if waits { try? await context.waitFor("go") } else { try? await bench.work("charge", context) }
        }
        let job = try await bench.run(id, worker)
        #expect(job.state == .trashed && job.lastFailure?.contains("has posted or signalled before its step") == true)
        #expect(job.steps.isEmpty && bench.notes.all.isEmpty)
    }

    @Test func `a job with steps posts only inside them, and is held until its code does`() async throws {
        let id = try await bench.post()
        func deploy(isFixed: Bool) -> JobboardWorker {
            bench.worker { (context: Context) in
                try await context.step("mail") { _ = try await board.post(NewJob("mail")) }
                await #expect(throws: JobboardError.self) { try await board.signal(.job(id), "x") }
                if !isFixed { try await board.post(NewJob("mail")) }
            }
        }
        let held = try await bench.run(id, deploy(isFixed: false))
        #expect(held.hold?.reason.contains("context.step") == true && held.failures == 0 && held.signals.isEmpty)
        #expect(try await deploy(isFixed: false).check().map(\.reason) == [held.hold?.reason ?? ""])
        #expect(try await bench.run(id, for: TimelineBench.hour, deploy(isFixed: true)).state == .complete)
        #expect(try await board.jobCount == 1)
    }

    @Test(arguments: ["", "two\nlines", String(repeating: "n", count: 600)], ["first", "later", "inner", "wait"])
    func `an invalid name holds a job that has steps, and trashes another`(name: String, place: String) async throws {
        let id = try await bench.post(hasHook: false)
        let worker = bench.worker { (context: Context) in
            if place != "first" { try await context.step("before") {} }
            if place == "wait" { try await context.sleep(name, for: .zero) }
            if place == "inner" { try await context.step("outer") { try await bench.work(name, context) } }
            try await bench.work(name, context)
        }
        let job = try await bench.run(id, worker)
        let reason: String? = place == "first" ? job.lastFailure : job.hold?.reason
        #expect(reason?.hasPrefix("a step's name must be 1 to 255 bytes") == true && bench.notes.all.isEmpty)
        #expect(job.state == (place == "first" ? .trashed : .unclaimed))
    }
}
