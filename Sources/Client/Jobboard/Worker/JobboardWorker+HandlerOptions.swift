import BoardRules

extension JobboardWorker {
    /// Options of one handler.
    ///
    /// ```swift
    /// let options = JobboardWorker.HandlerOptions(timeout: .seconds(60), backoff: .init(first: .seconds(5)))
    /// worker.register("ship", Order.self, options: options) { order, _ in try await ship(order) }
    /// ```
    public struct HandlerOptions: Sendable {
        /// How long the handler and its middleware may run; nil for no limit. Its task is then cancelled, and the job fails
        /// whatever the handler returns.
        ///
        /// A task can't be killed. If the handler still runs five seconds later, the job fails without waiting for it, and the
        /// handler counts towards `Configuration.concurrency` until it returns. A failure that would start the job's `onTrash`
        /// waits up to a minute.
        ///
        /// In a strict handler it limits each stretch of code between steps, and is the default of `StepOptions.timeout`.
        public var timeout: Duration?
        /// The delay after a failure, unless the handler's verdict has one; nil for the board's backoff.
        public var backoff: Backoff?
        /// Whether this handler is strict; nil for `Configuration.strict`.
        public var strict: Bool?

        /// By default there is no time limit, and the board chooses the backoff.
        public init(timeout: Duration? = nil, backoff: Backoff? = nil) {
            self.timeout = timeout
            self.backoff = backoff
        }

        /// Options that override `Configuration.strict`.
        public init(timeout: Duration? = nil, backoff: Backoff? = nil, strict: Bool) {
            self.init(timeout: timeout, backoff: backoff)
            self.strict = strict
        }

        func validate(of owner: String = "handler") throws(JobboardError) {
            if let timeout, timeout <= .zero {
                throw JobboardError(.invalidArgument, "a \(owner)'s timeout must be greater than 0")
            }
            guard let backoff else { return }
            guard backoff.first >= .zero, backoff.first <= backoff.longest else {
                throw JobboardError(.invalidArgument, "a \(owner)'s first backoff must be from 0 to its longest backoff")
            }
            guard backoff.longest.clampedMilliseconds <= BoardLimits().delayMilliseconds else {
                throw JobboardError(.invalidArgument, "a \(owner)'s longest backoff must be at most 100 years")
            }
        }
    }

    /// The delays before the retries of a failed job. They double with each failure, and each is up to a quarter shorter, so that
    /// jobs that fail together don't return together.
    public struct Backoff: Sendable, Equatable {
        /// The delay after the first failure.
        public var first: Duration
        /// The upper limit of the delays.
        public var longest: Duration

        /// - Parameter longest: nil for five minutes, or for `first` if that is longer.
        public init(first: Duration = .seconds(1), longest: Duration? = nil) {
            self.first = first
            self.longest = longest ?? max(first, Duration.seconds(300))
        }

        /// The delay after a failure of a job that has failed `earlier` times before.
        func delay(afterFailures earlier: Int) -> Duration {
            let start: UInt64 = first.clampedMilliseconds
            let doubled: UInt64 = start << min(earlier, start.leadingZeroBitCount)
            let full: UInt64 = min(doubled, longest.clampedMilliseconds)
            return .milliseconds(full - UInt64.random(in: 0...(full / 4)))
        }
    }
}
