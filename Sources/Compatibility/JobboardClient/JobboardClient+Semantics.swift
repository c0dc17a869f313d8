import BoardRules
import Jobboard

// The rules that calls follow in 8e58e42 and not in `Jobboard`.
extension JobboardClient {
    /// A job's id is enough to find it. Tries the client's board first, so that only jobs on other boards cost a search.
    func onBoard<Value>(
        of id: JobID, consistency: ReadConsistency = .linearizable, _ call: (_ board: String) async throws(JobboardError) -> Value
    ) async throws(JobboardError) -> Value {
        do {
            return try await call(board)
        } catch {
            guard error.code == .notFound else { throw error }
            return try await call(findJob(id, consistency: consistency).board)
        }
    }

    /// A call that doesn't wait ignores cancellation, so a cancelled task can still give its job back.
    func ignoringCancellation<Value: Sendable>(
        _ call: @escaping @Sendable () async throws(JobboardError) -> Value
    ) async throws(JobboardError) -> Value {
        let task = Task { () async -> Result<Value, JobboardError> in
            do throws(JobboardError) { return .success(try await call()) } catch { return .failure(error) }
        }
        return try await task.value.get()
    }

    /// A call about one job that doesn't wait follows both rules above.
    func call<Value: Sendable>(
        about id: JobID, consistency: ReadConsistency = .linearizable,
        _ call: @escaping @Sendable (_ board: String) async throws(JobboardError) -> Value
    ) async throws(JobboardError) -> Value {
        try await ignoringCancellation { () throws(JobboardError) in
            try await self.onBoard(of: id, consistency: consistency, call)
        }
    }

    /// A call that waits reports cancellation as a `CancellationError`.
    func throwingCancellation<Value>(_ call: () async throws -> Value) async throws -> Value {
        do {
            return try await call()
        } catch let error as JobboardError where error.code == .cancelled {
            throw CancellationError()
        }
    }
}
