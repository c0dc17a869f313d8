import Jobboard
import JobboardTesting
import Logging
import Testing

/// A worker on an in-memory board whose clock stands still. The handler under test is registered for the name `flow`.
struct WorkflowBench: Sendable {
    typealias Context = JobboardWorker.Context

    private struct NotingHandler: LogHandler {
        let lines: Notes
        var metadata = Logger.Metadata()
        var logLevel = Logger.Level.warning

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { lines.add("\(event.message)") }
    }

    let board = InMemoryJobBoard()
    let worker: JobboardWorker
    let logger: Logger
    let notes = Notes()
    private let log = Notes()

    init(
        middleware: [any JobboardWorker.Middleware] = [],
        configure: (inout JobboardWorker.Configuration) -> Void = { _ in }
    ) {
        var configuration = JobboardWorker.Configuration()
        configuration.lease = .seconds(4 * 3600)
        configuration.otherBoards = ["other"]
        configure(&configuration)
        logger = Logger(label: "bench", factory: { [log] _ in NotingHandler(lines: log) })
        worker = JobboardWorker(
            board: board, name: "w", configuration: configuration, middleware: middleware, logger: logger, clock: board.clock)
        worker.register("double", Int.self) { (number: Int, _: Context) async throws -> Int in
            guard number >= 0 else { throw JobboardWorker.Reject("\(number) is negative") }
            return 2 * number
        }
    }

    /// Registers the handler, and posts a job for it.
    func post<Output: Encodable & Sendable>(
        _ job: NewJob = NewJob("flow", detailsJSON: Array("7".utf8)),
        handler: @escaping @Sendable (Context) async throws -> Output
    ) async throws -> JobID {
        worker.register("flow", Int.self) { (_: Int, context: Context) async throws -> Output in try await handler(context) }
        return try await board.post(job).job.id
    }

    /// Runs the worker while `body` runs.
    func working<Answer>(_ body: () async throws -> Answer) async throws -> Answer {
        let running = Task { [worker] in try await worker.run() }
        defer { running.cancel() }
        let answer = try await body()
        running.cancel()
        try await running.value
        return answer
    }

    @discardableResult
    func job(_ id: JobID, when isRight: (Job) -> Bool) async throws -> Job {
        while true {
            let found = try await board.job(id)
            if isRight(found) { return found }
            try #require(found.state == .unclaimed || found.state == .claimed, "it ended: \(found.lastFailure ?? "complete")")
            try Task.checkCancellation()
            await Task.yield()
        }
    }

    @discardableResult
    func suspended(_ id: JobID, at step: String) async throws -> Job {
        try await job(id) { $0.suspension?.step.name == step }
    }

    /// The job once it has ended, has failed or is held.
    @discardableResult
    func ended(_ id: JobID) async throws -> Job {
        try await job(id) { $0.state == .complete || $0.state == .trashed || $0.failures > 0 || $0.hold != nil }
    }

    func finish(_ id: JobID) async throws -> Job { try await working { try await ended(id) } }

    func warnings(with words: String) -> [String] { log.all.filter { $0.contains(words) } }

    func events(of id: JobID) async throws -> [JobEvent.Kind] { try await board.history(of: id).events.map(\.kind) }

    static func doubles(_ numbers: some Sequence<Int>) throws -> [NewJob] {
        try numbers.map { try NewJob("double", details: $0) }
    }
}

extension InMemoryJobBoard {
    /// Does to the job what another worker might have done.
    func prepare(_ id: JobID, steps: [NewStep] = [], checkpoint: String? = nil, recordsErrors: Bool = true) async throws {
        let job = try await claim(id, worker: "v")
        for start in stride(from: 0, to: steps.count, by: 1000) {
            let claim = ClaimCredential(board: job.board, job: id, who: "v")
            var request = StepRequest(claim, steps: Array(steps.dropFirst(start).prefix(1000)))
            request.recordsErrors = recordsErrors
            try await perform(.record(request))
        }
        if let checkpoint { try await extend(id, worker: "v", checkpoint: Array(checkpoint.utf8)) }
        try await abandon(id, worker: "v")
    }
}
