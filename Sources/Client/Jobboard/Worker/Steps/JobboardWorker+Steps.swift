import BoardRules
import Logging

extension JobboardWorker.Context {
    /// Runs a part of the job and stores its result with the job. A later run gets that result without calling `body`.
    ///
    /// ```swift
    /// let payment = try await context.step("charge") { try await charge(order) }
    /// try await context.step("mail") { try await sendReceipt(for: payment) }
    /// ```
    ///
    /// A step that throws is retried as `StepOptions` says, and its last error is recorded and thrown as `StepFailed`. A step
    /// inside another throws the error of `body` itself, and is retried with the outer one.
    ///
    /// A step that is cut off before its result is stored runs again. While the cluster is unavailable, storing is retried for as
    /// long as the claim lasts. A step whose result can't be stored does not run again when the job is restored, unless it is
    /// renamed or dropped.
    ///
    /// A result has at most 1 MiB, and a job has at most 10,000 steps with 3 MiB. Its name has 1 to 255 bytes, and no
    /// control characters.
    /// - Returns: the stored result, decoded from JSON, also if `body` has just run.
    /// - Throws: `StepFailed`; `Reject` if the name is invalid or used twice in one run, or if the result can't be stored or
    ///   decoded; `Suspend` if the handler is unwinding; `CancellationError`.
    @discardableResult
    public func step<Value: Codable>(_ name: String, _ body: () async throws -> Value) async throws -> Value {
        try await step(name, keepsError: false, body)
    }

    /// Runs a step that has no result, unless an earlier run has finished it.
    public func step(_ name: String, _ body: () async throws -> Void) async throws {
        try await step(name, keepsError: false, body)
    }

    /// Runs a step whose first error may be its last, so that the handler can branch on it at once.
    /// - Parameter keepsError: if `body` throws, this run and all later ones get `StepFailed`, also inside another step.
    @discardableResult
    public func step<Value: Codable>(_ name: String, keepsError: Bool, _ body: () async throws -> Value) async throws -> Value {
        try await step(name, keepsError: keepsError, options: nil, body)
    }

    /// Runs a step that has no result, and whose first error may be its last.
    public func step(_ name: String, keepsError: Bool, _ body: () async throws -> Void) async throws {
        try await run(name, keepsError: keepsError, options: nil, body)
    }

    /// Runs a step with attempts, a backoff or a timeout of its own.
    /// - Throws: `StepFailed` after the last attempt; `invalid_argument` inside another step.
    @discardableResult
    public func step<Value: Codable>(
        _ name: String, options: JobboardWorker.StepOptions, _ body: () async throws -> Value
    ) async throws -> Value {
        try await step(name, keepsError: false, options: options, body)
    }

    /// Runs a step that has no result, with options of its own.
    public func step(_ name: String, options: JobboardWorker.StepOptions, _ body: () async throws -> Void) async throws {
        try await run(name, keepsError: false, options: options, body)
    }

    private func step<Value: Codable>(
        _ name: String, keepsError: Bool, options: JobboardWorker.StepOptions?, _ body: () async throws -> Value
    ) async throws -> Value {
        let what = "the result of step '\(name)'"
        return try await request(name) { () async throws -> Value in
            let stored = try await steps.run(name, keepsError: keepsError, options: options, body: body) {
                (value: Value) throws -> [UInt8] in try JobboardWorker.encodeResult(value, what: what)
            }
            do throws(JobboardError) {
                return try JSONCoding.decode(Value.self, orNullFrom: stored.json, what: what)
            } catch {
                // Another version of the program may have stored it, and may get the next attempt.
                if stored.isEarlier { throw misfit(error) }
                throw JobboardWorker.Reject(error.message)
            }
        }
    }

    private func run(
        _ name: String, keepsError: Bool, options: JobboardWorker.StepOptions?, _ body: () async throws -> Void
    ) async throws {
        try await request(name) { () async throws -> Void in
            _ = try await steps.run(name, keepsError: keepsError, options: options, body: body) { (_: Void) -> [UInt8] in
                Array("null".utf8)
            }
        }
    }

    /// What a request throws if a recorded result doesn't fit its type.
    func misfit(_ error: JobboardError) -> any Error { steps.halt(.hold(error.message)) }

    /// Logs a rejection, since a handler that catches all errors would otherwise skip work unnoticed.
    func request<Value>(_ name: String, _ step: () async throws -> Value) async throws -> Value {
        do {
            return try await step()
        } catch var reject as JobboardWorker.Reject {
            if reject.source == .handler { reject.source = .request }
            logger.warning("step rejected", metadata: ["jobboard.step": "\(name)", "jobboard.reason": "\(reject)"])
            throw reject
        } catch is StepStore.Halted {
            throw await steps.unwind()
        } catch let error as CancellationError {
            steps.noteCancellation()
            throw error
        }
    }
}

extension JobboardWorker {
    /// Encodes the result of work that is done, which must not be repeated if that fails.
    /// - Throws: `Reject`.
    static func encodeResult(_ result: some Encodable, what: String) throws -> [UInt8] {
        do throws(JobboardError) {
            return try JSONCoding.encode(result, what: what)
        } catch {
            throw Reject(error.message)
        }
    }
}
