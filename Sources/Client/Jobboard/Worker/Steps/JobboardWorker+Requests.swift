public import BoardRules

extension JobboardWorker {
    /// A signal whose sender may be waiting for an answer, in `ask`.
    public struct Request: Sendable {
        /// Counts the requests of its name from 1, since the job's start or last `continueWith`. Use it to name steps.
        public let number: Int
        let wait: JobStep
        let context: Context

        /// What the sender has asked, decoded from JSON.
        /// - Throws: `invalid_argument` if it doesn't match the type. Catch that and refuse the request, or the job is held.
        public func value<Value: Decodable>(as type: Value.Type) throws(JobboardError) -> Value { try wait.received(as: type) }

        /// Gives the sender its answer. This is the step `$answer:NAME`, so a replay doesn't answer again. A plain signal has
        /// no sender to answer, and nothing is recorded for it.
        /// - Throws: `too_large` beyond 64 KiB of JSON, and `invalid_argument`, after which the request is still open; `Reject`
        ///   if this run has answered or refused it before; the errors of `step`.
        public func answer(_ value: some Encodable) async throws {
            try await close(with: try JSONCoding.encode(value, what: "the answer to '\(wait.name)'"), refuses: false)
        }

        /// Makes the sender's `ask` throw `RequestRefused` with this reason. The rest is as for `answer`.
        public func refuse(_ reason: String) async throws {
            try await close(with: JSONMember.quoted(JobLoop.shortened(reason).utf8), refuses: true)
        }

        private func close(with json: [UInt8], refuses: Bool) async throws {
            let name = wait.nameOfAnswer
            let steps = context.steps
            let limit = Replay.limits.signalBytes
            guard json.count <= limit else {
                throw JobboardError(.tooLarge, "the answer to '\(wait.name)' has \(json.count) bytes; the limit is \(limit)")
            }
            try await context.request(name) { () async throws -> Void in
                let origin = steps.origin
                guard try steps.ask({ try $0.answer(wait, refuses: refuses, from: origin) }) else { return }
                _ = try await steps.run(name, keepsError: false, options: nil, body: { json }, encode: { $0 })
            }
        }
    }
}

extension JobboardWorker.Context {
    /// Takes the job's oldest request or signal of a name, and suspends the job while there is none.
    ///
    /// ```swift
    /// while let request = try await context.nextRequest("add", timeout: .seconds(600)) {
    ///     total += try request.value(as: Int.self)
    ///     try await request.answer(total)
    /// }
    /// ```
    ///
    /// It is an ordinary wait for a signal, with the steps `NAME`, `NAME#2` and so on.
    /// - Returns: nil at the timeout.
    /// - Throws: the errors of `sleep`.
    public func nextRequest(_ name: String, timeout: Duration? = nil) async throws -> JobboardWorker.Request? {
        do {
            let wait = try await receive(name, name, timeout.map { StepDeadline.after($0) })
            return JobboardWorker.Request(number: steps.withReplay { $0.countRequest(name) }, wait: wait, context: self)
        } catch is JobboardWorker.SignalTimedOut {
            return nil
        }
    }
}
