import Jobboard
import JobboardTesting
import Metrics
import MetricsTestKit
import Testing

/// Batch handlers on an in-memory board. The clock stands still, so a batch that waits to fill never starts by itself.
@Suite(.timeLimit(.minutes(2))) struct BatchHandlerTests {
    private typealias Reject = JobboardWorker.Reject

    private let metrics = TestMetrics()
    private let bench: WorkflowBench

    init() {
        bench = WorkflowBench(middleware: [JobboardWorker.MetricsMiddleware(factory: metrics)]) { $0.otherBoards = [] }
    }

    private func post(
        _ numbers: some Sequence<Int>, named name: String = "a", change: (inout NewJob) -> Void = { _ in }
    ) async throws -> [JobID] {
        var ids: [JobID] = []
        for number in numbers {
            var job = try NewJob(name, details: number)
            change(&job)
            ids.append(try await bench.board.post(job).job.id)
        }
        return ids
    }

    private func jobs(_ ids: [JobID]) async throws -> [Job] {
        var jobs: [Job] = []
        for id in ids { jobs.append(try await bench.board.job(id)) }
        return jobs
    }

    /// A worker whose clock a test can move from one sleep to the next.
    private func steppedWorker() -> (JobboardWorker, SteppedClock) {
        let clock = SteppedClock(bench.board.clock)
        var configuration = JobboardWorker.Configuration()
        configuration.lease = .seconds(4 * 3600)
        return (JobboardWorker(board: bench.board, name: "w", configuration: configuration, clock: clock), clock)
    }

    @Test func `a full batch starts at once, and each job has its own outcome`() async throws {
        let unreadable = try await bench.board.post(NewJob("a", details: "text")).job.id
        let ids = try await post(1...4)
        bench.worker.register("a", Int.self, batch: 4) { [bench] numbers, context -> [Result<Int, any Error>] in
            bench.notes.add("\(numbers) \(context.jobs.map(\.id) == ids)")
            return [
                .success(10), .failure(JobboardWorker.BatchFailure("boom")), .failure(Reject("no")),
                .failure(JobboardWorker.Retry(after: .seconds(60))),
            ]
        }
        try await bench.working {
            for id in ids + [unreadable] { try await bench.job(id) { $0.claims == 1 && $0.state != .claimed } }
        }
        let ended = try await jobs(ids)
        #expect(bench.notes.all == ["[1, 2, 3, 4] true"])
        #expect(ended.map(\.state) == [.complete, .unclaimed, .trashed, .unclaimed])
        #expect(ended.map(\.lastFailure) == [nil, "boom", "no", nil])
        #expect(try ended[0].result(as: Int.self) == 10)
        #expect(try await bench.board.job(unreadable).lastFailure?.contains("can't decode") == true)
        #expect(try metrics.expectCounter("jobboard_worker_jobs_total", [("job", "a"), ("verdict", "failed")]).totalValue == 4)
    }

    @Test(arguments: [false, true])
    func `a smaller batch starts after the wait, or a quarter of a job's time limit`(hasLimit: Bool) async throws {
        let (worker, clock) = steppedWorker()
        let ids = try await post(1...2) { if hasLimit { $0.maxRun = .seconds(40) } }
        worker.register("a", Int.self, batch: 3, batchWait: .seconds(100)) { numbers, _ in numbers.map { $0 * numbers.count } }
        let working = Task { try await worker.run() }
        defer { working.cancel() }
        let wait = Duration.seconds(hasLimit ? 10 : 100)
        try await clock.endSleep(of: wait...wait)
        #expect(try await bench.ended(ids[1]).result(as: Int.self) == 4)
    }

    @Test func `a job that can't get a slot within half of its time limit is given back`() async throws {
        let (worker, clock) = steppedWorker()
        let ids = try await post(1...2) { job in
            job.maxFailures = 1
            job.maxRun = .seconds(40)
        }
        worker.register("a", Int.self, batch: 2) { _, _ in try await clock.sleep(for: .seconds(1000)) }
        let working = Task { try await worker.run() }
        defer { working.cancel() }
        try await clock.endSleep(of: Duration.seconds(20)...Duration.seconds(20))
        #expect(try await bench.job(ids[1]) { $0.state == .unclaimed }.claims == 0)
    }

    @Test func `a bad job takes no good one to the trash`() async throws {
        let ids = try await post(1...16) { $0.maxFailures = 5 }
        bench.worker.register("a", Int.self, batch: 16) { [bench] numbers, _ -> Void in
            guard numbers.contains(7) else { return }
            bench.notes.add("\(numbers.count)")
            throw Reject("boom")
        }
        try await bench.board.advance(by: .seconds(60), running: bench.worker)
        #expect(try await jobs(ids).map(\.state) == (1...16).map { $0 == 7 ? JobState.trashed : .complete })
        #expect([["16", "1"], ["16", "2", "1"]].contains(bench.notes.all))
    }

    @Test func `jobs that have lost claims are on the board while another of them runs`() async throws {
        let ids = try await post(1...3)
        _ = try await bench.board.claimNext(
            worker: "crashed", count: 3, wait: .zero, lease: .seconds(1), priorities: [], name: nil, board: nil, timeout: nil)
        bench.board.clock.advance(by: .seconds(2))
        try #require(try await jobs(ids).map(\.lostClaims) == [1, 1, 1])
        try await bench.board.advance(by: .seconds(600))
        var configuration = JobboardWorker.Configuration()
        configuration.concurrency = 1
        let worker = JobboardWorker(board: bench.board, name: "w", configuration: configuration, clock: bench.board.clock)
        worker.register("a", Int.self, batch: 3) { [self] _, _ -> Void in
            bench.notes.add("\(try await jobs(ids).count { $0.state == .claimed })")
        }
        try await bench.board.advance(by: .seconds(1), running: worker)
        #expect(bench.notes.all == ["1", "1", "1"])
    }

    @Test func `too few results fail the whole batch`() async throws {
        let ids = try await post(1...2)
        bench.worker.register("a", Int.self, batch: 3) { _, _ in [1] }
        try await bench.board.advance(by: .zero, running: bench.worker)
        for job in try await jobs(ids) { #expect(job.lastFailure?.hasSuffix("returned 1 for 2") == true) }
    }

    @Test func `a timeout fails all jobs`() async throws {
        let ids = try await post(1...2)
        let clock = bench.board.clock
        bench.worker.register("a", Int.self, batch: 2, options: .init(timeout: .seconds(1))) { _, _ in
            try await clock.sleep(for: .seconds(100_000))
        }
        let failed = try await bench.working {
            try await clock.passing { [try await bench.ended(ids[0]), try await bench.ended(ids[1])] }
        }
        for job in failed { #expect(job.lastFailure?.hasPrefix("ran longer than the handler's timeout") == true) }
    }

    @Test func `a stopping worker gives gathered jobs back unstarted`() async throws {
        let ids = try await post(1...2)
        bench.worker.register("a", Int.self, batch: 3) { _, _ -> [Result<Void, any Error>] in [] }
        _ = try await bench.working { try await bench.job(ids[1]) { $0.state == .claimed } }
        for job in try await jobs(ids) { #expect(job.state == .unclaimed && job.claims == 0 && job.failures == 0) }
    }

    @Test func `the handlers share the claims of the session`() async throws {
        for name in ["a", "b"] {
            bench.worker.register(name, Int.self, batch: 1000) { [bench] numbers, _ in bench.notes.add("\(numbers.count)") }
        }
        let ids = try await post(1...500)
        try await bench.working {
            try await bench.ended(ids[0])
            let other = try await post([1], named: "double")
            #expect(try await bench.ended(other[0]).state == .complete)
        }
        #expect(bench.notes.all == ["499"])
    }

    @Test(arguments: [(1, 0, false), (1001, 0, false), (2, -1, false), (2, 0, true)])
    func `options that can't work are refused`(size: Int, wait: Int, atMostOnce: Bool) async throws {
        let options = JobboardWorker.HandlerOptions(atMostOnce: atMostOnce)
        bench.worker.register("a", Int.self, batch: size, batchWait: .seconds(wait), options: options) { _, _ in }
        #expect(await #expect(throws: JobboardError.self) { try await bench.worker.run() }?.code == .invalidArgument)
    }
}
