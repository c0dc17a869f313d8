public import BoardRules

// Output, requests, and posts with a signal. On a cluster, all of them need format 7.
extension JobBoard {
    /// Sends a signal to the job that holds this job's key, or else posts the job with the signal, in one atomic step. If its job
    /// completes without reading the signal, this post starts a successor.
    /// - Throws: the errors of a post and of a signal.
    @discardableResult
    public func post(
        _ job: NewJob, withSignal name: String, value: some Encodable & Sendable, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> PostedJob {
        let json = try JSONCoding.encode(value, what: "the value of signal '\(name)'")
        return try await post(job, withSignal: name, json: json, request: nil, board: board, timeout: timeout)
    }

    /// Sends a request to a job, and returns its handler's answer.
    ///
    /// ```swift
    /// let total = try await client.ask(.key("cart:7"), "add", value: item, as: Int.self)
    /// ```
    /// - Parameters:
    ///   - request: your id for the request, unique on the board. Asking again with it resumes the wait, and has no second
    ///     effect. By default it is the client's idempotency key, or else random.
    ///   - limit: how long to wait for the answer; nil for as long as it takes.
    /// - Throws: `RequestRefused`, `RequestUnanswered`, `RequestTimedOut`; the `JobboardError` of a signal.
    public func ask<Answer: Decodable>(
        _ target: SignalTarget, _ name: String, value: some Encodable & Sendable, as type: Answer.Type = Answer.self,
        request: String? = nil, within limit: Duration? = nil, board: String? = nil
    ) async throws -> Answer {
        let json = try JSONCoding.encode(value, what: "the value of request '\(name)'")
        let answer = try await ask(target, name, json: json, request: request, within: limit, board: board)
        return try JSONCoding.decode(type, orNullFrom: answer, what: "the answer to request '\(name)'")
    }

    /// Asks a job, with the value and the answer as JSON text.
    public func ask(
        _ target: SignalTarget, _ name: String, json: [UInt8] = [], request: String? = nil, within limit: Duration? = nil,
        board: String? = nil
    ) async throws -> [UInt8] {
        let id = request ?? newRequestID()
        try await signal(target, name, json: json, request: id, board: board, timeout: nil)
        return try await answerJSON(toRequest: id, within: limit, board: board)
    }

    /// Asks the job that holds this job's key, or else posts the job with the request. If a job completes without taking the
    /// request, the answer comes from its successor. The rest is as for a request to a job that exists.
    public func ask<Answer: Decodable>(
        posting job: NewJob, _ name: String, value: some Encodable & Sendable, as type: Answer.Type = Answer.self,
        request: String? = nil, within limit: Duration? = nil, board: String? = nil
    ) async throws -> Answer {
        let json = try JSONCoding.encode(value, what: "the value of request '\(name)'")
        let answer = try await ask(posting: job, name, json: json, request: request, within: limit, board: board)
        return try JSONCoding.decode(type, orNullFrom: answer, what: "the answer to request '\(name)'")
    }

    /// Posts and asks, with the value and the answer as JSON text.
    public func ask(
        posting job: NewJob, _ name: String, json: [UInt8] = [], request: String? = nil, within limit: Duration? = nil,
        board: String? = nil
    ) async throws -> [UInt8] {
        let id = request ?? newRequestID()
        try await post(job, withSignal: name, json: json, request: id, board: board, timeout: nil)
        return try await answerJSON(toRequest: id, within: limit, board: board)
    }

    /// Waits for the answer to a request that was made before.
    /// - Parameter limit: how long to wait; nil for as long as it takes.
    /// - Throws: `RequestRefused`, `RequestUnanswered`, `RequestTimedOut`; `not_found` if the request is unknown or forgotten.
    public func answer<Answer: Decodable>(
        toRequest id: String, as type: Answer.Type = Answer.self, within limit: Duration? = nil, board: String? = nil
    ) async throws -> Answer {
        let answer = try await answerJSON(toRequest: id, within: limit, board: board)
        return try JSONCoding.decode(type, orNullFrom: answer, what: "the answer to request '\(id)'")
    }

    /// Waits for the answer to a request that was made before, and returns it as JSON text.
    public func answerJSON(toRequest id: String, within limit: Duration? = nil, board: String? = nil) async throws -> [UInt8] {
        while true {
            let status = try await status(ofRequest: id, board: board, within: limit ?? OutputSequence.longPoll)
            switch status.state {
            case .answered: return status.value
            case .refused: throw RequestRefused(id, status)
            case .pending: if limit != nil { throw RequestTimedOut(request: id, job: status.job) }
            default: throw RequestUnanswered(request: id, job: status.job, isTrashed: status.state == .trashed)
            }
        }
    }

    /// What a job emits, in order and each entry once. The last entry is the `end`, when the job is complete or trashed.
    ///
    /// ```swift
    /// for try await entry in client.follow(job.id, topic: "tokens") where entry.kind == .value {
    ///     print(try entry.value(as: String.self), terminator: "")
    /// }
    /// ```
    /// - Parameters:
    ///   - topic: nil for all topics, with the log. `OutputEntry.logTopic` is the log.
    ///   - position: 0 for the start, or else the position of the last entry that you have read.
    ///   - waits: false to end after what the job has emitted so far.
    public func follow(
        _ id: JobID, topic: String? = nil, after position: UInt64 = 0, waits: Bool = true, board: String? = nil
    ) -> OutputSequence {
        OutputSequence(start: position, waits: waits) { position, wait throws(JobboardError) in
            try await self.outputPage(of: id, topic: topic, after: position, limit: 1000, wait: wait, board: board)
        }
    }

    private func newRequestID() -> String { (self as? JobboardClient)?.idempotencyKey ?? "\(JobID.random())" }
}

// For boards that were written before these calls existed.
extension JobBoard {
    /// Throws `unsupported`, unless the board implements it.
    @discardableResult
    public func post(
        _ job: NewJob, withSignal name: String, json: [UInt8], request: String?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> PostedJob {
        throw lacks("posts with a signal")
    }

    /// Throws `unsupported`, unless the board implements it.
    @discardableResult
    public func signal(
        _ target: SignalTarget, _ name: String, json: [UInt8], request: String, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job {
        throw lacks("requests")
    }

    /// Throws `unsupported`, unless the board implements it.
    public func status(ofRequest id: String, board: String?, within limit: Duration) async throws(JobboardError) -> RequestStatus
    {
        throw lacks("requests")
    }

    /// Throws `unsupported`, unless the board implements it.
    public func outputPage(
        of id: JobID, topic: String?, after position: UInt64, limit: Int, wait: Duration, board: String?
    ) async throws(JobboardError) -> OutputPage {
        throw lacks("output")
    }

    private func lacks(_ feature: String) -> JobboardError {
        JobboardError(.unsupported, "\(Self.self) doesn't implement \(feature)")
    }
}
