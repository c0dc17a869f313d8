import Jobboard
import JobboardTesting
import Metrics
import MetricsTestKit
import Synchronization
import Testing

/// Workers on an in-memory board, with virtual time.
@Suite(.timeLimit(.minutes(10))) struct TypedHandlerTests {
    struct Resize: Codable, Equatable {
        var file: String
        var width: Int
    }

    private let board = InMemoryJobBoard()

    /// Runs the worker until the job is in the given state.
    private func work(_ worker: JobboardWorker, until id: JobID, is state: JobState) async throws -> Job {
        let working = Task { try await worker.run() }
        let job = try await board.clock.passing {
            while true {
                let job = try await board.job(id)
                if job.state == state { return job }
                await Task.yield()
            }
        }
        working.cancel()
        try await working.value
        return job
    }

    @Test func `a handler gets its input, and its output stays with the job`() async throws {
        let id = try await board.post(NewJob("resize", details: Resize(file: "cat.png", width: 320))).job.id
        let worker = JobboardWorker(board: board, name: "w", clock: board.clock)
        worker.register("resize", Resize.self) { resize, context in
            #expect(resize == Resize(file: "cat.png", width: 320) && context.worker == "w" && context.fence > 0)
            return resize.width * 2
        }
        #expect(try await work(worker, until: id, is: .complete).result(as: Int.self) == 640)
    }

    @Test func `each job goes to the handler of its name, and others stay on the board`() async throws {
        let seen = Mutex<[String]>([])
        let other = try await board.post(NewJob("c", details: "c")).job.id
        let first = try await board.post(NewJob("a", details: "a")).job.id
        let last = try await board.post(NewJob("b", details: "b")).job.id
        let worker = JobboardWorker(board: board, name: "w", clock: board.clock)
        for name in ["a", "b"] {
            worker.register(name, String.self) { input, _ in
                #expect(input == name)
                seen.withLock { $0.append(name) }
            }
        }
        let working = Task { try await worker.run() }
        try await board.clock.passing {
            for id in [first, last] { while try await board.job(id).state != .complete { await Task.yield() } }
        }
        working.cancel()
        try await working.value
        #expect(seen.withLock { $0.sorted() } == ["a", "b"])
        #expect(try await board.job(other).state == .unclaimed)
    }

    @Test func `details of another type are a failure of the job`() async throws {
        let id = try await board.post(NewJob("resize", details: "no object", maxFailures: 2)).job.id
        let worker = JobboardWorker(board: board, name: "w", clock: board.clock)
        worker.register("resize", Resize.self) { _, _ in }
        let job = try await work(worker, until: id, is: .trashed)
        #expect(job.failures == 2 && job.lastFailure?.contains(" as Resize: ") == true)
    }

    @Test func `a handler longer than the lease keeps its job`() async throws {
        let id = try await board.post(NewJob("long", details: 1)).job.id
        let clock = SteppedClock(board.clock)
        var configuration = JobboardWorker.Configuration()
        configuration.lease = .seconds(400)
        let worker = JobboardWorker(board: board, name: "w", configuration: configuration, clock: clock)
        worker.register("long", Int.self) { _, _ in
            // Twelve heartbeats take more than two leases.
            for _ in 0..<12 { try await clock.endSleep(of: Duration.seconds(80)...Duration.seconds(100)) }
        }
        let working = Task { try await worker.run() }
        while try await board.job(id).state != .complete { await Task.yield() }
        working.cancel()
        try await working.value
        #expect(try await board.job(id).claims == 1)
    }

    @Test func `middleware runs around the handler, the first one outermost`() async throws {
        struct Noting: JobboardWorker.Middleware {
            let name: String
            let notes: Notes

            func handle(
                _ context: JobboardWorker.Context, next: JobboardWorker.Handler
            ) async throws -> JobboardWorker.Verdict {
                notes.add("\(name) begins")
                defer { notes.add("\(name) ends") }
                return try await next(context)
            }
        }
        let notes = Notes()
        let id = try await board.post(NewJob("a", details: 1)).job.id
        let worker = JobboardWorker(
            board: board, name: "w", middleware: [Noting(name: "outer", notes: notes), Noting(name: "inner", notes: notes)],
            clock: board.clock)
        worker.register("a", Int.self) { _, _ in notes.add("handler") }
        _ = try await work(worker, until: id, is: .complete)
        #expect(notes.all == ["outer begins", "inner begins", "handler", "inner ends", "outer ends"])
    }

    @Test func `jobs are counted by name and verdict`() async throws {
        let metrics = TestMetrics()
        let id = try await board.post(NewJob("a", details: 1)).job.id
        let worker = JobboardWorker(
            board: board, name: "w", middleware: [JobboardWorker.MetricsMiddleware(factory: metrics)], clock: board.clock)
        worker.register("a", Int.self) { _, _ in }
        _ = try await work(worker, until: id, is: .complete)
        let counter = try metrics.expectCounter("jobboard_worker_jobs_total", [("job", "a"), ("verdict", "consumed")])
        #expect(counter.totalValue == 1)
        #expect(try metrics.expectTimer("jobboard_worker_job_duration_seconds", [("job", "a")]).values.count == 1)
    }

    @Test(arguments: [false, true]) func `the option strict is accepted, but can't be false`(isOfHandler: Bool) async throws {
        func worker(strict: Bool) -> JobboardWorker {
            let configuration = JobboardWorker.Configuration(strict: strict || isOfHandler)
            let worker = JobboardWorker(board: board, name: "w", configuration: configuration, clock: board.clock)
            worker.register("a", options: .init(strict: strict || !isOfHandler)) { _ in .consume() }
            return worker
        }
        let id = try await board.post(NewJob("a")).job.id
        #expect(await #expect(throws: JobboardError.self) { try await worker(strict: false).run() }?.code == .invalidArgument)
        #expect(try await work(worker(strict: true), until: id, is: .complete).claims == 1)
    }

    private struct OwnBoard: BoardWrapper {
        let inner: InMemoryJobBoard
    }

    @Test func `a worker on a board of another type says what it needs`() async throws {
        let worker = JobboardWorker(board: OwnBoard(inner: board), name: "w")
        worker.register("a") { _ in .consume() }
        let error = await #expect(throws: JobboardError.self) { try await worker.run() }
        #expect(error?.message == "a worker needs a JobboardClient or an InMemoryJobBoard, not OwnBoard")
    }

    @Test func `a worker without handlers says so`() async throws {
        let error = await #expect(throws: JobboardError.self) { try await JobboardWorker(board: board, name: "w").run() }
        #expect(error?.code == .invalidArgument)
    }
}

/// Records what happened, in order.
final class Notes: Sendable {
    private let lines = Mutex<[String]>([])

    var all: [String] { lines.withLock { $0 } }

    func add(_ line: String) {
        lines.withLock { $0.append(line) }
    }
}
