import BoardRules
import Logging
import NIOConcurrencyHelpers

extension StepStore {
    /// One call of a step's function.
    struct Work: Sendable {
        let store: ObjectIdentifier
        let step: String
        /// Its own number in the run, after those of the calls around it.
        let tickets: [Int]
    }

    private static let work = TaskLocal<Work?>(wrappedValue: nil)

    var currentWork: Work? { Self.work.get().flatMap { $0.store == ObjectIdentifier(self) ? $0 : nil } }

    var isReplaying: Bool { currentWork == nil && withReplay { [origin] in $0.isReplaying(in: origin) } }

    /// Calls a step's function, so that what it emits belongs to the step. Tasks that it leaves behind emit nothing.
    func attributingOutput<Value>(to step: String, _ body: () async throws -> Value) async rethrows -> Value {
        let ticket = state.withLockedValue { (state: inout State) -> Int in
            state.lastWork += 1
            state.openWork[state.lastWork] = step
            return state.lastWork
        }
        defer { state.withLockedValue { $0.openWork[ticket] = nil } }
        let work = Work(store: ObjectIdentifier(self), step: step, tickets: (currentWork?.tickets ?? []) + [ticket])
        return try await Self.work.withValue(work) { try await body() }
    }

    /// The step's attempt counts as failed, although its function still runs.
    func endOutput(of step: String) {
        state.withLockedValue { $0.openWork = $0.openWork.filter { !$0.value.hasSameBytes(as: step) } }
    }

    /// The step has ended without a record, as a cancelled or an inner one can, and this run may repeat it.
    func voidOutput(of step: String) {
        _ = state.withLockedValue { $0.output }?.append(
            EmitRequest.Value(EmitRequest.voidTopic, json: Array("null".utf8), step: step))
    }

    func emit(_ topic: String, json: [UInt8]) throws(JobboardError) {
        try OutputBuffer.check(topic, json: json)
        let output = output
        let work = currentWork
        let origin = origin
        // Under the lock, so that no value of an attempt comes after the flush that precedes its record.
        let refusal = state.withLockedValue { (state: inout State) -> JobboardError? in
            // The next run doesn't take the path of an unwinding one, so it would skip another value for this one.
            let isWanted = work?.tickets.allSatisfy { state.openWork[$0] != nil } ?? !state.replay.gate.isUnwinding
            guard isWanted else { return nil }
            if let work { return output.append(EmitRequest.Value(topic, json: json, step: work.step)) }
            if let reason = state.replay.refusalOfValue(on: topic, from: origin) { return Self.misuse(reason) }
            if let refusal = output.append(EmitRequest.Value(topic, json: json, step: nil)) { return refusal }
            state.replay.noteValue(on: topic, from: origin, countsBytes: output.countsBytes)
            return nil
        }
        if let refusal { throw refusal }
    }

    /// A checkpoint inside a step doesn't keep the next run from repeating the code before that step.
    func flushBeforeCheckpoint() async -> JobboardError? {
        let isOutside = currentWork == nil
        if isOutside, let reason = withReplay({ $0.refusalOfCheckpoint() }) { return Self.misuse(reason) }
        return await flushOutput(isFinal: isOutside)
    }

    private static func misuse(_ reason: String) -> JobboardError {
        JobboardError(.invalidArgument, reason, underlying: HandlerFault.writeOutsideStep)
    }

    /// The sender of the run's output, which is created for the first value.
    var output: OutputSender {
        state.withLockedValue { (state: inout State) -> OutputSender in
            if let output = state.output { return output }
            let output = OutputSender(
                loop.credential(of: job), steps: state.replay.claim.steps, board: loop.board, clock: loop.clock
            ) { [loop, job] in loop.warn(ofDroppedOutput: $0, job) }
            if loop.isChecking || state.hasEnded { output.close() }
            state.output = output
            return output
        }
    }

    /// See `OutputSender.flush`.
    func flushOutput(isFinal: Bool = false) async -> JobboardError? {
        let output = state.withLockedValue { (state: inout State) -> OutputSender? in
            // Later values get another mark.
            state.replay.progress.markOfOutputBytes = 0
            return state.output
        }
        return await output?.flush(isFinal: isFinal)
    }

    /// Records steps after the output that came before them. Returns the refusal, if there is one.
    func recordAfterOutput(_ steps: [NewStep]) async -> JobboardError? {
        if let error = await flushOutput() { return error }
        return await loop.record(steps, of: job)
    }

    /// Tasks that the handler has left behind emit nothing from now on.
    func closeOutput() {
        state.withLockedValue { (state: inout State) -> OutputSender? in
            state.hasEnded = true
            return state.output
        }?.close()
    }
}

extension JobLoop {
    fileprivate func warn(ofDroppedOutput error: JobboardError, _ job: Job) {
        if error.code == .unsupported, sessions.hasWarnedOfOutput.withLockedValue({ exchange(&$0, with: true) }) { return }
        logger.warning("output is dropped", metadata: ["jobboard.job": "\(job.id)", "jobboard.error": "\(error)"])
    }
}
