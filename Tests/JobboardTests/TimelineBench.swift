import Jobboard
import JobboardTesting

/// Workers that come and go on an in-memory board, while its date advances.
struct TimelineBench: Sendable {
    typealias Context = JobboardWorker.Context
    typealias Flow = @Sendable (Context) async throws -> Void

    struct Boom: Error {}

    /// Keeps a step running, even if it is cancelled.
    actor Gate {
        private var waiting: CheckedContinuation<Void, Never>?

        func pass() async { await withCheckedContinuation { waiting = $0 } }

        func reached() async throws {
            while waiting == nil { try await Task.sleep(for: .milliseconds(1)) }
        }

        func open() { waiting.take()?.resume() }
    }

    static let hour = Duration.seconds(3600)

    let board = InMemoryJobBoard()
    let notes = Notes()

    /// A worker with the handlers `flow`, `child` and `undo`. The last notes the steps of the trashed job.
    func worker(timeout: Duration? = nil, child: @escaping Flow = { _ in }, _ flow: @escaping Flow) -> JobboardWorker {
        var configuration = JobboardWorker.Configuration()
        configuration.lease = Self.hour * 4
        let worker = JobboardWorker(board: board, name: "w", configuration: configuration, clock: board.clock)
        worker.register("flow", Int.self, options: .init(timeout: timeout)) { (_: Int, context: Context) in
            try await flow(context)
        }
        worker.register("child", Int.self) { (number: Int, context: Context) -> Int in
            try await child(context)
            return number
        }
        worker.register(onTrash: "undo", Int.self) { [notes] (_: Int, trashed: Job, _: Context) in
            notes.add("undo " + trashed.steps.map { "\($0.name)=\($0.state.name)" }.joined(separator: ","))
        }
        return worker
    }

    /// A job for `flow`, with `undo` as its `onTrash` unless told otherwise.
    func post(hasHook: Bool = true, maxFailures: Int? = nil) async throws -> JobID {
        var job = try NewJob("flow", details: 7, maxFailures: maxFailures)
        if hasHook { job.onTrash = NewJob("undo") }
        return try await board.post(job).job.id
    }

    /// Runs the worker for a time, and returns the job.
    @discardableResult
    func run(_ id: JobID, for duration: Duration = .zero, _ worker: JobboardWorker) async throws -> Job {
        try await board.advance(by: duration, running: worker)
        return try await board.job(id)
    }

    @discardableResult
    func job(_ id: JobID, when isRight: (Job) -> Bool) async throws -> Job {
        while true {
            let job = try await board.job(id)
            if isRight(job) { return job }
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    /// A step that notes its name.
    func work(_ name: String, _ context: Context) async throws { try await context.step(name) { notes.add(name) } }

    func count(_ note: String) -> Int { notes.all.count { $0 == note } }

    static func children(_ numbers: ClosedRange<Int>) throws -> [NewJob] { try numbers.map { try NewJob("child", details: $0) } }
}
