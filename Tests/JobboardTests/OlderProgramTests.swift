import BoardRules
import Jobboard
import JobboardTesting
import Logging
import ServiceLifecycle
import Testing

/// Handlers that were written for 0.4.0 or 0.5.0 still work, or get a warning.
@Suite(.timeLimit(.minutes(5))) struct OlderProgramTests {
    private typealias Context = JobboardWorker.Context

    private struct Declined: Error {}

    /// Moves the clock until the job is trashed or complete.
    private func finish(_ id: JobID, on bench: WorkflowBench) async throws -> Job {
        try await bench.working {
            try await bench.job(id) { (job: Job) -> Bool in
                if job.state == .unclaimed, job.failures > 0 { bench.board.clock.advance(by: .milliseconds(100)) }
                return job.state == .trashed || job.state == .complete
            }
        }
    }

    /// With a limit of 3, the job is trashed after 3 failures from the run with the step on.
    @Test(arguments: [(0, ["2"], 0), (1, ["2", "3"], 1), (2, ["2", "3", "4"], 2)])
    func `a handler sees its job as claimed, and is warned if an attempt only looked like the last`(
        stepAfter: Int, seenAsLast: [String], warnings: Int
    ) async throws {
        let bench = WorkflowBench()
        var job = try NewJob("flow", details: 7)
        job.maxFailures = 3
        job.isMaxFailuresDefault = true
        let id = try await bench.post(job) { [notes = bench.notes] (context: Context) -> Int in
            let job = context.job
            if job.failures >= stepAfter { try await context.step("charge") {} }
            let isLast = job.failures + 1 >= job.maxFailures ?? .max
            #expect(job.maxFailures == 3 && job.overcomeFailures == (job.failures > stepAfter ? stepAfter : 0))
            if isLast { notes.add("\(job.failures)") }
            throw Declined()
        }
        #expect(try await finish(id, on: bench).failures == stepAfter + 3)
        #expect(bench.notes.all == seenAsLast)
        #expect(bench.warnings(with: "not the last attempt").count == warnings)
    }

    @Test(arguments: [false, true])
    func `a job that rejects itself after a child's failure is warned if a restore won't repeat the child`(
        callsAlert: Bool
    ) async throws {
        let bench = WorkflowBench()
        let id = try await bench.post { (context: Context) -> Int in
            do {
                return try await context.call("ship", try NewJob("double", details: -1), as: Int.self)
            } catch is JobboardWorker.ChildFailed {
                bench.board.clock.advance(by: .milliseconds(1))
                if callsAlert { try await context.call("alert", try NewJob("double", details: 1)) }
                throw JobboardWorker.Reject("not shipped")
            }
        }
        #expect(try await bench.finish(id).state == .trashed)
        #expect(bench.warnings(with: "--from-step 'ship'").count == (callsAlert ? 1 : 0))
        _ = try await bench.board.restore(id)
        #expect(try await bench.board.steps(of: id).first?.state == (callsAlert ? .failed : .reopened))
    }

    /// A step holds the smaller outcome, and nothing holds the larger.
    @Test(arguments: [40_000, 550_000])
    func `follow-ups that wait for a quota don't keep their group's only slot`(bytes: Int) async throws {
        let board = InMemoryJobBoard()
        let clock = SteppedClock(board.clock)
        var configuration = JobboardWorker.Configuration()
        configuration.lease = .seconds(4 * 3600)
        let worker = JobboardWorker(board: board, name: "w", configuration: configuration, clock: clock)
        var policy = GroupPolicy(maxJobs: 2)
        policy.running = 1
        try await board.flowControl().setPolicy(policy, for: "site")
        let large = Array("\"\(String(repeating: "x", count: bytes))\"".utf8)
        let pages = [[], [], large, large].map { (details: [UInt8]) -> NewJob in
            var page = NewJob("page", detailsJSON: details.isEmpty ? [49] : details)
            page.group = "site"
            return page
        }
        let first = try await board.post(pages[0]).job.id
        let second = try await board.post(pages[1]).job.id
        worker.register("page") { (context: Context) in .consume(followUps: context.job.id == first ? Array(pages[2...]) : []) }
        let working = Task { try await worker.run() }
        let passing = Task {
            while true {
                try await clock.waitForSleep(of: Duration.zero...Duration.seconds(2))
                clock.advance(by: .seconds(301))
            }
        }
        defer { passing.cancel() }
        while try await board.job(second).state != .complete {
            try Task.checkCancellation()
            await Task.yield()
        }
        #expect(try await board.job(first).failures > 0)
        working.cancel()
        try await working.value
    }

    @Test func `large follow-ups keep waiting for a quota while their group's other slots are busy`() async throws {
        let bench = WorkflowBench()
        let board = bench.board
        let clock = SteppedClock(board.clock)
        var configuration = JobboardWorker.Configuration()
        configuration.lease = .seconds(4 * 3600)
        configuration.concurrency = 2
        let worker = JobboardWorker(board: board, name: "w", configuration: configuration, logger: bench.logger, clock: clock)
        var policy = GroupPolicy(maxJobs: 2)
        policy.running = 2
        try await board.flowControl().setPolicy(policy, for: "site")
        let pages = [1, 1, 550_000, 550_000].map { (bytes: Int) -> NewJob in
            var page = NewJob("page", detailsJSON: Array("\"\(String(repeating: "x", count: bytes))\"".utf8))
            page.group = "site"
            return page
        }
        let first = try await board.post(pages[0]).job.id
        let second = try await board.post(pages[1]).job.id
        let (ends, end) = AsyncStream.makeStream(of: Void.self)
        worker.register("page") { (context: Context) in
            if context.job.id == second { for await _ in ends {} }
            return .consume(followUps: context.job.id == first ? Array(pages[2...]) : [])
        }
        let working = Task { try await worker.run() }
        let passing = Task {
            var seen = 0
            while true {
                try await clock.waitForSleep(of: Duration.zero...Duration.seconds(2))
                let retries = bench.warnings(with: "retrying").count
                if retries >= 5 { end.finish() }
                clock.advance(by: .seconds(retries > seen ? 301 : 2))
                seen = retries
            }
        }
        defer { passing.cancel() }
        var job = try await board.job(first)
        while job.state != .complete, job.failures == 0 {
            try Task.checkCancellation()
            await Task.yield()
            job = try await board.job(first)
        }
        #expect(job.failures == 0)
        working.cancel()
        try await working.value
    }

    @Test(arguments: [false, true])
    func `a worker warns if the variable for jobboard work cuts its handlers short`(isFromVariable: Bool) async throws {
        let bench = WorkflowBench { (configuration: inout JobboardWorker.Configuration) in
            configuration.shutdown = .finish(within: JobboardWorker.Configuration.defaultGrace(["JOBBOARD_WORK_DRAIN": "0s"]))
            if isFromVariable { configuration.isShutdownDefault = true }
        }
        let id = try await bench.post { [notes = bench.notes] (_: Context) -> Int in
            notes.add("begun")
            try await Task.sleep(for: .seconds(3600))
            return 0
        }
        let services = ServiceGroup(
            services: [bench.worker], logger: Logger(label: "", factory: { _ in SwiftLogNoOpLogHandler() }))
        let running = Task { try await services.run() }
        try await bench.job(id) { _ in !bench.notes.all.isEmpty }
        await services.triggerGracefulShutdown()
        try await running.value
        #expect(bench.warnings(with: "JOBBOARD_WORK_DRAIN").count == (isFromVariable ? 1 : 0))
    }
}
