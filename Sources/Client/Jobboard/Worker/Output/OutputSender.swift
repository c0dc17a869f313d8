package import BoardRules
import NIOConcurrencyHelpers

/// Sends the output of one run: the first value at once, and then whatever has gathered while a request was in flight.
package final class OutputSender: Sendable {
    /// A caller of `flush`, who waits until `total` values are sent.
    private struct Waiter: Sendable {
        let total: UInt64
        let needsFinal: Bool
        let continuation: CheckedContinuation<JobboardError?, Never>
    }

    private struct State: Sendable {
        /// Nil once nothing more can be sent.
        var buffer: OutputBuffer?
        var task: Task<Void, Never>?
        var waiters: [Waiter] = []
    }

    private static let pause = Duration.milliseconds(100)
    /// How many refusals for the job's rate a flush waits out. A full buffer needs fewer.
    private static let mostRefusals = 50

    private let state: NIOLockedValueBox<State>
    private let board: any WorkerBoard
    private let clock: WorkerClock
    private let warn: @Sendable (JobboardError) -> Void

    /// - Parameter warn: called when values are dropped, unless the claim is lost.
    init(
        _ claim: ClaimCredential, steps: StepList, board: any WorkerBoard, clock: WorkerClock,
        warn: @escaping @Sendable (JobboardError) -> Void
    ) {
        state = NIOLockedValueBox(State(buffer: OutputBuffer(claim, steps: steps)))
        self.board = board
        self.clock = clock
        self.warn = warn
    }

    /// Never waits. Outside steps, it skips the values that earlier runs have made final.
    /// - Parameter step: the innermost step that is running.
    /// - Throws: `invalid_argument` or `too_large`, which concern this value alone.
    package func emit(_ topic: String, json: [UInt8], step: String?) throws(JobboardError) {
        try OutputBuffer.check(topic, json: json)
        if let problem = step.flatMap({ Replay.problem(withName: $0, "a step's name") }) {
            throw JobboardError(.invalidArgument, problem)
        }
        if let refusal = append(EmitRequest.Value(topic, json: json, step: step)) { throw refusal }
    }

    package func log(_ line: JobLogLine, step: String?) {
        _ = append(
            EmitRequest.Value(OutputEntry.logTopic, json: line.json, step: step.flatMap { Replay.isRecordable($0) ? $0 : nil }))
    }

    /// For a value that has been checked. Returns the refusal, if there is one.
    func append(_ value: EmitRequest.Value) -> JobboardError? {
        state.withLockedValue { (state: inout State) -> JobboardError? in
            do throws(JobboardError) { try state.buffer?.append(value) } catch { return error }
            start(&state)
            return nil
        }
    }

    var countsBytes: Int { state.withLockedValue { $0.buffer?.countsBytes ?? 0 } }

    /// Waits until the values so far are stored or dropped. Whatever records a step or ends the claim must call this first.
    /// - Parameter isFinal: the next run won't emit the values outside steps again, although no step follows them.
    /// - Returns: a retriable error if the cluster doesn't take them at present.
    package func flush(isFinal: Bool = false) async -> JobboardError? {
        await withCheckedContinuation { continuation in
            let waits = state.withLockedValue { (state: inout State) -> Bool in
                if isFinal { state.buffer?.finish() }
                start(&state)
                guard let buffer = state.buffer, state.task != nil else { return false }
                state.waiters.append(Waiter(total: buffer.total, needsFinal: isFinal, continuation: continuation))
                return true
            }
            if !waits { continuation.resume(returning: nil) }
        }
    }

    /// Drops what is left, and all later values.
    func close() {
        state.withLockedValue { (state: inout State) -> Task<Void, Never>? in
            state.buffer = nil
            return state.task
        }?.cancel()
    }

    private func start(_ state: inout State) {
        guard state.task == nil, let first = state.buffer?.nextBatch() else { return }
        // Detached, since it must not count as a part of the handler or of a step.
        state.task = Task.detached {
            var next: EmitRequest? = first
            while let batch = next {
                await self.deliver(batch)
                next = self.advance()
            }
        }
    }

    /// Resumes the callers whose values are sent, and returns the next batch.
    private func advance() -> EmitRequest? {
        let (done, next) = state.withLockedValue { (state: inout State) -> ([Waiter], EmitRequest?) in
            let sent = state.buffer?.taken ?? .max
            let isFinishing = state.buffer?.isFinishing ?? false
            let split = state.waiters.partition { $0.total <= sent && !($0.needsFinal && isFinishing) }
            let done = Array(state.waiters[split...])
            state.waiters.removeSubrange(split...)
            let next = state.buffer?.nextBatch()
            if next == nil { state.task = nil }
            return (done, next)
        }
        for waiter in done { waiter.continuation.resume(returning: nil) }
        return next
    }

    private func deliver(_ batch: EmitRequest) async {
        var batch = batch
        var refusals = 0
        while !Task.isCancelled {
            do throws(JobboardError) {
                return try await board.emit(batch, timeout: nil)
            } catch {
                if [.notFound, .notClaimed, .notOwner, .staleFence, .cancelled, .closed].contains(error.code) { return close() }
                // A lack of room may last, and must not keep the job from ending.
                guard error.isRetriable, error.code != .readOnly else {
                    warn(error)
                    guard error.code != .unsupported, !batch.values.isEmpty else { return close() }
                    batch.dropValues()
                    continue
                }
                refusals += 1
                if error.code != .overloaded || refusals > Self.mostRefusals {
                    let waiters = state.withLockedValue { exchange(&$0.waiters, with: []) }
                    for waiter in waiters { waiter.continuation.resume(returning: error) }
                }
                try? await clock.sleep(for: Self.pause)
            }
        }
    }
}
