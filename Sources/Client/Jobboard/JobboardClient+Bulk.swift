public import BoardRules
import WireFormat

// Changes to everything that matches a filter. The cluster carries them out in the background, also after a change of the leader.
extension JobboardClient {
    /// Begins to change all jobs that match a filter, and returns at once.
    ///
    /// Each job is changed at most once. Claimed jobs are never touched, and neither are jobs that are posted after the call.
    /// `restore` and `retry` also restore cancelled jobs, whose `lastFailure` is "cancelled".
    ///
    ///     var retry = BulkRequest(board: "mail", filter: try JobFilter("failure~timeout"), action: .retry)
    ///     retry.rate = 50
    ///     let operation = try await client.startBulk(retry)
    ///     let end = try await client.finishedBulk(operation.id)
    ///     print("\(end.changed) jobs run again")
    /// - Returns: the operation, with the `id` by which it is found again.
    /// - Throws: `not_found` if there is no such board; `invalid_argument`, `too_large`; `overloaded` if 16 operations run.
    public func startBulk(_ request: BulkRequest, timeout: Duration? = nil) async throws(JobboardError) -> BulkOperation {
        try await bulkOutcome(of: .startBulk(request), timeout)
    }

    /// Ends an operation early. What it has changed stays changed. One that has ended stays as it is.
    /// - Returns: the operation as it stands.
    /// - Throws: `not_found` if the operation is no longer remembered.
    @discardableResult
    public func cancelBulk(_ id: UInt64, timeout: Duration? = nil) async throws(JobboardError) -> BulkOperation {
        try await bulkOutcome(of: .cancelBulk(id), timeout)
    }

    private func bulkOutcome(of command: Command, _ timeout: Duration?) async throws(JobboardError) -> BulkOperation {
        guard case .bulk(let operation) = try await outcome(of: command, timeout: timeout) else { throw Self.unexpectedResponse }
        return operation
    }

    /// The bulk operations that run, and the last 64 that have ended; the newest first.
    public func bulkOperations(
        consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) async throws(JobboardError) -> [BulkOperation] {
        try await bulkPage(consistency, timeout).operations
    }

    /// The same with the position up to which the asked node had applied the log.
    package func bulkPage(
        _ consistency: ReadConsistency, _ timeout: Duration? = nil
    ) async throws(JobboardError) -> (operations: [BulkOperation], position: UInt64) {
        guard case .bulkOperations(let operations, let position) = try await read(.bulkOperations, consistency, timeout) else {
            throw Self.unexpectedResponse
        }
        return (operations, position)
    }

    /// One bulk operation as it stands.
    /// - Throws: `not_found` if it is no longer remembered.
    public func bulkOperation(
        _ id: UInt64, consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) async throws(JobboardError) -> BulkOperation {
        let operations = try await bulkOperations(consistency: consistency, timeout: timeout)
        guard let operation = operations.first(where: { $0.id == id }) else { throw BulkOperation.forgotten(id) }
        return operation
    }

    /// Waits until an operation has ended, and looks at it twice a second.
    /// - Parameters:
    ///   - timeout: for each look, not for the whole.
    ///   - progress: called each time with the operation as it stands.
    /// - Returns: the operation, DONE or CANCELLED.
    /// - Throws: `not_found` if it is no longer remembered; `cancelled` if the task was.
    public func finishedBulk(
        _ id: UInt64, timeout: Duration? = nil, progress: (BulkOperation) -> Void = { _ in }
    ) async throws(JobboardError) -> BulkOperation {
        while true {
            let operation = try await bulkOperation(id, timeout: timeout)
            progress(operation)
            guard operation.state == .running else { return operation }
            do {
                try await Task.sleep(for: .milliseconds(500))
            } catch {
                throw JobboardError.cancelled(outcome: .notApplied)
            }
        }
    }

    /// Looks at all jobs that a request is about, and changes nothing.
    /// - Parameter progress: called again and again with what is known so far.
    /// - Returns: how many jobs match, and the first ones.
    /// - Throws: `not_found` if there is no such board; `invalid_argument`, `too_large`.
    public func previewBulk(
        _ request: BulkRequest, consistency: ReadConsistency = .linearizable, progress: (BulkPreview) -> Void = { _ in }
    ) async throws(JobboardError) -> BulkPreview {
        var all = try await previewBulk(request, from: nil, consistency: consistency)
        while let cursor = all.cursor {
            progress(all)
            all.add(try await previewBulk(request, from: cursor, consistency: consistency))
        }
        return all
    }

    /// The same for the next part of the jobs, about 2,000.
    /// - Parameter cursor: that of the part before; nil for the first.
    public func previewBulk(
        _ request: BulkRequest, from cursor: BulkPreview.Cursor?, consistency: ReadConsistency = .linearizable,
        timeout: Duration? = nil
    ) async throws(JobboardError) -> BulkPreview {
        guard case .bulkPreview(let preview) = try await read(.bulkPreview(request, from: cursor), consistency, timeout) else {
            throw Self.unexpectedResponse
        }
        return preview
    }
}
