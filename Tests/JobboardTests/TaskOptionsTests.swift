import BoardRules
import Jobboard
import JobboardTesting
import Testing

/// At most once, and computed keys and backoffs, on an in-memory board.
@Suite(.timeLimit(.minutes(2))) struct TaskOptionsTests {
    private struct Declined: Error {}

    private struct Sync: Encodable, KeyedDetails {
        var jobKey: String?
    }

    private let board = InMemoryJobBoard()

    /// Runs one job until it has failed or ended.
    private func run(_ options: JobboardWorker.HandlerOptions, _ handler: @escaping JobboardWorker.Handler) async throws -> Job {
        let id = try await board.post(NewJob("a", details: 1)).job.id
        let worker = JobboardWorker(board: board, name: "w", clock: board.clock)
        worker.register("a", options: options, handler: handler)
        let working = Task { try await worker.run() }
        var job = try await board.job(id)
        while job.failures == 0, job.state != .trashed, job.state != .complete {
            try Task.checkCancellation()
            await Task.yield()
            job = try await board.job(id)
        }
        working.cancel()
        try await working.value
        return job
    }

    @Test func `a handler that runs at most once is trashed at its first error or retry`() async throws {
        let options = JobboardWorker.HandlerOptions(atMostOnce: true)
        let failed = try await run(options) { _ in throw Declined() }
        #expect(failed.state == .trashed && failed.lastFailure == "Declined()")
        let retried = try await run(options) { _ in throw JobboardWorker.Retry(after: .seconds(1)) }
        #expect(retried.state == .trashed && retried.failures == 1)
        let abandoned = try await run(options) { _ in .abandon() }
        #expect(abandoned.lastFailure == "outcome unknown: abandoned")
        let unable = try await run(options) { _ in throw JobboardWorker.CannotRun("no disk", isPassing: true) }
        #expect(unable.lastFailure == "not started: no disk")
        let done = try await run(options) { _ in .consume() }
        #expect(done.state == .complete)
    }

    @Test func `a list and a closure give exact delays`() async throws {
        let computed = JobboardWorker.Backoff.computed { number, error in .seconds(error is Declined ? 70 * number : 1) }
        for backoff in [JobboardWorker.Backoff.list([.seconds(70), .seconds(5)]), computed] {
            let job = try await run(JobboardWorker.HandlerOptions(backoff: backoff)) { _ in throw Declined() }
            #expect(job.notBefore?.milliseconds == job.lastModified.milliseconds + 70_000)
        }
    }

    @Test func `a failure counts although its backoff throws`() async throws {
        let backoff = JobboardWorker.Backoff.computed { _, _ in throw Declined() }
        let job = try await run(JobboardWorker.HandlerOptions(backoff: backoff)) { _ in throw Declined() }
        #expect(job.state == .unclaimed && job.failures == 1)
    }

    @Test func `details can give their job a key`() throws {
        let keys: [String?] = [
            try NewJob("a", details: Sync(jobKey: "k")).key, try NewJob("a", details: Sync(jobKey: "k"), key: "own").key,
            try NewJob("a", details: Sync(jobKey: "")).key,
        ]
        #expect(keys == ["k", "own", nil])
    }
}
