public import BoardRules
import WireFormat

// Output, requests, and posts with a signal. All of them need format 7.
extension JobboardClient {
    /// Sends a signal to the job that holds this job's key, or else posts the job with the signal, in one atomic step. The signal
    /// is never lost: if its job completes without reading it, this post starts a successor.
    /// - Parameters:
    ///   - job: without dependencies, `keyUntil` or a chosen id, and with at most 256 KiB of details.
    ///   - json: JSON text of at most 64 KiB; empty for none.
    ///   - request: makes the signal a request with this id; see `status(ofRequest:board:within:)`.
    /// - Throws: the errors of a post and of a signal.
    @discardableResult
    public func post(
        _ job: NewJob, withSignal name: String, json: [UInt8] = [], request: String? = nil, board: String? = nil,
        timeout: Duration? = nil
    ) async throws(JobboardError) -> PostedJob {
        let want = SignalRequest(board: board ?? self.board, to: .post(job), name: name, value: json, request: request)
        return try await send(want, timeout: timeout)
    }

    /// Sends a signal that wants an answer, without waiting for that; `ask` does both.
    /// - Parameter request: 1 to 128 printable ASCII characters, unique on the board. A repeat with it has no effect.
    /// - Throws: the errors of a signal; `duplicate` if another request has the id.
    @discardableResult
    public func signal(
        _ target: SignalTarget, _ name: String, json: [UInt8] = [], request: String, board: String? = nil,
        timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let want = SignalRequest(board: board ?? self.board, to: .existing(target), name: name, value: json, request: request)
        return try await send(want, timeout: timeout).job
    }

    /// Sends a signal that comes with a post or wants an answer. Without a post, the job counts as a duplicate.
    package func send(_ want: SignalRequest, timeout: Duration? = nil) async throws(JobboardError) -> PostedJob {
        if let refusal = want.refusalOfChosenID { throw refusal }
        do throws(JobboardError) {
            switch try await outcome(of: .workflow(.send(want)), timeout: timeout) {
            case .changed(let job): return PostedJob(job: job, duplicate: true)
            case .posted(let jobs, let duplicates) where jobs.count == 1: return PostedJob(job: jobs[0], duplicate: duplicates[0])
            default: throw .unexpectedResponse
            }
        } catch {
            guard case .existing(let target) = want.recipient else { throw error }
            throw await refusal(error, ofSignalTo: target, board: want.board, timeout: timeout)
        }
    }

    /// Waits until a request to a job is no longer pending.
    /// - Returns: the status, which is still `pending` if nothing happened within `limit`.
    /// - Throws: `not_found` if the request was never made, or is forgotten.
    public func status(ofRequest id: String, board: String? = nil, within limit: Duration = .zero) async throws(JobboardError)
        -> RequestStatus
    {
        let work = Work.waitForAnswer(board: board ?? self.board, request: id, wait: limit.clampedNanoseconds)
        guard case .request(let status) = try await ask(work, timeout: nil).response() else { throw .unexpectedResponse }
        return status
    }

    /// Stores a batch of a claimed job's output.
    package func emit(_ want: EmitRequest, timeout: Duration? = nil) async throws(JobboardError) {
        guard case .done = try await outcome(of: .workflow(.emit(want)), timeout: timeout) else { throw .unexpectedResponse }
    }

    /// One page of what a job has emitted.
    /// - Parameters:
    ///   - topic: nil for all topics, with the log.
    ///   - position: 0 for the start, or else the last page's `cursor` or an entry's position.
    ///   - wait: how long to wait for the first entry.
    /// - Throws: `not_found`.
    public func outputPage(
        of id: JobID, topic: String? = nil, after position: UInt64 = 0, limit: Int = 1000, wait: Duration = .zero,
        board: String? = nil
    ) async throws(JobboardError) -> OutputPage {
        let query = OutputQuery(
            board: board ?? self.board, job: id, topic: topic, after: position, limit: UInt32(clamping: limit))
        guard case .output(let page) = try await ask(.follow(query, wait: wait.clampedNanoseconds), timeout: nil).response()
        else {
            throw .unexpectedResponse
        }
        return try await page.completed(for: query) { () async throws(JobboardError) in try await job(id, board: query.board) }
    }
}

extension OutputPage {
    /// Ends the page of a job that has left memory without output, or throws `not_found` if there is no such job.
    package func completed(for query: OutputQuery, lookUp: () async throws(JobboardError) -> Job) async throws(JobboardError)
        -> OutputPage
    {
        var page = self
        guard let dropped = page.unknownJobsDroppedThrough.take() else { return page }
        let stored = try await lookUp()
        // It may have been posted meanwhile.
        guard stored.state == .complete else { return page }
        if stored.lastModified <= dropped { page.entries.append(OutputEntry(.dropped, position: query.after)) }
        page.entries.append(OutputEntry(endAt: query.after, state: .complete))
        return page
    }
}

extension OutputPage {
    /// Whether a follower at this position should get the page, instead of waiting on.
    package func hasNews(after position: UInt64) -> Bool {
        !entries.isEmpty || cursor != position || unknownJobsDroppedThrough != nil
    }
}

extension SignalRequest {
    /// The signal goes to whichever job holds the key, and a successor needs another id, so no id can be promised.
    package var refusalOfChosenID: JobboardError? {
        guard post?.hasChosenID == true else { return nil }
        return JobboardError(.invalidArgument, "a post with a signal can't have a uuid; give it a key, or use an idempotency key")
    }
}
