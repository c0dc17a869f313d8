import BoardRules
import CommandSupport
import Jobboard
import ProcessHarness
import WireFormat

/// `demo --console`: a cluster that works for people to look at, until they end it.
struct ConsoleDemo: Sendable {
    /// A board with its share of the work.
    private struct Load: Sendable {
        var board: String
        /// Between two posts.
        var pause: Duration
        /// A worker takes one job after another.
        var workers: Int
        /// How long a job takes, at most.
        var longestJob: Duration
    }

    /// About 45 jobs a second together.
    private static let loads = [
        Load(board: "default", pause: .milliseconds(33), workers: 16, longestJob: .milliseconds(800)),
        Load(board: "mail", pause: .milliseconds(125), workers: 4, longestJob: .milliseconds(600)),
        // Its workers hardly keep up.
        Load(board: "reports", pause: .milliseconds(1500), workers: 2, longestJob: .seconds(6)),
        Load(board: DemoFlow.board, pause: DemoFlow.pause, workers: 6, longestJob: .milliseconds(1200)),
    ]
    private static let lease = Duration.seconds(15)
    /// How long a node that ended is left alone, so that people see what the others do without it.
    private static let absence = Duration.seconds(8)
    private static let look = Duration.milliseconds(200)

    /// Runs until the task is cancelled.
    func run(on cluster: TemporaryCluster, _ printer: inout ProgressPrinter) async throws {
        for node in 1...cluster.nodeCount { try cluster.start(node) }
        let clients = try Self.loads.map { try cluster.makeClient(board: $0.board, timeout: .seconds(10)) }
        let orders = try cluster.makeClient(board: DemoOrders.board, timeout: .seconds(10))
        let result: Result<Void, any Error>
        do {
            let leader = try await cluster.waitForLeader(asking: clients[0], within: .seconds(30))
            try await DemoFlow.setUp(clients[0])
            let workflow = try await clients[0].post(DemoFlow.workflow(0), board: DemoFlow.board)
            let order = try await orders.post(DemoOrders.order(0))
            try welcome(cluster, leader: Int(leader.node), workflow: workflow[0].job, order: order.job, &printer)
            result = .success(
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { await DemoOrders.run(orders) }
                    for (load, client) in zip(Self.loads, clients) {
                        group.addTask { await Self.post(load, client) }
                        for worker in 1...load.workers {
                            group.addTask { await Self.work(load, "\(load.board)-worker-\((worker + 3) / 4)", client) }
                        }
                    }
                    try await superviseNodes(of: cluster, &printer)
                })
        } catch {
            result = .failure(error)
        }
        for client in clients + [orders] { await client.shutdown() }
        try result.get()
    }

    private func welcome(_ cluster: TemporaryCluster, leader: Int, workflow: Job, order: Job, _ printer: inout ProgressPrinter)
        throws
    {
        let consoles = cluster.httpAddresses.map { "http://\($0)/" }
        try printer.tell("\(consoles.count) \(consoles.count == 1 ? "node is" : "nodes are") running at 45 jobs per second")
        try Console.write("\n  The console:  \(consoles[0])\n")
        if consoles.count > 1 { try Console.write("  or:           \(consoles.dropFirst().joined(separator: "  "))\n") }
        try Console.write("  A workflow:   \(consoles[0])#/jobs/\(workflow.board)/\(workflow.id)\n")
        try Console.write("  An order:     \(consoles[0])#/jobs/\(order.board)/\(order.id)  (send it the signal approval)\n")
        // The program as it was started, since it need not be where the shell looks for programs.
        try Console.write(
            "\n  To use the CLI in another terminal:\n      export "
                + "JOBBOARD_NODES=\(cluster.addresses.joined(separator: ","))\n      \(CommandLine.arguments[0]) list --limit "
                + "10\n"
        )
        if let pid = cluster.process(of: leader)?.pid {
            try Console.write(
                "\n  Kill the leader and watch what happens:  kill -9 \(pid)\n  It restarts automatically. Ctrl-C stops "
                    + "the cluster.\n\n"
            )
        }
    }

    // MARK: Nodes

    /// Starts nodes again that have ended.
    private func superviseNodes(of cluster: TemporaryCluster, _ printer: inout ProgressPrinter) async throws {
        var ended: [Int: ContinuousClock.Instant] = [:]
        while true {
            try await Task.sleep(for: Self.look)
            for end in cluster.unexpectedEnds {
                guard let since = ended[end.node] else {
                    ended[end.node] = .now
                    try printer.tell("node \(end.node) ended with \(end.end)")
                    continue
                }
                guard .now - since > Self.absence else { continue }
                ended[end.node] = nil
                let process = try cluster.start(end.node)
                try printer.tell("restarted node \(end.node) as process \(process.pid)")
            }
        }
    }

    // MARK: Work

    private static func post(_ load: Load, _ client: JobboardClient) async {
        var number = 0
        while !Task.isCancelled {
            number += 1
            // Up and down within a few minutes, so that there is something to see.
            try? await Task.sleep(for: load.pause * Double.random(in: 0.2...1.8) * (number / 2000 % 2 == 0 ? 1 : 0.7))
            let jobs = try? load.board == DemoFlow.board ? DemoFlow.workflow(number) : [DemoJobs.job(number, of: load.board)]
            _ = try? await client.post(jobs ?? [])
        }
    }

    private static func work(_ load: Load, _ worker: String, _ client: JobboardClient) async {
        while !Task.isCancelled {
            guard let job = try? await client.claimNext(worker: worker, wait: .seconds(20), lease: lease).first else {
                try? await Task.sleep(for: look)
                continue
            }
            try? await Task.sleep(for: load.longestJob * Double.random(in: 0.05...1))
            guard !Task.isCancelled else { return }
            if let failure = DemoFlow.failure(of: job) ?? failure(of: job) {
                _ = try? await client.abandon(job.id, worker: worker, fence: job.fence, failure: failure)
            } else {
                if let steps = DemoFlow.checkpoint(of: job) {
                    _ = try? await client.extend(job.id, worker: worker, fence: job.fence, lease: lease, checkpoint: steps)
                }
                _ = try? await client.consume(
                    job.id, worker: worker, fence: job.fence, resultJSON: Array(#"{"ok":true}"#.utf8),
                    followUps: DemoFlow.followUps(of: job))
            }
        }
    }

    /// Some jobs fail now and then, and a few each time, until they are trashed.
    private static func failure(of job: Job) -> String? {
        if job.board == "mail", job.position.isMultiple(of: 151) { return "550 mailbox unavailable: no such user" }
        return Int.random(in: 0..<60) == 0 ? "timeout after 30 s: storage is not responding" : nil
    }
}
