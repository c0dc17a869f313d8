import BoardRules

extension JobboardWorker {
    /// Options of one handler.
    ///
    /// ```swift
    /// let options = JobboardWorker.HandlerOptions(timeout: .seconds(60), backoff: .init(first: .seconds(5)))
    /// worker.register("ship", Order.self, options: options) { order, _ in try await ship(order) }
    /// ```
    public struct HandlerOptions: Sendable {
        /// How long each stretch of code between steps may run, and the default of `StepOptions.timeout`; nil for no limit. If
        /// a stretch reaches it, the handler's task is cancelled, and the job fails whatever the handler returns.
        ///
        /// A task can't be killed. If the handler still runs five seconds later, the job fails without waiting for it, and the
        /// handler counts towards `Configuration.concurrency` until it returns. A failure that would start the job's `onTrash`
        /// waits up to a minute.
        public var timeout: Duration?
        /// The delay after a failure, unless the handler's verdict has one; nil for the board's backoff.
        public var backoff: Backoff?
        /// As `Configuration.strict`.
        public var strict: Bool?
        /// Whether the handler starts at most once for each job. If it fails, or its outcome is unknown, the job is trashed.
        /// Its steps get one attempt, and it can't wait, continue or have a backoff.
        public var atMostOnce = false

        /// By default there is no time limit, and the board chooses the backoff.
        public init(timeout: Duration? = nil, backoff: Backoff? = nil) {
            self.timeout = timeout
            self.backoff = backoff
        }

        /// The same; see `strict`.
        public init(timeout: Duration? = nil, backoff: Backoff? = nil, strict: Bool) {
            self.init(timeout: timeout, backoff: backoff)
            self.strict = strict
        }

        /// Options that say whether the handler starts at most once.
        public init(timeout: Duration? = nil, atMostOnce: Bool) {
            self.init(timeout: timeout, backoff: nil)
            self.atMostOnce = atMostOnce
        }

        func validate(of owner: String = "handler") throws(JobboardError) {
            if let timeout, timeout <= .zero {
                throw JobboardError(.invalidArgument, "a \(owner)'s timeout must be greater than 0")
            }
            guard let backoff else { return }
            guard !atMostOnce else { throw JobboardError(.invalidArgument, "a handler with atMostOnce can't have a backoff") }
            if let delays = backoff.delays, delays.isEmpty || !delays.allSatisfy(Backoff.isDelay) {
                throw JobboardError(.invalidArgument, "a \(owner)'s backoff needs at least one delay, each from 0 to 100 years")
            }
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
        var delays: [Duration]?
        var rule: Rule?

        /// A class, so that backoffs can be compared.
        final class Rule: Sendable, Equatable {
            let delay: @Sendable (Int, (any Error)?) throws -> Duration

            init(_ delay: @escaping @Sendable (Int, (any Error)?) throws -> Duration) { self.delay = delay }

            static func == (left: Rule, right: Rule) -> Bool { left === right }
        }

        /// Exactly these delays, of which the last repeats.
        public static func list(_ delays: [Duration]) -> Self {
            var backoff = Self()
            backoff.delays = delays
            return backoff
        }

        /// The delay that a closure returns for the number of a failure, from 1, and its error, if one was thrown. If the closure
        /// throws or returns a negative delay, that is logged and the board's backoff applies.
        public static func computed(_ delay: @escaping @Sendable (Int, (any Error)?) throws -> Duration) -> Self {
            var backoff = Self()
            backoff.rule = Rule(delay)
            return backoff
        }

        static func isDelay(_ delay: Duration) -> Bool {
            delay >= .zero && delay.clampedMilliseconds <= BoardLimits().delayMilliseconds
        }

        /// - Parameter longest: nil for five minutes, or for `first` if that is longer.
        public init(first: Duration = .seconds(1), longest: Duration? = nil) {
            self.first = first
            self.longest = longest ?? max(first, Duration.seconds(300))
        }

        /// The delay after a failure of a job that has failed `earlier` times before.
        func delay(afterFailures earlier: Int) -> Duration {
            if let delays, let last = delays.last { return delays.indices.contains(earlier) ? delays[earlier] : last }
            let start: UInt64 = first.clampedMilliseconds
            let doubled: UInt64 = start << min(earlier, start.leadingZeroBitCount)
            let full: UInt64 = min(doubled, longest.clampedMilliseconds)
            return .milliseconds(full - UInt64.random(in: 0...(full / 4)))
        }
    }
}
