public import BoardRules
import WireFormat

// Changes to everything that matches a filter. The cluster carries them out in the background, also after a change of the leader.
extension JobboardClient {
    /// Begins to change all jobs that match a filter, and returns at once.
    ///
    /// Each job is changed at most once. Claimed jobs are never touched, and neither are jobs that are posted after the call.
    /// `restore` and `retry` leave cancelled jobs, and those whose outcome is unknown, unless the filter has
    /// `failure~cancelled` or `failure~unknown`. To get the warnings and refusals of single jobs, call `previewBulk` first.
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
        guard case .bulk(let operation) = try await outcome(of: command, timeout: timeout) else { throw .unexpectedResponse }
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
            throw .unexpectedResponse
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
    /// - Returns: how many jobs match, the first ones, and their warnings and refusals.
    /// - Throws: `not_found` if there is no such board; `invalid_argument`, `too_large`.
    public func previewBulk(
        _ request: BulkRequest, consistency: ReadConsistency = .linearizable, progress: (BulkPreview) -> Void = { _ in }
    ) async throws(JobboardError) -> BulkPreview {
        try await previewParts(of: request, from: nil, consistency: consistency) { found in
            progress(found)
            return true
        }
    }

    /// Adds up parts from a cursor on, as long as `goesOn` returns true for the sum.
    package func previewParts(
        of request: BulkRequest, from cursor: BulkPreview.Cursor?, consistency: ReadConsistency = .linearizable,
        timeout: Duration? = nil, goesOn: (BulkPreview) -> Bool
    ) async throws(JobboardError) -> BulkPreview {
        var all = try await previewBulk(request, from: cursor, consistency: consistency, timeout: timeout)
        var rest = request
        while let next = all.cursor, goesOn(all) {
            rest.limit = request.limit.map { max(1, $0 - all.changeable) }
            var part = try await previewBulk(rest, from: next, consistency: consistency, timeout: timeout)
            if all.changeable >= request.limit ?? .max { part.notices = BulkNotices() }
            all.add(part)
            if part.cursor == next { break }
        }
        return all
    }

    /// The warnings and refusals of an operation that starts without a dry run. Errors are for the start to report.
    ///
    /// The archive may take minutes to search and has only warnings of copies, so it gets half a second at most. `time`: for all.
    package func notices(before request: BulkRequest, within time: Duration? = nil) async -> BulkNotices {
        let totalTime: Duration?
        switch request.action {
        // These may be urgent. A cancel takes every job that it selects, and the others only skip claimed ones.
        case .cancel: return BulkNotices()
        case .trash, .set: totalTime = .milliseconds(100)
        case .restore, .retry, .purge: totalTime = time
        }
        let start = ContinuousClock.now
        let limit = request.limit ?? .max
        let archiveTime: Duration = totalTime.map { $0 / 2 } ?? .milliseconds(500)
        // Without a leader, the start is going to wait for a whole timeout too.
        let timeout = configuration.timeouts.call / 5
        func check(from cursor: BulkPreview.Cursor?, timeout: Duration) async -> (notices: BulkNotices, isInArchive: Bool) {
            let found = try? await previewParts(of: request, from: cursor, timeout: timeout) { found in
                let allowed: Duration? = found.cursor?.archivePosition == nil ? totalTime : archiveTime
                return found.changeable < limit && allowed.map { ContinuousClock.now < start + $0 } ?? true
            }
            var notices = found?.notices ?? BulkNotices()
            notices.isPartial = found.map { $0.cursor != nil && $0.changeable < limit } ?? true
            return (notices, found.map { $0.cursor?.archivePosition != nil } ?? request.purgesComplete)
        }
        let first = await check(from: nil, timeout: request.purgesComplete ? min(timeout, archiveTime * 4) : timeout)
        guard first.notices.isPartial, first.isInArchive else { return first.notices }
        var notices = await check(from: BulkPreview.Cursor(onlyMemoryAfter: 0, last: .max), timeout: timeout).notices
        for stored in first.notices.warnings {
            let isKnown = notices.warnings.contains { $0.job == stored.job && $0.text == stored.text }
            if !isKnown { notices.warnings.tally(BulkNotice(job: stored.job, kind: stored.kind, text: stored.text)) }
        }
        notices.isPartial = true
        return notices
    }

    /// The same for the next part of the jobs, about 2,000.
    /// - Parameter cursor: from the previous part; nil for the first. The request's `limit` counts from there.
    public func previewBulk(
        _ request: BulkRequest, from cursor: BulkPreview.Cursor?, consistency: ReadConsistency = .linearizable,
        timeout: Duration? = nil
    ) async throws(JobboardError) -> BulkPreview {
        guard case .bulkPreview(var preview) = try await read(.bulkPreview(request, from: cursor), consistency, timeout) else {
            throw .unexpectedResponse
        }
        preview.notices.refusals = preview.notices.refusals.map { refusal in
            var shown = refusal
            shown.text = JobboardError(.init(rawValue: refusal.kind), refusal.text).reworded.message
            return shown
        }
        return preview
    }
}
