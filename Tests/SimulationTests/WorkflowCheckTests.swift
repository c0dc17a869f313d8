import BoardState
import Consensus
import NodeEngine
import Testing

@testable import Simulation

/// The check is told of commands that the board never saw, or that it saw differently.
@Suite struct WorkflowCheckTests {
    private static let board = SimulatedWorkflows.board

    /// A cluster in which a job with a hook is suspended.
    private static func busyCluster() throws -> (cluster: SimulatedCluster, job: Job) {
        let plan = FaultPlan()
        let seed = try #require(
            (1...100 as ClosedRange<UInt64>).first {
                let workload = Workload(seed: $0, plan: plan)
                return workload.hasWorkflows && workload.memoryScale == 0
            })
        var cluster = SimulatedCluster(seed: seed, nodes: 1, plan: plan)
        cluster.queue.plan(.start(node: 0), at: 0)
        cluster.queue.plan(.tick(node: 0), at: 1000)
        for client in cluster.clients.indices { cluster.queue.plan(.clientTurn(client), at: 5000) }
        while cluster.time < 10_000_000 {
            try cluster.advance(until: cluster.time + 50_000)
            let jobs = try cluster.checker.reference.state.machine.jobs(JobsQuery(board: board, limit: 100)).jobs
            let whole = jobs.compactMap { cluster.checker.reference.state.machine.job($0.id, on: board) }
            if let job = whole.first(where: { $0.suspension != nil && $0.onTrash != nil }) { return (cluster, job) }
        }
        throw Violation("no job with a hook has suspended")
    }

    @Test func `a lost signal, a missing hook and hidden steps are seen`() throws {
        let (cluster, job) = try Self.busyCluster()
        let reference = cluster.checker.reference
        let event = try #require(reference.events.last { $0.job == job.id })
        func violation(_ body: (inout WorkflowCheck, inout Coverage) throws -> Void) -> String? {
            var check = reference.workflows
            var coverage = Coverage()
            do {
                try body(&check, &coverage)
                try check.take(event, in: .newest, &coverage)
                try check.endEntry(in: reference.state.machine, &coverage)
                return nil
            } catch {
                return "\(error)"
            }
        }
        let signal = Command.workflow(.signal(board: Self.board, to: .job(job.id), name: "go", value: Array("0".utf8)))
        let claim = Command.claimNext(ClaimNext(board: Self.board, who: SimulatedWorkflows.oldPrefix + "worker"))
        let trashed = JobEvent(
            position: event.position, kind: .trashed, time: event.time, board: Self.board, job: job.id, name: job.name)
        #expect(violation { _, _ in } == nil)
        #expect(violation { try $0.take(signal, .changed(job), &$1) }?.hasSuffix("has lost a signal") == true)
        #expect(violation { check, _ in try check.check(.changed(job), of: signal) }?.hasSuffix("not in the log") == true)
        #expect(violation { try $0.take(claim, .claimed([job]), &$1) }?.hasPrefix("an old worker") == true)
        #expect(violation { try $0.take(trashed, in: .newest, &$1) }?.hasSuffix("trashings") == true)
    }
}
