public import BoardRules

extension JobboardWorker.Context {
    /// Adds a value to the job's output, which clients read with `follow`. It doesn't wait: the worker sends values in batches,
    /// and always before the step, suspension or end that follows them.
    ///
    /// ```swift
    /// try await context.step("think") { for try await token in model.stream(prompt) { try context.emit("tokens", token) } }
    /// ```
    ///
    /// A replay emits nothing again. If a step or a job without steps is tried again, readers learn that the values of the failed
    /// attempt are void. Outside steps, a replay skips as many values of each topic as earlier runs have emitted. So those must
    /// be the same in each run. A job with steps is held if two tasks share a topic there, or if it also saves a checkpoint.
    /// - Parameter topic: 1 to 255 bytes without control characters, and not beginning with `$`.
    /// - Throws: `too_large` beyond 64 KiB of JSON; `invalid_argument`. Only this value is lost.
    public func emit(_ topic: String, _ value: some Encodable) throws(JobboardError) {
        try emit(topic, json: try JSONCoding.encode(value, what: "the value on topic '\(topic)'"))
    }

    /// Emits a value that is given as JSON text.
    public func emit(_ topic: String, json: [UInt8]) throws(JobboardError) { try steps.emit(topic, json: json) }

    /// Whether the handler is repeating code that an earlier run has passed: it has neither reached all the steps that earlier
    /// runs have finished or tried, nor begun new work. It is false inside a step.
    ///
    /// Use it to keep metrics and spans from being repeated, never to decide which steps to take.
    public var isReplaying: Bool { steps.isReplaying }

    /// Stores how far the job has come, as JSON of at most 1 KiB, for people and programs that read the job. A suspended job
    /// keeps the last one. It does nothing while the run is replaying, so that progress doesn't run backwards.
    /// - Throws: `not_claimed`, `not_owner` or `stale_fence` if the claim is lost; `too_large`, `invalid_argument`.
    public func reportProgress(_ progress: some Encodable) async throws(JobboardError) {
        let json = try JSONCoding.encode(progress, what: "the progress of job \(job.id)")
        guard !isReplaying, !steps.isUnwinding, !steps.loop.isChecking else { return }
        // In a task of its own, since a suspension in another task cancels this one.
        let sending = Task { () async -> JobboardError? in
            await JobLoop.refusal { () async throws(JobboardError) in
                try await steps.loop.board.extend(
                    job.id, worker: worker, fence: fence, lease: nil, progressJSON: json, checkpoint: nil, board: job.board,
                    timeout: nil)
            }
        }
        if let error = await sending.value { throw error }
    }
}
