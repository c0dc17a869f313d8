import BoardRules
public import Logging
import NIOConcurrencyHelpers
public import ServiceLifecycle

/// Claims jobs from a board and runs a handler for each.
///
/// ```swift
/// let worker = JobboardWorker(board: client, name: "resizer-1")
/// worker.register("resize", Resize.self) { resize, context in
///     try await scale(resize.file, to: resize.width)
/// }
/// try await worker.run()
/// ```
///
/// A session of the worker owns all its claims, and one heartbeat keeps them while handlers run. If the session ends all the
/// same, the handlers' tasks are cancelled and their results are ignored. The same happens within a second to the handler of a
/// job that is cancelled or has reached its `maxRun`. A handler that has consumed its job itself may finish.
///
/// **A handler runs at least once for each job.** After a crash, or a pause longer than the lease, another worker runs the job
/// again, possibly while the first handler is still running. Only one of them can consume the job. So effects outside the board
/// must be safe to repeat, or be protected by `context.fence`.
public final class JobboardWorker: Service, Sendable {
    /// Does a job and returns what happens to it. If the handler throws, the job is given back as a failure with the error's
    /// text, unless the error is `CannotRun`, `Reject`, `Suspend` or the outcome of a step.
    public typealias Handler = @Sendable (_ context: Context) async throws -> Verdict

    struct Registered {
        /// Empty for jobs of any name.
        var names: [String]
        var options: HandlerOptions
        var handler: Handler
        var batching: Batching?
    }

    let board: any JobBoard
    private let name: String
    let configuration: Configuration
    private let middleware: [any Middleware]
    private let clock: WorkerClock
    private let logger: Logger
    private let registered = NIOLockedValueBox<[Registered]>([])
    private let keeper = NIOLockedValueBox<SessionKeeper?>(nil)

    /// Creates a worker. Register its handlers, then call `run`.
    /// - Parameters:
    ///   - board: a `JobboardClient`, or in tests an `InMemoryJobBoard`.
    ///   - name: the name under which the worker claims jobs. Workers that run at the same time need different names.
    ///   - middleware: wraps each handler; the first one is the outermost.
    ///   - logger: logs problems such as failed claims; nil to log nothing.
    ///   - clock: measures leases, pauses and deadlines. Tests can pass a clock that they advance themselves.
    public init(
        board: any JobBoard, name: String, configuration: Configuration = Configuration(), middleware: [any Middleware] = [],
        logger: Logger? = nil, clock: some Clock<Duration> = ContinuousClock()
    ) {
        self.board = board
        self.name = name
        self.configuration = configuration
        self.middleware = middleware
        self.clock = WorkerClock(clock)
        self.logger = logger ?? Logger(label: "jobboard.worker", factory: { _ in SwiftLogNoOpLogHandler() })
    }

    /// Registers a handler for the jobs of one name, whose details are an `Input` as JSON. The job is consumed when the handler
    /// returns.
    ///
    /// Details that can't be decoded count as a failure of the job, but a job that has steps is held. Each name can
    /// be registered once, before `run`.
    public func register<Input: Decodable & Sendable>(
        _ name: String, _ input: Input.Type, handler: @escaping @Sendable (Input, Context) async throws -> Void
    ) {
        register(name, input, options: HandlerOptions(), handler: handler)
    }

    /// Registers a handler without a result, with a time limit or a backoff of its own.
    public func register<Input: Decodable & Sendable>(
        _ name: String, _ input: Input.Type, options: HandlerOptions,
        handler: @escaping @Sendable (Input, Context) async throws -> Void
    ) {
        register(names: [name], options: options) { context in
            try await handler(try context.details(of: context.job, as: input), context)
            return .consume()
        }
    }

    /// Registers a handler for the jobs of one name. What it returns is kept with the consumed job, as JSON. If that can't be
    /// encoded or stored, the job is trashed, so that the work is not repeated.
    public func register<Input: Decodable & Sendable, Output: Encodable & Sendable>(
        _ name: String, _ input: Input.Type, handler: @escaping @Sendable (Input, Context) async throws -> Output
    ) {
        register(name, input, options: HandlerOptions(), handler: handler)
    }

    /// Registers a handler with a result, and with a time limit or a backoff of its own.
    public func register<Input: Decodable & Sendable, Output: Encodable & Sendable>(
        _ name: String, _ input: Input.Type, options: HandlerOptions,
        handler: @escaping @Sendable (Input, Context) async throws -> Output
    ) {
        register(names: [name], options: options) { context in
            let output = try await handler(try context.details(of: context.job, as: input), context)
            return .consume(resultJSON: try JobboardWorker.encodeResult(output, what: "the result"))
        }
    }

    /// Registers a handler that decides what happens to each job.
    /// - Parameter name: only jobs of this name; nil for all jobs, and then there can be no other handler.
    public func register(_ name: String? = nil, handler: @escaping Handler) {
        register(names: name.map { [$0] } ?? [], handler: handler)
    }

    /// Registers a handler that decides what happens to each job, with a time limit or a backoff of its own.
    public func register(_ name: String? = nil, options: HandlerOptions, handler: @escaping Handler) {
        register(names: name.map { [$0] } ?? [], options: options, handler: handler)
    }

    /// Registers one handler for the jobs of several names, which share `Configuration.concurrency`.
    /// - Parameter names: empty for all jobs.
    public func register(names: [String], handler: @escaping Handler) {
        register(names: names, options: HandlerOptions(), handler: handler)
    }

    /// Registers one handler for the jobs of several names, with a time limit or a backoff of its own.
    public func register(names: [String], options: HandlerOptions, handler: @escaping Handler) {
        add(Registered(names: names, options: options, handler: handler))
    }

    func add(_ entry: Registered) {
        let names = entry.names
        registered.withLockedValue { registered in
            precondition(
                !registered.contains { $0.names.isEmpty || names.isEmpty || $0.names.contains(where: names.contains) },
                "two handlers for jobs named \(names.first ?? "anything")")
            registered.append(entry)
        }
    }

    /// Claims and handles jobs until the service group shuts down gracefully or the task is cancelled. Then the worker claims no
    /// more jobs, and running handlers end as `Configuration.shutdown` says; after a cancellation they are cancelled at once.
    /// When this method returns, no handler is running.
    /// - Throws: `JobboardError` if a claim fails with an error that a retry can't fix; `invalid_argument` if no handler is
    ///   registered or a handler's options are out of range; `unsupported` if the cluster is too old, or the board is of
    ///   another type; `CannotRun` if a handler threw it with `isPassing` false.
    public func run() async throws { try await run(waitsForBatches: true) }

    /// - Parameter waitsForBatches: false to start each batch with the jobs that there are.
    package func run(waitsForBatches: Bool) async throws {
        var loops = try makeLoops(isChecking: false)
        if !waitsForBatches { for index in loops.indices { loops[index].batching?.wait = .zero } }
        let sessions = loops[0].sessions
        keeper.withLockedValue { $0 = sessions }
        do {
            try await run(loops, keeping: sessions)
        } catch {
            await sessions.close()
            throw error
        }
        await sessions.close()
    }

    /// At least one.
    func makeLoops(isChecking: Bool) throws(JobboardError) -> [JobLoop] {
        let registered = registered.withLockedValue { $0 }
        for entry in registered {
            try entry.options.validate()
            try entry.batching?.validate(with: entry.options)
        }
        guard self.configuration.strict, !registered.contains(where: { $0.options.strict == false }) else {
            throw JobboardError(
                .invalidArgument, "strict can't be false, since steps always record their attempts and errors; remove the option")
        }
        guard let board = board as? any WorkerBoard else {
            throw JobboardError(
                .unsupported, "a worker needs a JobboardClient or an InMemoryJobBoard, not \(type(of: self.board))")
        }
        var configuration = self.configuration
        configuration.isChecking = isChecking
        let sessions = SessionKeeper(
            board: board, ttl: configuration.lease, checksClaims: configuration.checksClaims,
            entity: entity(names: registered.flatMap(\.names)), clock: clock,
            logger: logger)
        var loops = registered.map { registered in
            JobLoop(
                board: board, worker: name, jobNames: registered.names, configuration: configuration, sessions: sessions,
                clock: clock, logger: logger, options: registered.options,
                handler: isChecking ? registered.handler : wrapped(registered.handler), middleware: middleware,
                batching: registered.batching)
        }
        guard !loops.isEmpty else { throw JobboardError(.invalidArgument, "no handler is registered") }
        JobLoop.shareClaims(among: &loops)
        return loops
    }

    /// How many claims wait at the board while the worker has nothing to do.
    package var claimsWhenIdle: (worker: String, count: Int) {
        let names = registered.withLockedValue { $0.reduce(0) { $0 + max(1, $1.names.count) } }
        return (name, names * (1 + configuration.otherBoards.count))
    }

    private func wrapped(_ handler: @escaping Handler) -> Handler {
        let innermost: Handler = { context in try await context.run(handler) }
        return middleware.reversed().reduce(innermost) { next, middleware in
            { context in try await middleware.handle(context, next: next) }
        }
    }

    /// The fences of this worker's claims, as the cluster knows them now. Nil if its session has just ended.
    package func claims() async throws -> [UInt64]? {
        guard let sessions = keeper.withLockedValue({ $0 }) else { return [] }
        return try await sessions.claims()
    }

    /// Runs the loops, and keeps the session until the last of them has ended.
    private func run(_ loops: [JobLoop], keeping sessions: SessionKeeper) async throws {
        try await withThrowingTaskGroup(of: Bool.self) { group in
            group.addTask {
                try await sessions.run()
                return false
            }
            group.addTask {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for loop in loops { group.addTask { try await loop.run() } }
                    try await group.waitForAll()
                }
                return true
            }
            while let isDone = try await group.next() { if isDone { group.cancelAll() } }
        }
    }

    /// What people see of the worker: which jobs it takes, and how many at a time.
    private func entity(names: [String]) -> NewEntity {
        struct Details: Encodable {
            var jobs: [String]?
            var concurrency: Int
        }
        let details = Details(jobs: names.isEmpty ? nil : names, concurrency: configuration.concurrency)
        let json = try? JSONCoding.encode(details, what: "the worker's details")
        let only = configuration.otherBoards.isEmpty ? configuration.board ?? board.name : nil
        return NewEntity(kind: "worker", name: name, board: only, details: json ?? [])
    }
}
