import ArgumentParser
import BoardRules
import CommandSupport
import Consensus
import EventLog
import Jobboard
import NodeEngine
import ProcessHarness
import WireFormat

/// `jobboard-lab scale sessions`.
struct SessionsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "sessions",
        abstract: "Run many workers whose sessions own claims, while leaders and then all workers fail.",
        discussion: """
            Starts three nodes and several worker processes; each worker has its own connection, session and claims. First the \
            cluster is idle, and only elections and the archive may add to the log. Then the leader is killed and its successor \
            is suspended, and no live worker may lose a claim. Finally all workers are killed, and all claims must expire within \
            the session TTL plus --slack.
            """)

    @Option(help: ArgumentHelp("The number of sessions.", valueName: "number"))
    var sessions = 1000

    @Option(help: ArgumentHelp("Claims per session.", valueName: "number"))
    var claims = 10

    @Option(help: ArgumentHelp("Number of processes that share the sessions.", valueName: "number"))
    var processes = 10

    @Option(help: ArgumentHelp("The session TTL.", valueName: "duration"))
    var ttl: Duration = .seconds(10)

    @Option(help: ArgumentHelp("How long to stay idle.", valueName: "duration"))
    var idle: Duration = .seconds(60)

    @Option(help: ArgumentHelp("How long after the TTL the claims may take to expire.", valueName: "duration"))
    var slack: Duration = .seconds(1)

    @Flag(help: "Require TLS and a token.")
    var tls = false

    func validate() throws {
        if !(1...16_384).contains(sessions) { throw ValidationError("--sessions must be from 1 to 16384") }
        if !(1...1000).contains(claims) { throw ValidationError("--claims must be from 1 to 1000") }
        let most = min(sessions, 100)
        if !(1...most).contains(processes) { throw ValidationError("--processes must be from 1 to \(most)") }
        if ttl < .seconds(1) { throw ValidationError("--ttl must be at least 1s") }
    }

    func run() async throws {
        let command = self
        try await ScaleRun(nodes: 3, isSecure: tls).run { try await command.measure($0, $1) }
    }

    private func measure(_ cluster: TemporaryCluster, _ client: JobboardClient) async throws -> ScaleReport {
        var report = ScaleReport()
        try await ScaleRun.post(sessions * claims, through: client)
        let workers = try startWorkers(cluster)
        defer { for worker in workers { worker.kill() } }
        let claiming = try await ScaleRun.wait(until: "all jobs are claimed", on: cluster, pause: .milliseconds(100)) {
            if let ended = workers.first(where: { $0.ended != nil }) {
                throw CommandFailure.failed("\(ended.name) exited: \(ended.lastLine)")
            }
            return try await client.count(state: .claimed) == sessions * claims
        }
        report.add("\(Figures.grouped(sessions)) sessions make \(Figures.grouped(sessions * claims)) claims", claiming)
        let fences = try await fences(client)

        report.add("log entries in \(Int(idle.inSeconds)) s while idle", none: try await idleEntries(cluster, client))
        let first = try await leader(cluster, client)

        Console.note("killing the leader")
        await cluster.kill([Int(first.node)])
        let killed = ContinuousClock.now
        _ = try await client.count()
        report.add("first answer after the leader was killed", .now - killed)
        _ = try await ScaleRun.wait(until: "all workers have reconnected", on: cluster, pause: .milliseconds(50)) {
            let budgets = try await leader(cluster, client).budgets
            let used = ["connections", "handshakes"].map { name in Int(budgets.first { $0.name == name }?.used ?? 0) }
            return used[0] - used[1] >= sessions
        }
        report.add("all workers reconnected", .now - killed)
        try await Task.sleep(for: ttl * 2)
        report.add("claims lost, leader killed", none: lost(fences, try await self.fences(client)))
        try cluster.start(Int(first.node))

        Console.note("suspending the leader")
        let second = try await leader(cluster, client)
        cluster.pause(Int(second.node))
        try await Task.sleep(for: ttl * 2)
        cluster.resume(Int(second.node))
        try await Task.sleep(for: ttl)
        report.add("claims lost, leader suspended", none: lost(fences, try await self.fences(client)))

        Console.note("killing all workers")
        for worker in workers { worker.kill() }
        let back = try await ScaleRun.wait(until: "all claims have expired", on: cluster) {
            try await client.count(state: .claimed) == 0
        }
        report.add("all claims expired after the workers were killed", back, within: ttl + slack)
        return report
    }

    /// Idles for one period, and counts its entries, except those of elections and the archive's plans.
    private func idleEntries(_ cluster: TemporaryCluster, _ client: JobboardClient) async throws -> Int {
        Console.note("idling for \(Int(idle.inSeconds)) s")
        let before = try await leader(cluster, client).lastIndex
        try await Task.sleep(for: idle)
        let last = try await leader(cluster, client)
        let disk = try PosixDisk(path: cluster.dataFolder(of: Int(last.node)), access: .reader)
        let decoder = BlockDecoder { try? BlockCodec.payload(of: $0) }
        // An entry that can't be read counts too.
        var unexplained = Set(stride(from: before + 1, through: last.commit, by: 1))
        _ = try EventLog.scan(disk, from: before + 1) { entry in
            let calls = (try? AppliedState.commands(in: entry, blockDecoder: decoder)) ?? []
            let plans = calls.count { if case .planArchive = $0.command { true } else { false } }
            if entry.kind == .termStart || plans > 0 && plans == calls.count { unexplained.remove(entry.index) }
            return true
        }
        return unexplained.count
    }

    private func startWorkers(_ cluster: TemporaryCluster) throws -> [ChildProcess] {
        try (0..<processes).map { number in
            let first = sessions * number / processes
            let end = sessions * (number + 1) / processes
            let words =
                [
                    ProgramFile.own, "scale", "session-crowd", "--nodes", cluster.addresses.joined(separator: ","), "--first",
                    "\(first)", "--sessions", "\(end - first)", "--claims", "\(claims)", "--ttl", "\(ttl.inMilliseconds)ms",
                ]
                + (tls
                    ? ["--tls-ca", "\(cluster.folder.path)/ca.pem", "--token-file", "\(cluster.folder.path)/admin.token"] : [])
            return try ChildProcess("workers-\(number)", words, log: "\(cluster.folder.path)/workers-\(number).log")
        }
    }

    private func leader(_ cluster: TemporaryCluster, _ client: JobboardClient) async throws -> NodeStatus {
        try await cluster.waitForLeader(asking: client, within: .seconds(60))
    }

    private func fences(_ client: JobboardClient) async throws -> [JobID: UInt64] {
        var fences: [JobID: UInt64] = [:]
        for try await job in client.jobs(states: [.claimed]) { fences[job.id] = job.fence }
        return fences
    }

    /// The number of claims that ended, whether or not the job was claimed again.
    private func lost(_ before: [JobID: UInt64], _ after: [JobID: UInt64]) -> Int {
        before.count { after[$0.key] != $0.value }
    }
}
