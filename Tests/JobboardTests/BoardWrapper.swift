import Jobboard
import JobboardTesting

/// Forwards the calls that a worker needs to an in-memory board.
protocol BoardWrapper: JobBoard {
    var inner: InMemoryJobBoard { get }
}

extension BoardWrapper {
    var name: String { inner.name }
    var isConnected: Bool { true }
    var jobCount: Int { 0 }

    func connect() {}
    func close() {}
    func findOwner(of id: JobID) -> String? { nil }
    func wait(timeout: Duration) -> Bool { true }
    func register(_ entity: NewEntity, session: JobSession, timeout: Duration?) {}
    func closeSession(_ session: JobSession, timeout: Duration?) {}
    func jobs(unclaimedOnly: Bool, ensureFresh: Bool) -> JobSequence { inner.jobs(unclaimedOnly: false, ensureFresh: true) }

    func post(_ job: NewJob, board: String?, timeout: Duration?) async throws(JobboardError) -> PostedJob {
        try await inner.post(job)
    }

    func claim(_ id: JobID, worker: String, lease: Duration?, board: String?, timeout: Duration?) async throws(JobboardError)
        -> Job
    {
        try await inner.claim(id, worker: worker)
    }

    func claimNext(
        worker: String, count: Int, wait: Duration, lease: Duration?, priorities: JobPriorities, name: String?,
        board: String?,
        timeout: Duration?
    ) -> [Job] { [] }

    func openSession(worker: String, ttl: Duration, timeout: Duration?) async throws(JobboardError) -> JobSession {
        try await inner.openSession(worker: worker, ttl: ttl, timeout: nil)
    }

    func sendHeartbeat(of session: JobSession, timeout: Duration?) async throws(JobboardError) -> [UInt64] {
        try await inner.sendHeartbeat(of: session, timeout: nil)
    }

    func claimNext(
        worker: String, count: Int, wait: Duration, session: JobSession, priorities: JobPriorities, name: String?,
        board: String?, timeout: Duration?
    ) async throws(JobboardError) -> [Job] {
        try await inner.claimNext(
            worker: worker, count: count, wait: wait, session: session, priorities: [], name: name, board: nil, timeout: nil)
    }

    func extend(
        _ id: JobID, worker: String, fence: UInt64?, lease: Duration?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job { try await inner.extend(id, worker: worker, checkpoint: nil) }

    func extend(
        _ id: JobID, worker: String, fence: UInt64?, lease: Duration?, progressJSON: [UInt8]?, checkpoint: [UInt8]?,
        board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job { try await inner.extend(id, worker: worker, checkpoint: checkpoint) }

    func abandon(
        _ id: JobID, worker: String, fence: UInt64?, delay: Duration?, failure: String?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job {
        try await inner.abandon(id, worker: worker, fence: fence, delay: delay, failure: failure, board: nil, timeout: nil)
    }

    func consume(
        _ id: JobID, worker: String, fence: UInt64?, resultJSON: [UInt8]?, followUps: [NewJob], board: String?,
        timeout: Duration?
    ) async throws(JobboardError) -> Job { try await inner.consume(id, worker: worker) }

    func record(
        _ steps: [NewStep], of id: JobID, worker: String, fence: UInt64?, childBoard: String?, suspendingFor wait: StepWait?,
        board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job { try await inner.record(steps, of: id, worker: worker, suspendingFor: wait) }

    func cancel(_ id: JobID, board: String?, timeout: Duration?) async throws(JobboardError) -> Job { try await inner.cancel(id) }

    func signal(
        _ target: SignalTarget, _ name: String, json: [UInt8], board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job { try await inner.signal(target, name, json: json) }

    func stepsPage(
        of id: JobID, from offset: Int, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> StepsPage { try await inner.stepsPage(of: id, from: offset, limit: limit) }

    func parentsPage(
        of id: JobID, cursor: String, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> RelatedJobs { try await inner.parentsPage(of: id) }

    func dependantsPage(
        of id: JobID, cursor: String, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> RelatedJobs { try await inner.dependantsPage(of: id) }
}

/// The calls that make it a `WorkerBoard`, except for `job`.
extension BoardWrapper {
    func current(_ job: Job) -> Job? { nil }
    func group(of job: Job) -> GroupStatus? { nil }
    func unfinishedJobs(on board: String) -> JobSequence { inner.unfinishedJobs(on: board) }

    func perform(_ command: WorkflowCommand, timeout: Duration?) async throws(JobboardError) -> Job {
        try await inner.perform(command)
    }

    func emit(_ want: EmitRequest, timeout: Duration?) async throws(JobboardError) { try await inner.emit(want, timeout: nil) }

    func claimForWorker(
        _ worker: String, count: Int, wait: Duration, session: JobSession, priorities: JobPriorities, name: String?,
        board: String?
    ) async throws(JobboardError) -> [Job] {
        try await inner.claimForWorker(worker, count: count, wait: wait, session: session, priorities: [], name: name, board: nil)
    }

    func abandonUnstarted(
        _ id: JobID, worker: String, fence: UInt64?, delay: Duration?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job { try await inner.abandonUnstarted(id, worker: worker, fence: fence) }

    func trash(
        _ id: JobID, worker: String, fence: UInt64?, reason: String?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job { try await inner.trash(id, worker: worker) }

    func stepsPage(
        of id: JobID, settledAfter order: UInt64, limit: Int, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> StepsPage {
        try await inner.stepsPage(of: id, settledAfter: order, limit: limit, board: nil, timeout: nil)
    }
}
