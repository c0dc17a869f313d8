public import BoardRules

extension JobboardWorker {
    /// One of the things that `Context.first` waits for.
    public struct Wait: Sendable {
        let step: NewStep

        /// The job's oldest signal with this name.
        public static func signal(_ name: String) -> Wait { Wait(step: NewStep("", .signal(name))) }

        /// The end of a duration, which counts from the first run's call.
        public static func sleep(for duration: Duration) -> Wait { Wait(step: NewStep("", .sleep(.after(duration)))) }

        /// A time.
        public static func sleep(until time: JobTimestamp) -> Wait { Wait(step: NewStep("", .sleep(.at(time)))) }

        /// The end of a child. If it loses, it is cancelled, unless it is detached or another job waits for it.
        public static func call(_ child: NewJob, detach: Bool = false) -> Wait {
            Wait(step: NewStep("", calling: child, isDetached: detach))
        }
    }

    /// The wait that was settled first.
    public struct Winner: Sendable {
        /// Its position among the waits, from 0.
        public let index: Int
        let step: JobStep

        /// The signal's value or the child's result, decoded from JSON. A sleep has `null`.
        /// - Throws: `invalid_argument` if it doesn't match the type.
        public func value<Value: Decodable>(as type: Value.Type) throws(JobboardError) -> Value {
            try step.received(as: type)
        }
    }
}

extension JobboardWorker.Context {
    /// Waits for the first of several signals, sleeps and children. Every run gets the same winner, and the other waits take no
    /// signal.
    ///
    /// ```swift
    /// let winner = try await context.first("reply", .signal("approval"), .sleep(for: .seconds(86_400)))
    /// if winner.index == 0 { return try winner.value(as: String.self) }
    /// ```
    ///
    /// The waits are the steps `NAME[0]`, `NAME[1]` and so on; in a loop, then `NAME#2[0]`.
    /// - Parameter board: the board of the children; nil for this job's.
    /// - Throws: `ChildFailed` if a trashed child wins; the errors of `sleep`.
    public func first(_ name: String, _ waits: JobboardWorker.Wait..., board: String? = nil) async throws -> JobboardWorker.Winner
    {
        try await first(name, waits, board: board)
    }

    /// Waits for the first of 1 to 1,000 waits; see the other `first`.
    public func first(_ name: String, _ waits: [JobboardWorker.Wait], board: String? = nil) async throws -> JobboardWorker.Winner
    {
        let outcome = try await request(name) {
            try await steps.settle(race: name, of: waits.map(\.step.withFreshID), on: board ?? job.board)
        }
        try throwFailure(of: outcome)
        var step = outcome.steps[0]
        step.value = try await steps.results(of: [step])[0]
        step.isReferenced = false
        return JobboardWorker.Winner(index: outcome.index, step: step)
    }
}
