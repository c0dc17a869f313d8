import Jobboard
import JobboardTesting
import Testing

/// A worker on a user's own `JobBoard`, whose claims can't say that they know format 5.
@Suite(.timeLimit(.minutes(5))) struct WrappedBoardTests {
    private struct Wrapper: JobBoard {
        let inner: InMemoryJobBoard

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
    }

    @Test func `its jobs wait and come back to it after a version, and a race fails with a reason`() async throws {
        let bench = WorkflowBench()
        let worker = JobboardWorker(board: Wrapper(inner: bench.board), name: "w", clock: bench.board.clock)
        worker.register("flow", Int.self) { [notes = bench.notes] (_: Int, context: JobboardWorker.Context) -> Int in
            let isNew = try await context.version("new")
            try await context.sleep("rest", for: .zero)
            notes.add("\(isNew) \(try await context.waitFor("item", as: Int.self))")
            return try await context.first("reply", .signal("yes")).index
        }
        let id = try await bench.board.post(NewJob("flow", details: 7)).job.id
        try await bench.board.signal(.job(id), "item", value: 3)
        let running = Task { try await worker.run() }
        defer { running.cancel() }
        let failure = try await bench.ended(id).lastFailure
        #expect(failure == "unsupported: first 'reply' needs a JobboardClient or an InMemoryJobBoard, not Wrapper")
        #expect(bench.notes.all == ["true 3"])
    }
}
