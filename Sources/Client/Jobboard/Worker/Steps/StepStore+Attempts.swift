import BoardRules
import NIOConcurrencyHelpers

/// Runs the function of a step until it has an outcome to record.
extension StepStore {
    /// Thrown by a request that can't go on in this run. `Context.request` catches it, so no handler sees it.
    struct Halted: Error {}

    private static let defaultAttempts = 20

    /// - Throws: the recorded error as `StepFailed`; `Halted`, `Suspend`, `CancellationError`; `Reject` if nothing can be stored.
    func attempt<Value>(
        _ name: String, options: JobboardWorker.StepOptions, body: () async throws -> Value,
        encode: (Value) throws -> [UInt8]
    ) async throws -> [UInt8] {
        try reserveSpace(for: name)
        while true {
            do {
                if let backoff = withReplay({ $0.backoff(of: name) }) { try await pause(for: .wait(backoff)) }
                try await passBorder(before: name)
            } catch {
                withReplay { $0.giveUp(step: name) }
                throw error
            }
            if let json = try await runOnce(name, options: options, body: body, encode: encode) { return json }
        }
    }

    private func passBorder(before name: String) async throws {
        try await waitForReplay { $0.mayReplayCancellation }
        try await checkUnasked(before: [name])
        try Task.checkCancellation()
        try haltIfEnding()
        let handled = withReplay { $0.beginAttempt(of: name) }
        guard !loop.isChecking else { throw Halted() }
        try await record(marks: withReplay { $0.isNew(name) ? $0.marks() : [] })
        for start in stride(from: 0, to: handled.count, by: Replay.limits.stepsAtOnce) {
            var request = loop.request([], of: job)
            request.handled = Array(handled[start...].prefix(Replay.limits.stepsAtOnce))
            if let refusal = try await loop.persist({ await loop.attempt(.record(request)) }) { throw halt(.failure(refusal)) }
            withReplay { $0.reported(handled: request.handled) }
            try haltIfEnding()
        }
    }

    func record(marks: [NewStep]) async throws {
        guard !marks.isEmpty else { return }
        if let refusal = try await loop.persist({ await recordAfterOutput(marks) }), refusal.code != .tooLarge {
            throw halt(.failure(refusal))
        }
        withReplay { $0.recorded(marks: marks) }
    }

    private func haltIfEnding() throws {
        if let error = state.withLockedValue({ $0.lossOfClaim }) { throw halt(.failure(error)) }
        // No other worker could go on with a job that runs at most once.
        if !loop.options.atMostOnce, loop.isStopping.withLockedValue({ $0 }) { throw halt(.stop) }
        if withReplay({ $0.ending != nil }) { throw Halted() }
    }

    func halt(_ ending: Replay.Ending) -> Halted {
        withReplay { $0.end(with: ending) }
        return Halted()
    }

    /// Nil after an attempt that has failed, and is not the last.
    private func runOnce<Value>(
        _ name: String, options: JobboardWorker.StepOptions, body: () async throws -> Value,
        encode: (Value) throws -> [UInt8]
    ) async throws -> [UInt8]? {
        withReplay { $0.beginWork() }
        defer { withReplay { $0.endWork() } }
        watch()
        let start = loop.clock.now
        var outcome: Result<Value, any Error> = .failure(CancellationError())
        let timeout: Duration? = options.timeout ?? loop.options.timeout
        let giveUp: @Sendable () async -> Void = { await self.giveUp(stuck: name, since: start, options) }
        let lateness = await limit(to: timeout, ifStuck: giveUp) {
            do {
                let value: Value = try await Self.enclosing.withValue(ObjectIdentifier(self)) {
                    try await Self.attempted.withValue(name) {
                        try await attributingOutput(to: name) { try await callThroughMiddleware(name, body) }
                    }
                }
                outcome = .success(value)
            } catch {
                outcome = .failure(error)
            }
        }
        if lateness == .stuck { throw Halted() }
        let length = milliseconds(since: start)
        switch outcome {
        case .success(let value):
            return try await storeOutcome(name, length) { .value(try encode(value)) }
        case .failure(let error):
            if let interruption = interruption(by: error) {
                voidOutput(of: name)
                withReplay { $0.giveUp(step: name) }
                throw interruption
            }
            var failure = JobboardWorker.StepFailed(keeping: error, of: name)
            if let timeout, lateness == .late, error is CancellationError { failure = .init(exceeding: timeout, in: name) }
            if try await recordAttempt(failure, of: error, length, options) { return nil }
            _ = try await storeOutcome(name, length) { .error(try failure.json()) }
            throw failure
        }
    }

    private func milliseconds(since start: Duration) -> UInt32 {
        UInt32(clamping: max(1, (loop.clock.now - start).clampedMilliseconds))
    }

    /// Counts an attempt that its timeout has not stopped, and gives the job back without waiting for the handler.
    private func giveUp(stuck name: String, since start: Duration, _ options: JobboardWorker.StepOptions) async {
        _ = halt(.stop)
        endOutput(of: name)
        let failure = JobboardWorker.StepFailed(
            step: name, type: "Timeout", message: "outcome unknown: it still ran a minute after its timeout")
        let length = milliseconds(since: start)
        if (try? await recordAttempt(failure, of: CancellationError(), length, options)) == false {
            _ = try? await storeOutcome(name, length) { .error(try failure.json()) }
        }
        stuck.continuation.yield()
    }

    /// What the step throws if its error says nothing about its work.
    private func interruption(by error: any Error) -> (any Error)? {
        if Task.isCancelled { return CancellationError() }
        if error is JobboardWorker.CannotRun { return halt(.failure(error)) }
        if let reason = HandlerFault.misfit.reason(of: error) ?? mistake(error) { return halt(.hold(reason)) }
        // From a step inside this one.
        return error is JobboardWorker.Suspend && withReplay({ $0.ending != nil }) ? Halted() : nil
    }

    /// Returns false if the attempt was the last.
    private func recordAttempt(
        _ failure: JobboardWorker.StepFailed, of error: any Error, _ length: UInt32, _ options: JobboardWorker.StepOptions
    ) async throws -> Bool {
        let name = failure.step
        if loop.options.atMostOnce { return false }
        let earlier = withReplay { $0.failedAttempts(of: name) }
        let isFinal = error is JobboardWorker.Reject || error is any StepError || options.rejectOn(error)
        guard !isFinal, earlier + 1 < options.attempts ?? job.maxFailures ?? Self.defaultAttempts else { return false }
        let backoff = options.backoff ?? loop.options.backoff
        let delay: Duration? =
            (error as? JobboardWorker.Retry)?.after ?? loop.delay(by: backoff, afterFailures: earlier, cause: error)
        let milliseconds: UInt64? = delay.map { min($0.clampedMilliseconds, Replay.limits.delayMilliseconds) }
        let json = try failure.json(isBrief: true)
        guard var step = withReplay({ $0.attempt(of: name, error: json, delayMilliseconds: milliseconds) }) else { return false }
        step.runMilliseconds = length
        // At once, since the run may end without a suspension.
        if let refusal = try await loop.persist({ await recordAfterOutput([step]) }) {
            guard refusal.code == .tooLarge else { throw halt(.failure(refusal)) }
            return false
        }
        withReplay { [now] in $0.recorded(attempt: step, of: name, at: now) }
        warn("step '\(name)' failed, and will be tried again: \(failure.message)")
        return true
    }

    private func storeOutcome(_ name: String, _ length: UInt32, _ action: () throws -> NewStep.Action) async throws -> [UInt8] {
        var made: NewStep?
        do {
            return try await store(name) {
                var step = NewStep(name, try action())
                step.runMilliseconds = length
                made = step
                return step
            }
        } catch let error where !(error is JobboardWorker.Reject) {
            state.withLockedValue { $0.lossOfClaim = error }
            // A child that needs no further step can still finish, and its caller's `onTrash` then sees its result.
            guard job.calledBy != nil, case .value(let json) = made?.action else { throw halt(.failure(error)) }
            return json
        }
    }

    /// For a request that has thrown `Halted`. Waits until the open steps have ended.
    func unwind() async -> any Error {
        // The step around it is one of those.
        guard !origin.isInsideStep, (try? enter()) != nil else { return JobboardWorker.Suspend() }
        defer { leave() }
        do { try await pause(for: .ending) } catch { return error }
        return JobboardWorker.Suspend()
    }
}
