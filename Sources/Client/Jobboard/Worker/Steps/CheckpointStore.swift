import BoardRules
import NIOConcurrencyHelpers

/// The checkpoint of a job during one run, with the handler's own value and any results of steps that it holds.
final class CheckpointStore: Sendable {
    private typealias Change = @Sendable (inout StepEnvelope) -> Void

    private struct State: Sendable {
        /// As the board has it, without the steps that are recorded as done.
        var envelope: StepEnvelope
        var lastWrite: Task<JobboardError?, Never>?
    }

    private let job: Job
    private let loop: JobLoop
    private let state: NIOLockedValueBox<State>

    init(_ job: Job, loop: JobLoop, envelope: StepEnvelope) {
        self.job = job
        self.loop = loop
        state = NIOLockedValueBox(State(envelope: envelope))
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

    /// The steps stay if there is space, for a restore that drops the outcome and runs the handler again.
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
        return nil
    }
}
