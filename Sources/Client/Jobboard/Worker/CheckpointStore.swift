import BoardRules
import NIOConcurrencyHelpers

/// The checkpoint of a job during one run, which the steps and the handler's own value share.
final class CheckpointStore: Sendable {
    private typealias Change = @Sendable (inout StepEnvelope) -> Void

    private struct State: Sendable {
        /// As the board has it.
        var envelope: StepEnvelope
        /// The steps that this run has begun, except for those that threw.
        var names: Set<String> = []
        var lastWrite: Task<JobboardError?, Never>?
    }

    private let job: Job
    private let loop: JobLoop
    private let state: NIOLockedValueBox<State>

    init(_ job: Job, loop: JobLoop) {
        self.job = job
        self.loop = loop
        state = NIOLockedValueBox(State(envelope: StepEnvelope(job.checkpoint ?? [])))
    }

    /// The job as its handler sees it: the checkpoint is the handler's own value, without the steps.
    var jobWithoutSteps: Job {
        guard let stored = job.checkpoint else { return job }
        let value: [UInt8] = state.withLockedValue { $0.envelope.value }
        guard value != stored else { return job }
        let checkpoint: [UInt8]? = value.isEmpty ? nil : value
        var shown = job
        shown.changeRare { $0.extras = JobExtras.changing($0.extras) { $0.checkpoint = checkpoint } }
        return shown
    }

    /// Replaces the handler's own value, and keeps the steps.
    func save(_ json: [UInt8]) async throws(JobboardError) {
        // The board sees only the envelope, which may be valid although this part is not.
        guard json.isEmpty || JSONSyntax.isValid(json) else {
            throw JobboardError(.invalidArgument, "the checkpoint must be JSON, nested at most \(JSONSyntax.maxDepth) deep")
        }
        let change: Change = { envelope in envelope.value = json }
        if let error = await write(change) { throw error }
    }

    /// What an earlier run has stored with `save(outcome:)`.
    var outcome: [UInt8]? { state.withLockedValue { $0.envelope.outcome } }

    /// The steps stay if there is space, for workers that don't know saved outcomes and run the handler again.
    func save(outcome: [UInt8]) async throws(JobboardError) {
        var error = await write { envelope in envelope.outcome = outcome }
        if error?.code == .tooLarge {
            error = await write { envelope in
                envelope = StepEnvelope([])
                envelope.outcome = outcome
            }
        }
        if let error { throw error }
    }

    func hasResult(of step: String) -> Bool { state.withLockedValue { $0.envelope.result(of: step) != nil } }

    /// The result of a step as JSON: the stored one, or else what `body` returns, once that is stored.
    func step<Value>(
        _ name: String, body: () async throws -> Value, encode: (Value) throws -> [UInt8]
    ) async throws -> [UInt8] {
        let isNew: Bool = state.withLockedValue { $0.names.insert(name).inserted }
        guard isNew else { throw JobboardWorker.Reject("the step name '\(name)' is used twice in one run") }
        if let stored = state.withLockedValue({ $0.envelope.result(of: name) }) { return stored }
        let value: Value
        do {
            try requireFirstRun(of: name)
            // A write that changes nothing finds out whether the board has checkpoints, before any work is done.
            if !loop.hasCheckpoints.withLockedValue({ $0 }) { try await store(name, change: { _ in }) }
            try Task.checkCancellation()
            value = try await body()
        } catch {
            state.withLockedValue { _ = $0.names.remove(name) }
            throw error
        }
        do {
            let json = try encode(value)
            try await store(name, change: { envelope in envelope.add(json, of: name) })
            return json
        } catch let reject as JobboardWorker.Reject {
            try? await store(name, change: { envelope in envelope.markUnstored(name) })
            throw reject
        }
    }

    /// Work whose result can't be stored would otherwise be repeated each time that the job is restored.
    private func requireFirstRun(of step: String) throws {
        var envelope: StepEnvelope = state.withLockedValue { $0.envelope }
        guard !envelope.isUnstored(step) else {
            throw JobboardWorker.Reject(
                "step '\(step)' has run before, but its result couldn't be stored; rename it to repeat it")
        }
        envelope.markUnstored(step)
        guard envelope.json.count > BoardLimits().checkpointBytes else { return }
        throw JobboardWorker.Reject("can't store step '\(step)': the job's checkpoint is full")
    }

    /// Writes until the board answers or the task is cancelled, as it is when the claim ends.
    private func store(_ step: String, change: @escaping Change) async throws {
        var pauses = JobLoop.backoff(shortest: 200, longest: 2000)
        while let error = await write(change) {
            switch error.code {
            case .unsupported, .tooLarge, .invalidArgument: throw JobboardWorker.Reject("can't store step '\(step)': \(error)")
            default: break
            }
            guard error.isRetriable else { throw error }
            try await loop.clock.sleep(for: .nanoseconds(pauses.next()))
        }
    }

    /// Each write replaces the whole checkpoint, so it waits for the one before. It has a task of its own, which a cancellation
    /// does not reach: work that is done should be recorded.
    private func write(_ change: @escaping Change) async -> JobboardError? {
        let writing = state.withLockedValue { (state: inout State) -> Task<JobboardError?, Never> in
            let previous = state.lastWrite
            let next = Task { () async -> JobboardError? in
                if let previous { _ = await previous.value }
                return await self.send(change)
            }
            state.lastWrite = next
            return next
        }
        return await writing.value
    }

    private func send(_ change: Change) async -> JobboardError? {
        var envelope: StepEnvelope = state.withLockedValue { $0.envelope }
        change(&envelope)
        let changed = envelope
        do throws(JobboardError) {
            _ = try await loop.board.extend(
                job.id, worker: loop.worker, fence: job.fence ?? 0, lease: nil, progressJSON: nil, checkpoint: changed.json,
                board: job.board, timeout: nil)
        } catch {
            return error
        }
        state.withLockedValue { $0.envelope = changed }
        loop.hasCheckpoints.withLockedValue { $0 = true }
        return nil
    }
}
