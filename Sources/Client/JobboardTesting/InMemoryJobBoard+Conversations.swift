import BoardState
public import Jobboard
import Synchronization

extension InMemoryJobBoard {
    /// Sends a signal to the job that holds this job's key, or else posts the job with the signal; see `JobBoard`.
    @discardableResult
    public func post(
        _ job: NewJob, withSignal name: String, json: [UInt8] = [], request: String? = nil, board: String? = nil,
        timeout: Duration? = nil
    ) async throws(JobboardError) -> PostedJob {
        let want = SignalRequest(board: board ?? self.name, to: .post(job), name: name, value: json, request: request)
        if let refusal = want.refusalOfChosenID { throw refusal }
        guard case .posted(let jobs, let duplicates) = try run(.workflow(.send(want))) else {
            preconditionFailure("unexpected response to a post")
        }
        return PostedJob(job: jobs[0], duplicate: duplicates[0])
    }

    /// Sends a signal that wants an answer; see `JobBoard`.
    @discardableResult
    public func signal(
        _ target: SignalTarget, _ name: String, json: [UInt8] = [], request: String, board: String? = nil,
        timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let want = SignalRequest(board: board ?? self.name, to: .existing(target), name: name, value: json, request: request)
        return try change(Command.workflow(.send(want)))
    }

    /// Waits until a request is no longer pending, or the clock has advanced by `limit`.
    public func status(ofRequest id: String, board: String? = nil, within limit: Duration = .zero) async throws(JobboardError)
        -> RequestStatus
    {
        let key = RequestKey(board: board ?? name, id: id)
        return try await read(upTo: limit, until: { $0.state != .pending }) { machine throws(JobboardError) in
            try machine.status(of: key, at: machine.now)
        }
    }

    /// One page of what a job has emitted; see `JobBoard`.
    public func outputPage(
        of id: JobID, topic: String? = nil, after position: UInt64 = 0, limit: Int = 1000, wait: Duration = .zero,
        board: String? = nil
    ) async throws(JobboardError) -> OutputPage {
        let query = OutputQuery(board: board ?? name, job: id, topic: topic, after: position, limit: UInt32(clamping: limit))
        let page = try await read(upTo: wait, until: { $0.hasNews(after: position) }) { machine throws(JobboardError) in
            try machine.output(query, at: machine.now)
        }
        return try await page.completed(for: query) { () async throws(JobboardError) in try await job(id, board: query.board) }
    }

    package func emit(_ want: EmitRequest, timeout: Duration?) async throws(JobboardError) {
        _ = try run(.workflow(.emit(want)))
    }

    private func read<Answer: Sendable>(
        upTo limit: Duration, until isReady: @escaping @Sendable (Answer) -> Bool,
        _ answer: @escaping @Sendable (BoardMachine) throws(JobboardError) -> Answer
    ) async throws(JobboardError) -> Answer {
        _ = try await wait(for: .condition { (try? answer($0)).map(isReady) ?? true }, upTo: limit)
        return try state.withLock { state throws(JobboardError) in try state.read(answer) }
    }
}
