public import BoardRules
public import Logging

extension JobboardWorker {
    /// What a batch handler gets besides its inputs. A batch has no steps, checkpoints, output or follow-ups.
    public struct BatchContext: Sendable {
        /// The jobs as they were claimed, in the order of the inputs. There is at least one, and all have the same name and
        /// board. Each has its own `fence`.
        public let jobs: [Job]
        /// The name under which the jobs were claimed.
        public let worker: String
        /// A logger that adds the name and number of the jobs to every line, as `jobboard.name` and `jobboard.jobs`.
        public var logger: Logger
    }

    /// What becomes of one job of a batch: its result as JSON, if it has one, or an error that counts as if an ordinary handler
    /// had thrown it.
    public typealias BatchOutcome = Result<[UInt8]?, any Error>

    /// Does the jobs of a batch, and returns their outcomes in the same order.
    public typealias BatchHandler = @Sendable (_ context: BatchContext) async throws -> [BatchOutcome]

    /// An ordinary failure with this text.
    package struct BatchFailure: Error, CustomStringConvertible {
        package let description: String

        package init(_ description: String) { self.description = description }
    }

    /// How long jobs are gathered unless a handler says otherwise.
    public static let defaultBatchWait = Duration.seconds(1)

    /// Registers a handler that does several jobs of one name at once. They are consumed when it returns.
    ///
    /// ```swift
    /// worker.register("index", Document.self, batch: 500) { documents, _ in try await insert(documents) }
    /// ```
    ///
    /// A batch counts once towards `Configuration.concurrency`. If the handler throws or reaches its timeout, all its jobs fail;
    /// `Retry` gives them back, and `Reject` trashes only a job that ran alone. Jobs that have failed run in smaller batches, and
    /// alone in their last attempt. The handler's task is cancelled only if the claims of all its jobs have ended.
    /// - Parameters:
    ///   - batch: the handler is called as soon as this many jobs are claimed; from 2 to 1000.
    ///   - batchWait: it is called with fewer when the first has waited this long, or a quarter of its `maxRun`.
    ///   - options: the timeout is for the whole batch. `atMostOnce` is refused.
    public func register<Input: Decodable & Sendable>(
        _ name: String, _ input: Input.Type, batch: Int, batchWait: Duration = defaultBatchWait,
        options: HandlerOptions = HandlerOptions(), handler: @escaping @Sendable ([Input], BatchContext) async throws -> Void
    ) {
        let batching = Batching(size: batch, wait: batchWait, input: input) { inputs, context in
            try await handler(inputs, context)
            return inputs.map { _ in .success(nil) }
        }
        register(names: [name], batching, options: options)
    }

    /// Registers a batch handler that returns a result for each job, in the order of the inputs.
    public func register<Input: Decodable & Sendable, Output: Encodable & Sendable>(
        _ name: String, _ input: Input.Type, batch: Int, batchWait: Duration = defaultBatchWait,
        options: HandlerOptions = HandlerOptions(), handler: @escaping @Sendable ([Input], BatchContext) async throws -> [Output]
    ) {
        let batching = Batching(size: batch, wait: batchWait, input: input) { inputs, context in
            try await handler(inputs, context).map(Self.outcome)
        }
        register(names: [name], batching, options: options)
    }

    /// Registers a batch handler that returns a result or an error for each job. An error counts as if an ordinary handler had
    /// thrown it, so it can be `Reject` or `Retry`.
    public func register<Input: Decodable & Sendable, Output: Encodable & Sendable>(
        _ name: String, _ input: Input.Type, batch: Int, batchWait: Duration = defaultBatchWait,
        options: HandlerOptions = HandlerOptions(),
        handler: @escaping @Sendable ([Input], BatchContext) async throws -> [Result<Output, any Error>]
    ) {
        let batching = Batching(size: batch, wait: batchWait, input: input) { inputs, context in
            try await handler(inputs, context).map { $0.flatMap(Self.outcome) }
        }
        register(names: [name], batching, options: options)
    }

    /// Registers a batch handler that can fail single jobs, and has no results.
    public func register<Input: Decodable & Sendable>(
        _ name: String, _ input: Input.Type, batch: Int, batchWait: Duration = defaultBatchWait,
        options: HandlerOptions = HandlerOptions(),
        handler: @escaping @Sendable ([Input], BatchContext) async throws -> [Result<Void, any Error>]
    ) {
        let batching = Batching(size: batch, wait: batchWait, input: input) { inputs, context in
            try await handler(inputs, context).map { $0.map { nil } }
        }
        register(names: [name], batching, options: options)
    }

    /// Registers a batch handler that reads the details itself.
    /// - Parameter names: empty for all jobs.
    package func register(names: [String], batch: Int, batchWait: Duration, handler: @escaping BatchHandler) {
        let batching = Batching(size: batch, wait: batchWait, decode: { _ in () }, handler: { try await handler($1) })
        register(names: names, batching, options: HandlerOptions())
    }

    /// A check replays jobs with the ordinary handler. Otherwise that only gets the jobs that can't be decoded.
    private func register(names: [String], _ batching: Batching, options: HandlerOptions) {
        let handler: Handler = { context in
            _ = try batching.decode(context)
            return context.steps.loop.isChecking ? .consume() : .abandon()
        }
        add(Registered(names: names, options: options, handler: handler, batching: batching))
    }

    private static func outcome(_ output: some Encodable) -> BatchOutcome {
        BatchOutcome { try encodeResult(output, what: "the result") }
    }
}
