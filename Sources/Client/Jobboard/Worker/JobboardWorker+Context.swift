public import BoardRules
public import Logging

extension JobboardWorker {
    /// What a handler gets besides its input.
    public struct Context: Sendable {
        /// The job, as it was claimed. Its checkpoint is the one that a handler saved, without the results of steps.
        public let job: Job
        /// The name under which the job was claimed.
        public let worker: String
        /// A number larger than the fence of every earlier claim on the board. Pass it to external stores: if a store refuses
        /// writes with a smaller fence than it has seen, a worker that has lost its claim can't overwrite newer data.
        public let fence: UInt64
        /// A logger that adds the job's id to every line, as `jobboard.job`.
        public var logger: Logger
        private let board: any JobBoard
        let steps: StepStore
        var checkpoints: CheckpointStore { steps.checkpoints }

        init(_ job: Job, loop: JobLoop) { self.init(StepStore(job, loop: loop)) }

        init(_ steps: StepStore) {
            let job = steps.job
            let loop = steps.loop
            self.steps = steps
            self.job = steps.checkpoints.jobWithoutSteps
            board = loop.board
            worker = loop.worker
            fence = job.fence ?? 0
            self.logger = loop.logger
            self.logger[metadataKey: "jobboard.job"] = "\(job.id)"
        }

        /// The jobs that this one was posted after, with their states and results; see `JobBoard.parentsPage`.
        public func parents() -> JobSequence { board.parents(of: job.id, board: job.board).withoutMarks }

        /// Stores how far the work has come, as JSON of at most 64 KiB. Later claims read it with `job.checkpoint(as:)`.
        /// - Throws: `not_claimed`, `not_owner` or `stale_fence` if the claim is lost; `too_large`, `invalid_argument`.
        public func saveCheckpoint(_ checkpoint: some Encodable & Sendable) async throws(JobboardError) {
            try await saveCheckpoint(json: try JSONCoding.encode(checkpoint, what: "the checkpoint of job \(job.id)"))
        }

        /// Stores a checkpoint that is given as JSON text; empty removes it. The results of steps stay.
        public func saveCheckpoint(json: [UInt8]) async throws(JobboardError) {
            guard !steps.isUnwinding else { throw JobboardError(.notClaimed, "job \(job.id) is being suspended") }
            if let error = await steps.flushBeforeCheckpoint() { throw error }
            guard !steps.loop.isChecking else { return }
            try await checkpoints.save(json)
        }

        /// Once the job has steps, other code has been able to read the details.
        func details<Input: Decodable>(of job: Job, as type: Input.Type) throws(JobboardError) -> Input {
            guard steps.hasRecord else { return try job.details(as: type) }
            return try HandlerFault.markingMisfit { () throws(JobboardError) -> Input in try job.details(as: type) }
        }

        /// Calls a handler, and throws `Suspend` if the job must wait, even if the handler has caught that.
        func run(_ handler: Handler) async throws -> Verdict {
            do {
                let verdict = try await StepStore.handling.withValue(steps) { try await handler(self) }
                guard steps.isUnwinding else { return verdict }
            } catch {
                if error is Suspend { throw error }
                // The step that failed may be the one that asks for what the job would wait for.
                if !steps.isUnwinding || error is any StepError && steps.withReplay({ $0.gate.dropHaltsIfStepFailed() }) {
                    steps.holdIfMendable(error)
                    throw error
                }
            }
            logger.warning("the handler caught Suspend; the job is suspended all the same")
            throw Suspend()
        }
    }

    /// What happens to a job after its handler has run.
    @nonexhaustive public enum Verdict: Sendable, Equatable {
        /// The job is done: it leaves the board for good. `resultJSON` is kept with it, and `followUps` are posted in the same
        /// atomic step.
        case consume(resultJSON: [UInt8]? = nil, followUps: [NewJob] = [])
        /// The job is not done and is given back. It can be claimed again after `delay`. If `failure` is given, this counts as a
        /// failure with that text.
        case abandon(delay: Duration? = nil, failure: String? = nil)
    }

    /// Thrown by a handler or a step if running the job again can't help. The job is trashed, with the reason as its failure.
    public struct Reject: Error, Sendable, Equatable, CustomStringConvertible {
        enum Source: Sendable { case handler, request, invalidName }

        /// The reason, in one line.
        public var reason: String
        var source = Source.handler

        /// An error with its reason, in one line.
        public init(_ reason: String) {
            self.reason = reason
        }

        /// The reason.
        public var description: String { reason }
    }

    /// Thrown by a handler that could not begin for a reason that has nothing to do with the job, such as a missing program or a
    /// lack of memory. The job is given back, which does not count as a failure.
    public struct CannotRun: Error, Sendable, Equatable, CustomStringConvertible {
        /// The reason, in one line.
        public var reason: String
        /// True if the problem may soon be over. The worker then claims nothing for one to two seconds, and for longer each time
        /// the problem occurs again. If false, the worker stops as at a graceful shutdown, and `run` throws this error.
        public var isPassing: Bool

        /// An error with its reason, in one line.
        public init(_ reason: String, isPassing: Bool) {
            self.reason = reason
            self.isPassing = isPassing
        }

        /// The reason.
        public var description: String { reason }
    }
}
