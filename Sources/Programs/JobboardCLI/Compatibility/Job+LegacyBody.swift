import BoardRules
import Jobboard

extension Job {
    /// Deprecated: `details` and `result` in the output of `extend`, `abandon` and `consume`, as in 8e58e42. Use `show`.
    ///
    /// A node leaves them out of its answer, so they are read afterwards. The write has succeeded, so a failed read only leaves
    /// them null. Nothing is added under an idempotency key, where every repetition must print the same.
    func withLegacyBody(from client: JobboardClient, key: String?, _ format: OutputFormat) async -> Job {
        guard key == nil, format == .json || format == .jsonl,
            let stored = try? await client.job(id, board: board, timeout: .seconds(1)), stored.position == position
        else { return self }
        var job = self
        job.details = stored.details
        if state == .complete, let result = stored.result { job.changeRare { $0.result = result } }
        return job
    }
}
