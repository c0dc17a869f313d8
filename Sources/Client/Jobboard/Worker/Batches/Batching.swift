import BoardRules

/// A batch handler, and which jobs it gets together.
struct Batching: Sendable {
    let size: Int
    var wait: Duration
    /// Makes the input of one job.
    let decode: @Sendable (JobboardWorker.Context) throws -> any Sendable
    let handler: @Sendable ([any Sendable], JobboardWorker.BatchContext) async throws -> [JobboardWorker.BatchOutcome]

    func validate(with options: JobboardWorker.HandlerOptions) throws(JobboardError) {
        let most = BoardLimits().sessionClaims
        guard (2...most).contains(size) else { throw JobboardError(.invalidArgument, "batch must be from 2 to \(most)") }
        guard wait >= .zero else { throw JobboardError(.invalidArgument, "batchWait can't be negative") }
        guard !options.atMostOnce else { throw JobboardError(.invalidArgument, "a batch handler can't have atMostOnce") }
    }

    /// The largest batch that the job may be in. It shrinks with each mishap, so that a bad job soon runs alone, and no job is
    /// trashed for another's fault.
    func bound(for job: Job) -> Int {
        let mostLost: Int = job.maxLostClaims ?? NewJob.defaultMaxLostClaims
        if job.isInLastAttempt || (mostLost > 0 && job.lostClaims + 1 >= mostLost) { return 1 }
        return max(1, size >> (3 * (job.failures + job.lostClaims)))
    }

    /// How long the job waits for its batch to fill. Its `maxRun` counts from the claim.
    func wait(for job: Job) -> Duration {
        guard bound(for: job) == size else { return .zero }
        return min(.nanoseconds(wait.clampedNanoseconds), job.maxRun.map { $0 / 4 } ?? wait)
    }
}

extension Batching {
    init<Input: Decodable & Sendable>(
        size: Int, wait: Duration, input: Input.Type,
        handler: @escaping @Sendable ([Input], JobboardWorker.BatchContext) async throws -> [JobboardWorker.BatchOutcome]
    ) {
        self.size = size
        self.wait = wait
        decode = { try $0.details(of: $0.job, as: Input.self) }
        self.handler = { inputs, context in try await handler(inputs.map { $0 as! Input }, context) }
    }
}
