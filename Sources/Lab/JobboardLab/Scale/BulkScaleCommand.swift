import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import ProcessHarness
import WireFormat

/// `jobboard-lab scale bulk`.
struct BulkScaleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bulk",
        abstract:
            "Restore a large number of trashed jobs on three nodes while a worker runs, then again while the leader is killed.",
        discussion: """
            The worker posts, claims and consumes jobs on another board. A probe sends small requests to the leader; its slowest \
            response is an upper bound on the length of the leader's turns. The events must show that each job was restored \
            once.
            """)

    @Option(help: ArgumentHelp("Number of trashed jobs.", valueName: "number"))
    var jobs = 1_000_000

    func validate() throws {
        if !(1000...5_000_000).contains(jobs) { throw ValidationError("--jobs must be from 1000 to 5000000") }
    }

    func run() async throws {
        let command = self
        try await ScaleRun(nodes: 3).run { cluster, client in
            Console.note("posting \(Figures.grouped(command.jobs)) jobs")
            try await ScaleRun.post(command.jobs, through: client)
            var report = ScaleReport()
            try await command.restoreBesideWorker(cluster, client, &report)
            try await command.restoreAcrossFailover(cluster, client, &report)
            return report
        }
    }

    private func restoreBesideWorker(
        _ cluster: TemporaryCluster, _ client: JobboardClient, _ report: inout ScaleReport
    ) async throws {
        try await changeAll(.trash, client)
        let leader = try await cluster.waitForLeader(asking: client, within: .seconds(60))
        let probe = try TurnProbe(cluster, node: Int(leader.node))
        let quiet = try await probe.longest { try await claimP99(client) { try await Task.sleep(for: .seconds(2)) } }
        Console.note("restoring them")
        let start = ContinuousClock.now
        let busy = try await probe.longest { try await claimP99(client) { try await changeAll(.restore, client) } }
        report.add("restoring \(Figures.grouped(jobs)) jobs", .now - start)
        report.add("slowest probe response before", quiet.longest)
        report.add("slowest probe response during", busy.longest)
        report.add("claim p99 before", quiet.result)
        report.add("claim p99 during", busy.result)
        await probe.close()
    }

    private func restoreAcrossFailover(
        _ cluster: TemporaryCluster, _ client: JobboardClient, _ report: inout ScaleReport
    ) async throws {
        try await changeAll(.trash, client)
        Console.note("restoring them again, and killing the leader halfway")
        let leader = try await cluster.waitForLeader(asking: client, within: .seconds(60))
        var request = BulkRequest(board: client.board, filter: JobFilter(), action: .restore)
        // Slow enough to find the middle.
        request.rate = jobs / 10
        var operation = try await client.startBulk(request)
        _ = try await ScaleRun.wait(until: "half of the jobs are restored", on: cluster) {
            operation = try await client.bulkOperation(operation.id)
            return operation.changed >= jobs / 2
        }
        await cluster.kill([Int(leader.node)])
        report.add("restored when the leader was killed", Figures.grouped(operation.changed))
        if operation.state != .running { report.find("the operation ended before the leader was killed") }

        var restored = Set<JobID>()
        var repeated = 0
        for try await event in client.watch(from: operation.id) {
            if event.kind == .bulkDone { break }
            if event.kind == .restored, let job = event.job, !restored.insert(job).inserted { repeated += 1 }
        }
        report.add("jobs that were not restored", none: jobs - restored.count)
        report.add("jobs that were restored twice", none: repeated)
    }

    private func changeAll(_ action: BulkAction, _ client: JobboardClient) async throws {
        let started = try await client.startBulk(BulkRequest(board: client.board, filter: JobFilter(), action: action))
        let changed = try await client.finishedBulk(started.id).changed
        guard changed == jobs else { throw CommandFailure.failed("'\(action.name)' changed \(changed) of \(jobs) jobs") }
    }

    /// The 99th percentile of the time of a worker's claims while the work lasts.
    private func claimP99(_ client: JobboardClient, during work: () async throws -> Void) async throws -> Duration {
        let worker = Task {
            var times = Latencies()
            do {
                while true {
                    try await client.post(NewJob(name: "live"), board: "live")
                    let start = ContinuousClock.now
                    let claimed = try await client.claimNext(worker: "w", board: "live")
                    times.add(nanoseconds: UInt64((ContinuousClock.now - start).inSeconds * 1e9))
                    for job in claimed { _ = try await client.consume(job.id, worker: "w", fence: job.fence, board: "live") }
                }
            } catch {
                guard Task.isCancelled else { throw error }
            }
            return Duration.microseconds(times.percentiles.p99)
        }
        do {
            defer { worker.cancel() }
            try await work()
        }
        return try await worker.value
    }
}
