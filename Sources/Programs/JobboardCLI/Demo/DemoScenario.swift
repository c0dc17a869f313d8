import BoardRules
import CommandSupport
import Jobboard
import ProcessHarness
import WireFormat

/// Runs the demo, from the start of its nodes to their end. The verdict follows afterwards.
struct DemoScenario: Sendable {
    /// The leader is killed when this percentage of the jobs is consumed, and started again after `absence`.
    private static let killPercent = 40
    private static let absence: Duration = .seconds(3)
    private static let concurrency = 8
    private static let look: Duration = .milliseconds(50)
    /// Give up when no job was consumed for this long.
    private static let maxWait: Duration = .seconds(60)

    let nodes: Int
    let jobs: Int
    let workers: Int

    /// The data for the report.
    struct Ending: Sendable {
        var posted: [JobID]
        var records: [DemoVerdict.Record]
        var workTime: Duration
        var gap: Probe.Reading
        var reigns: [LeaderMonitor.Reign]
        /// Every node has applied the log up to this entry.
        var commit: UInt64
    }

    /// The processes beside the nodes, and the state of the fail-over.
    private struct Progress {
        var workers: [ChildProcess] = []
        var posting: ChildProcess?
        /// The leader that was killed, and when.
        var victim: (node: Int, at: ContinuousClock.Instant)?
        var isBack = false
        /// Another node leads, which has been reported.
        var hasSuccessor = false
    }

    func run(on cluster: TemporaryCluster, _ printer: inout ProgressPrinter) async throws -> Ending {
        let asking = try cluster.makeClient(timeout: .seconds(2))
        let probing = try cluster.makeClient(timeout: .seconds(30))
        let leaders = LeaderMonitor(client: asking, addresses: cluster.addresses)
        let probe = Probe(client: probing)
        do {
            let ending = try await run(on: cluster, asking, leaders, probe, &printer)
            await asking.shutdown()
            await probing.shutdown()
            return ending
        } catch {
            await asking.shutdown()
            await probing.shutdown()
            throw error
        }
    }

    private func run(
        on cluster: TemporaryCluster, _ client: JobboardClient, _ leaders: LeaderMonitor, _ probe: Probe,
        _ printer: inout ProgressPrinter
    ) async throws -> Ending {
        var progress = Progress()
        for node in 1...nodes { try cluster.start(node) }
        try printer.tell("started \(nodes) \(nodes == 1 ? "node" : "nodes") in \(cluster.folder.path)")
        let leader = try await cluster.waitForLeader(asking: client, within: .seconds(30))
        try printer.tell("node \(leader.node) is the leader in term \(leader.term)")
        _ = await leaders.look()
        let posted = try DemoJobs.write(jobs, to: Self.jobFile(in: cluster))
        var records = RecordReader(paths: (1...workers).map { Self.record(ofWorker: $0, in: cluster) })
        defer { records.close() }
        let begin = ContinuousClock.now
        try startWork(cluster, &progress, &printer)
        let watchers = Task {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await leaders.run() }
                group.addTask { await probe.run() }
            }
        }
        let workTime: Duration
        do {
            workTime = try await work(cluster, leaders, probe, &progress, &records, begin, &printer)
        } catch {
            watchers.cancel()
            await watchers.value
            throw error
        }
        watchers.cancel()
        await watchers.value
        for worker in progress.workers { try expectGood(await worker.stop(), of: worker) }
        try records.readOn()
        let commit = try await agree(leaders, &printer)
        if let bad = await cluster.stopAll().first {
            throw CommandFailure.failed("node \(bad.node) ended with \(bad.end): \(bad.lastLine)")
        }
        try printer.tell("all processes exited cleanly; reading every node's log")
        return Ending(
            posted: posted, records: records.records, workTime: workTime, gap: probe.reading, reigns: leaders.reigns,
            commit: commit)
    }

    private static func jobFile(in cluster: TemporaryCluster) -> String { "\(cluster.folder.path)/jobs.ndjson" }

    private static func record(ofWorker number: Int, in cluster: TemporaryCluster) -> String {
        "\(cluster.folder.path)/worker-\(number).ndjson"
    }

    private func startWork(_ cluster: TemporaryCluster, _ progress: inout Progress, _ printer: inout ProgressPrinter) throws {
        let options = ["--config", cluster.clusterFile, "--timeout", "30s"]
        progress.posting = try cluster.startCommand("post", ["post", "--from", Self.jobFile(in: cluster)] + options)
        for number in 1...workers {
            let name = "worker-\(number)"
            let arguments = [
                "work", "--who", name, "-n", "\(Self.concurrency)", "--just-consume", "--record",
                Self.record(ofWorker: number, in: cluster),
            ]
            progress.workers.append(try cluster.startCommand(name, arguments + options))
        }
        let noun = workers == 1 ? "worker" : "workers"
        try printer.tell("posting \(Figures.grouped(jobs)) jobs; \(workers) \(noun) with \(Self.concurrency) jobs at a time")
    }

    /// Waits until all jobs are consumed or there is no more progress. Returns how long that took.
    private func work(
        _ cluster: TemporaryCluster, _ leaders: LeaderMonitor, _ probe: Probe, _ progress: inout Progress,
        _ records: inout RecordReader,
        _ begin: ContinuousClock.Instant, _ printer: inout ProgressPrinter
    ) async throws -> Duration {
        var last = (count: 0, at: ContinuousClock.now)
        var end: ContinuousClock.Instant?
        while true {
            try records.readOn()
            let count = records.records.count
            let now = ContinuousClock.now
            if count > last.count { last = (count, now) }
            if count >= jobs, end == nil {
                end = now
                try printer.tell("all \(Figures.grouped(jobs)) jobs consumed")
            }
            try check(cluster, progress)
            try await intervene(count, cluster, leaders, probe, &progress, &printer)
            if let end, progress.isBack, progress.posting?.ended != nil { return end - begin }
            if now - last.at > Self.maxWait {
                try printer.tell("nothing was consumed for \(Int(Self.maxWait.inSeconds)) s; giving up")
                return now - begin
            }
            let rate = Int(Double(count) / max(0.001, (now - begin).inSeconds))
            printer.show(count, of: jobs, "\(Figures.grouped(count)) consumed, \(Figures.grouped(rate))/s")
            try await Task.sleep(for: Self.look)
        }
    }

    /// Kills the leader when enough jobs are consumed, and starts it again later.
    private func intervene(
        _ count: Int, _ cluster: TemporaryCluster, _ leaders: LeaderMonitor, _ probe: Probe, _ progress: inout Progress,
        _ printer: inout ProgressPrinter
    ) async throws {
        guard let victim = progress.victim else {
            guard count * 100 >= jobs * Self.killPercent, let leader = leaders.reigns.last.map({ Int($0.node) }) else { return }
            probe.leaderWasKilled()
            progress.victim = (leader, .now)
            await cluster.kill([leader])
            try printer.tell("\(Figures.grouped(count)) jobs consumed: killed the leader, node \(leader), with SIGKILL")
            return
        }
        if !progress.hasSuccessor, let reign = leaders.reigns.last, reign.since > victim.at {
            progress.hasSuccessor = true
            try printer.tell("node \(reign.node) is the leader in term \(reign.term)")
        }
        if !progress.isBack, .now - victim.at > Self.absence {
            progress.isBack = true
            try cluster.start(victim.node)
            try printer.tell("restarted node \(victim.node)")
        }
    }

    /// Throws if a process has ended without being told to. Only the process that posts may, with exit code 0.
    private func check(_ cluster: TemporaryCluster, _ progress: Progress) throws(CommandFailure) {
        try cluster.checkNodes()
        for worker in progress.workers where worker.ended != nil {
            throw .failed("\(worker.name) exited: \(worker.lastLine)")
        }
        if let posting = progress.posting, let end = posting.ended, end != .exited(0) {
            throw .failed("the producer exited: \(posting.lastLine)")
        }
    }

    private func expectGood(_ end: RunningProcess.End, of process: ChildProcess) throws(CommandFailure) {
        guard end == .exited(0) else { throw .failed("\(process.name) ended with \(end): \(process.lastLine)") }
    }

    /// Waits until all nodes have applied the same entries and have equal boards. Returns the last entry.
    private func agree(_ leaders: LeaderMonitor, _ printer: inout ProgressPrinter) async throws -> UInt64 {
        let deadline = ContinuousClock.now + .seconds(30)
        while true {
            let found = await leaders.look()
            let answers = await leaders.lookDeeper()
            let applied = Set(found.map(\.applied) + answers.map(\.index))
            let digests = Set(answers.map(\.digest))
            if found.count == nodes, answers.count == nodes, applied.count == 1, digests.count == 1, let index = applied.first {
                try printer.tell("every node has applied the log up to entry \(index); their boards are identical")
                return index
            }
            guard .now < deadline else { throw CommandFailure.failed("the nodes' boards did not converge within 30 s") }
            try await Task.sleep(for: Self.look)
        }
    }
}
