public import BoardRules

extension JobboardWorker {
    /// How a step is retried. Between two attempts its job is suspended.
    ///
    /// ```swift
    /// let options = JobboardWorker.StepOptions(attempts: 3, backoff: .init(first: .seconds(3600))) { $0 is CardStolen }
    /// try await context.step("charge", options: options) { try await charge(order) }
    /// ```
    public struct StepOptions: Sendable {
        /// How often the step may fail; nil for the job's `maxFailures`, or else 20.
        public var attempts: Int?
        /// The delays between attempts; nil for the handler's backoff, or else the board's.
        public var backoff: Backoff?
        /// How long one attempt may run; nil for the handler's timeout. Its task is then cancelled. A result that comes all the
        /// same is recorded, and if none has come a minute later, the job is held.
        public var timeout: Duration?
        /// Whether an error is the last one, however many attempts are left. `Reject` always is.
        public var rejectOn: @Sendable (any Error) -> Bool

        /// Options that default to those of the handler.
        public init(
            attempts: Int? = nil, backoff: Backoff? = nil, timeout: Duration? = nil,
            rejectOn: @escaping @Sendable (any Error) -> Bool = { _ in false }
        ) {
            self.attempts = attempts
            self.backoff = backoff
            self.timeout = timeout
            self.rejectOn = rejectOn
        }

        func validate() throws(JobboardError) {
            guard attempts ?? 1 >= 1 else { throw JobboardError(.invalidArgument, "a step needs at least 1 attempt") }
            try HandlerOptions(timeout: timeout, backoff: backoff).validate(of: "step")
        }
    }

    /// Asks for another try after a delay. In a step that is a failed attempt. Elsewhere the job is given back without
    /// a failure.
    public struct Retry: Error, Sendable, Equatable, CustomStringConvertible {
        /// The delay.
        public var after: Duration

        /// An error with its delay.
        public init(after: Duration) { self.after = after }

        /// What the error means.
        public var description: String { "try again after \(after)" }
    }

    /// An error that gives data to the handler, if it is the last one of a step; see `StepFailed.details(as:)`.
    public protocol DetailedError: Error {
        /// The type of the data.
        associatedtype Details: Encodable
        /// It is recorded as JSON.
        var details: Details { get }
    }
}

extension JobboardWorker.StepFailed {
    /// The details of the step's error, if that was a `DetailedError`.
    /// - Throws: `invalid_argument` if they don't match the type.
    public func details<Details: Decodable>(as type: Details.Type) throws(JobboardError) -> Details? {
        guard let detailsJSON else { return nil }
        return try HandlerFault.markingMisfit { () throws(JobboardError) -> Details in
            try JSONCoding.decode(type, from: detailsJSON, what: "the error of step '\(step)'")
        }
    }
}
