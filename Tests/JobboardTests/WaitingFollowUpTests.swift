import BoardRules
import Jobboard
import JobboardTesting
import Logging
import Testing

/// Follow-ups that wait for the quota of their job's own group.
@Suite(.timeLimit(.minutes(5))) struct WaitingFollowUpTests {
    private typealias Context = JobboardWorker.Context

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
        // Without a saved outcome, another attempt would repeat the work.
        let blocked = try await board.job(first)
        #expect(bytes > 100_000 ? blocked.state == .trashed : blocked.failures > 0 && blocked.state != .trashed)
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
}
