import BoardRules

extension JobboardWorker {
    /// Wraps every handler of a worker, for what all jobs need: metrics, tracing, a transaction.
    public protocol Middleware: Sendable {
        /// Handles a job by calling `next` at most once. What this method returns or throws counts as the result of the handler.
        func handle(_ context: Context, next: Handler) async throws -> Verdict

        /// Wraps each call of a batch handler, for which `handle` is not called. By default it only calls `next`.
        func handleBatch(_ context: BatchContext, next: BatchHandler) async throws -> [BatchOutcome]

        /// Wraps each attempt of a step, for a span or an error report. By default it only calls `next`.
        ///
        /// Call `next` once; it throws the step's original error. The attempt fails if `next` or this method throws. A step that
        /// is replayed has no attempt, and neither has a step inside another.
        func attempt(_ attempt: StepAttempt, context: Context, next: () async throws -> Void) async throws
    }

    /// One attempt of a step.
    public struct StepAttempt: Sendable, Equatable {
        /// The name of the step.
        public let step: String
        /// Counted from 1, across the job's runs.
        public let number: Int
    }
}

extension JobboardWorker.Middleware {
    /// Only calls `next`.
    public func handleBatch(
        _ context: JobboardWorker.BatchContext, next: JobboardWorker.BatchHandler
    ) async throws -> [JobboardWorker.BatchOutcome] {
        try await next(context)
    }

    /// Only calls `next`.
    public func attempt(
        _ attempt: JobboardWorker.StepAttempt, context: JobboardWorker.Context, next: () async throws -> Void
    ) async throws {
        try await next()
    }
}

extension StepStore {
    /// Calls a step's function through the worker's middleware.
    func callThroughMiddleware<Value>(_ name: String, _ body: () async throws -> Value) async throws -> Value {
        guard !loop.middleware.isEmpty, !name.hasPrefix(JobStep.answerPrefix) else { return try await body() }
        let attempt = JobboardWorker.StepAttempt(step: name, number: withReplay { $0.failedAttempts(of: name) } + 1)
        let context = JobboardWorker.Context(self)
        var outcome: Result<Value, any Error>?
        func call(_ rest: ArraySlice<any JobboardWorker.Middleware>) async throws {
            if let first = rest.first {
                return try await first.attempt(attempt, context: context) { try await call(rest.dropFirst()) }
            }
            do { outcome = .success(try await body()) } catch {
                outcome = .failure(error)
                throw error
            }
        }
        try await call(loop.middleware[...])
        guard let outcome else { throw JobboardWorker.Reject("middleware has not called next for step '\(name)'") }
        return try outcome.get()
    }
}
