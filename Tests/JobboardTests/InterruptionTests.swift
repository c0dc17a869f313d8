import Jobboard
import JobboardTesting
import Testing

/// Steps that are cancelled, or tried again beside others.
@Suite(.timeLimit(.minutes(5))) struct InterruptionTests {
    private typealias Context = JobboardWorker.Context
    private typealias Boom = TimelineBench.Boom

    private let bench = TimelineBench()
    private let hour = TimelineBench.hour
    private var board: InMemoryJobBoard { bench.board }
    private var notes: Notes { bench.notes }

    @Test(arguments: [false, true])
    func `a shutdown in a step hands the job back, whatever the handler makes of it`(rejects: Bool) async throws {
        let id = try await bench.post()
        let worker = bench.worker { (context: Context) in
            do {
                try await context.step("mail") {
                    notes.add("mail")
                    try await Task.sleep(for: hour)
                }
            } catch {
                if rejects { throw JobboardWorker.Reject("no mail") }
            }
        }
        let running = Task { try await worker.run() }
        try await bench.job(id) { _ in !notes.all.isEmpty }
        running.cancel()
        try await running.value
        let job = try await board.job(id)
        #expect(job.state == .unclaimed && job.failures == 0 && job.steps.isEmpty)
    }

    @Test func `new work gives the replay of a handled error time to cancel it`() async throws {
        let id = try await bench.post()
        let refunding = bench.worker { (context: Context) in
            try? await context.step("charge", options: .init(attempts: 1)) { () -> Void in throw Boom() }
            try await bench.work("refund", context)
            try await context.sleep("nap", for: hour)
        }
        try await bench.run(id, refunding)
        // As if the task of `ship` were the first to run. A slow machine only makes the wait longer.
        let shipping = bench.worker { (context: Context) in
            let start = ContinuousClock.now
            try await context.step("ship") { notes.add("waited \(ContinuousClock.now - start >= .milliseconds(250))") }
        }
        try await bench.run(id, for: hour, shipping)
        #expect(notes.all == ["refund", "waited true"])
    }

    @Test func `an attempt in the same run gets the outcomes of the steps inside the last one`() async throws {
        let id = try await bench.post()
        let gate = TimelineBench.Gate()
        let worker = bench.worker { (context: Context) in
            async let slow: Void = context.step("slow") { await gate.pass() }
            try await gate.reached()
            try? await context.step("outer", options: .init(attempts: 2, backoff: .init(first: .seconds(1)))) {
                notes.add("got \(try await context.step("inner") { notes.all.count })")
                if notes.all.count == 1 { throw Boom() }
                await #expect(throws: JobboardWorker.Reject.self) { try await context.step("inner") { 9 } }
            }
            await gate.open()
            try await slow
        }
        let running = Task { try await worker.run() }
        try await bench.job(id) { $0.steps.contains { $0.attemptOf == "outer" } }
        board.clock.advance(by: .seconds(2))
        try await bench.job(id) { $0.state == .complete }
        running.cancel()
        try await running.value
        #expect(notes.all == ["got 0", "got 0"])
    }

    @Test func `a restore doesn't wait for a cancelled run that has ended without steps`() async throws {
        let id = try await bench.post(hasHook: false)
        let gate = TimelineBench.Gate()
        let worker = bench.worker { (_: Context) in await gate.pass() }
        let running = Task { try await worker.run() }
        try await gate.reached()
        _ = try await board.cancel(id)
        await gate.open()
        running.cancel()
        try await running.value
        try await board.restore(id)
        #expect(try await board.job(id).notBefore == nil)
    }
}
