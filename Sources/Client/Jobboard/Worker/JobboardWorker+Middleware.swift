extension JobboardWorker {
    /// Wraps every handler of a worker, for what all jobs need: metrics, tracing, a transaction.
    public protocol Middleware: Sendable {
        /// Handles a job by calling `next` at most once. What this method returns or throws counts as the result of the handler.
        func handle(_ context: Context, next: Handler) async throws -> Verdict
    }
}
