public import BoardRules
import WireFormat

/// A page of a job's steps.
public struct StepsPage: Sendable, Equatable {
    /// In the order in which they were recorded.
    public let steps: [JobStep]
    /// The offset at which the next page starts; nil at the end.
    public let next: Int?
    /// The number of all the job's steps.
    public let total: Int

    /// A page for your own implementation of `JobBoard`.
    public init(steps: [JobStep], next: Int?, total: Int) {
        self.steps = steps
        self.next = next
        self.total = total
    }

    package init(_ page: RelatedJobs) {
        steps = page.jobs.first?.steps ?? []
        next = page.cursor.flatMap { Int($0) }
        total = page.total ?? 0
    }
}

// A `JobboardWorker` makes most of these calls for its handlers.
extension JobboardClient {
    /// Adds steps to a claimed job, all or none. A step whose name the job already has is left out, so a repeated call is
    /// harmless.
    /// - Parameters:
    ///   - steps: at most 1,000.
    ///   - childBoard: the board of the children among them; nil for the job's own.
    ///   - wait: ends the claim until these steps are settled. That is no failure, and the next claim is no new attempt.
    /// - Returns: the job without its steps.
    /// - Throws: `not_found`, `not_claimed`, `not_owner`, `stale_fence`, `too_large`; and what a post of the children throws.
    @discardableResult
    public func record(
        _ steps: [NewStep], of id: JobID, worker: String, fence: UInt64? = nil, childBoard: String? = nil,
        suspendingFor wait: StepWait? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let want = StepRequest(credential(id, worker, fence, board), steps: steps, childBoard: childBoard, wait: wait)
        return try await change(.workflow(.record(want)), timeout: timeout)
    }

    /// Any command of a job's owner about its steps.
    @discardableResult
    package func perform(_ command: WorkflowCommand, timeout: Duration? = nil) async throws(JobboardError) -> Job {
        try await change(.workflow(command), timeout: timeout)
    }

    /// Sends a signal to a job. The job's oldest pending wait for that name takes it, or else its next one.
    /// - Parameter json: JSON text of at most 64 KiB; empty for none.
    /// - Returns: the job without its steps.
    /// - Throws: `not_found`; `unclaimable` if the job has ended; `quota_exceeded` if its inbox is full; `too_large`.
    @discardableResult
    public func signal(
        _ target: SignalTarget, _ name: String, json: [UInt8] = [], board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let board = board ?? self.board
        do throws(JobboardError) {
            return try await change(.workflow(.signal(board: board, to: target, name: name, value: json)), timeout: timeout)
        } catch {
            throw await refusal(error, ofSignalTo: target, board: board, timeout: timeout)
        }
    }

    /// The rules don't see the jobs that are only on disk.
    func refusal(_ error: JobboardError, ofSignalTo target: SignalTarget, board: String, timeout: Duration?) async
        -> JobboardError
    {
        guard error.code == .notFound, case .job(let id) = target,
            (try? await job(id, board: board, timeout: timeout))?.state == .complete
        else { return error }
        return StoredRefusal(.signalComplete, ["\(id)"]).error
    }

    /// Puts a job from the trash back on the board, and says what becomes of its steps. A job whose `onTrash` has fired can only
    /// be restored this way.
    /// - Throws: `not_found`, `not_trashed`, `duplicate`; `invalid_argument` if the job has no such step.
    @discardableResult
    public func restore(
        _ id: JobID, _ reset: StepReset, withDependants: Bool = false, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        try await change(
            .workflow(.restore(board: board ?? self.board, job: id, reset, revives: withDependants)), timeout: timeout)
    }

    /// One page of a job's steps, also of a complete job. Until the job is complete, it has the results of its children
    /// however large they are. A page may be shorter than `limit`.
    /// - Throws: `not_found`, with the reason `forgotten` if no node has the steps or a child's result any more.
    public func stepsPage(
        of id: JobID, from offset: Int = 0, limit: Int = 1000, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> StepsPage {
        StepsPage(try await related(.steps(id, from: "\(offset)", limit: UInt32(clamping: limit)), board, timeout))
    }

    /// A page of the steps that were settled after the one with this `JobStep.order`, in that order. There are more if `next` is
    /// not nil.
    package func stepsPage(
        of id: JobID, settledAfter order: UInt64, limit: Int = 1000, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> StepsPage {
        let query = FlowQuery.steps(id, from: FlowQuery.settledPrefix + "\(order)", limit: UInt32(clamping: limit))
        return StepsPage(try await related(query, board, timeout))
    }

    /// What to know before restoring a job. It is empty if that can't be found out.
    public func warnings(beforeRestoring id: JobID, _ reset: StepReset = .keepSteps, board: String? = nil) async -> [String] {
        (try? await explain(id, board: board))?.restoreWarnings(for: reset) ?? []
    }

    /// What to know before purging a job: which jobs still need it, and which may have copies. It is empty if that can't be found
    /// out.
    public func warnings(beforePurging id: JobID, board: String? = nil) async -> [String] {
        let explanation = try? await explain(id, board: board)
        let stored = (try? await related(.stored(id), board, .seconds(2)))?.jobs.first
        return JobExplanation.purgeWarnings(of: explanation, stored: stored)
    }
}
