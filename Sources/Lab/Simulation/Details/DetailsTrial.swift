import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import WireFormat

/// Posts a backlog of large details, takes copies of them in a way that other runs must avoid, and drains it in a random order.
/// Every job must arrive intact, purged details must be erased, and the files must shrink with the backlog.
package struct DetailsTrial: Sendable {
    package enum Mishap: CaseIterable, Sendable {
        /// Each record is left on one node only.
        case damageEverywhere
        /// A sole voter loses one of its files.
        case damageAlone
        /// A node starts from an empty disk under load, and then the others lose their files.
        case newDisk
        /// One record is damaged on all nodes, until one gets it back.
        case lostRecord
        /// A node is away while one backlog replaces another, and its disk can't hold both.
        case formerBacklog
        /// Both followers are full, and one of them is away, while jobs are posted and the log grows. Then the leader is wiped.
        case fullFollowers
    }

    private static let board = "details"
    private static let slackBytes: UInt64 = 32 << 10

    private let seed: UInt64
    package let mishap: Mishap
    private var random: SplitMix64
    /// The jobs that have yet to end.
    private var open: [JobID] = []
    private var posted: UInt64 = 0

    package init(seed: UInt64) {
        self.seed = seed
        random = SplitMix64(seed: seed, for: "details trial")
        mishap = Mishap.allCases[Int(random.below(UInt64(Mishap.allCases.count)))]
    }

    /// Returns the number of jobs. Throws the first violation.
    package consuming func run() throws -> UInt64 {
        var run = RoomRun(cluster: makeCluster())
        try run.start()
        for _ in 0..<20 + random.below(20) { try post(4, &run) }
        try awaitCopies(&run)
        switch mishap {
        case .damageEverywhere:
            for node in run.runningNodes { try run.damage(node) { $0.key % 3 != UInt64(node) } }
        case .damageAlone:
            let files = try run.cluster.nodes[0].intactCopies(of: run.cluster.setup).map(\.file)
            try run.damage(0) { [file = files[Int(random.below(UInt64(files.count)))]] in $0.file == file }
        case .newDisk: try replaceDisk(&run)
        case .lostRecord: try loseRecord(&run)
        case .formerBacklog: try replaceBacklog(&run)
        case .fullFollowers: try fillFollowers(&run)
        }
        try awaitCopies(&run)
        if random.below(2) == 0 { try run.kill(try run.leaderOffset(), forGood: false) }
        try erase(takeJob(), &run)
        while open.count > 8 { try consume(takeJob(), &run) }
        try checkSize(&run)
        while !open.isEmpty { try consume(takeJob(), &run) }
        return posted
    }

    private func makeCluster() -> SimulatedCluster {
        let nodes = mishap == .damageAlone ? 1 : 3
        return SimulatedCluster(seed: seed, nodes: nodes, plan: FaultPlan(), workload: .archiveOnly) { setup in
            setup.segmentBytes = 64 << 10
            setup.settings.snapshotBytes = 8 << 10
            setup.settings.backlog.bytes = .max
            setup.settings.archiveQueueBytes = 1 << 20
            setup.settings.erasurePause = 0
            setup.settings.limits.largeDetailsBytes = 100
            setup.settings.details.cacheBytes = 8 << 10
            setup.settings.details.batchBytes = 4 << 10
            setup.settings.details.fileBytes = 16 << 10
            setup.settings.details.slackBytes = Self.slackBytes
            setup.settings.details.scrubRate = 1 << 10
            setup.settings.disk.ampleBytes = 128 << 10
            if mishap == .fullFollowers { setup.segmentBytes = 256 << 10 }
        }
    }

    // MARK: Mishaps

    private mutating func replaceDisk(_ run: inout RoomRun) throws {
        let new = run.followers[0]
        try run.cluster.empty(new)
        for _ in 0..<40 {
            try post(2, &run)
            try consume(takeJob(), &run)
            try run.pass(milliseconds: 50)
        }
        try awaitCopies(&run)
        for node in run.runningNodes where node != new { try run.damage(node) { _ in true } }
    }

    private mutating func replaceBacklog(_ run: inout RoomRun) throws {
        for _ in 0..<60 { try post(4, &run) }
        try awaitCopies(&run)
        let away = run.followers[0]
        let count = open.count
        run.leave(UInt64(try run.leader().state.machine.largeDetailsBytes / 2), freeAt: away)
        try run.kill(away, forGood: true)
        while !open.isEmpty { try consume(takeJob(), &run) }
        while open.count < count - 80 { try post(4, &run) }
        run.cluster.nodes[away].details.lose()
        run.cluster.nodes[away].installed.isInService = true
        try run.cluster.start(away)
        try awaitCopies(&run)
        run.leave(1 << 30, freeAt: away)
    }

    private mutating func fillFollowers(_ run: inout RoomRun) throws {
        let leader = try run.leaderOffset()
        let followers = run.followers
        for node in followers { run.leave(96 << 10, freeAt: node) }
        try run.pass(milliseconds: 200)
        try run.kill(followers[0], forGood: true)
        // More than the free space takes.
        try post(50, &run)
        for _ in 0..<20 where try offer(1, &run) == nil { try run.pass(milliseconds: 20) }
        // Workers go on, for longer than the spare segments last. The other follower returns before or after that.
        let returning = random.below(2) == 0 ? 4 : 100
        for round in 0..<120 {
            if round == returning {
                run.cluster.nodes[followers[0]].installed.isInService = true
                try run.cluster.start(followers[0])
            }
            let job = open[Int(random.below(UInt64(open.count)))]
            let claim = Command.claim(board: Self.board, job: job, who: "worker", leaseMilliseconds: 60_000)
            guard case .claimed(let jobs) = try run.write([claim])[0] else { throw Violation("a full follower stops a claim") }
            let credential = ClaimCredential(board: Self.board, job: job, who: "worker", fence: jobs[0].fence)
            _ = try run.write([.abandon(credential, delayMilliseconds: nil, failure: nil)])
            try run.pass(milliseconds: 20)
        }
        try run.wait(for: "the follower that was away") { cluster in
            cluster.nodes.allSatisfy { $0.engine?.state.index == cluster.checker.reference.state.index && !$0.isDamaged }
        }
        try run.cluster.empty(leader)
        for node in followers { run.leave(1 << 30, freeAt: node) }
    }

    private mutating func loseRecord(_ run: inout RoomRun) throws {
        let lost = open[0]
        let key = try run.leader().state.machine.detailsReferences[0].key
        for node in run.runningNodes { try run.damage(node) { $0.key == key } }
        // Otherwise a scrub finds it before a worker does.
        if random.below(2) == 0 { try run.wait(for: "a hold") { $0.checker.reference.state.machine.heldCount > 0 } }
        let want = ClaimNext(board: Self.board, who: "worker", count: 3, leaseMilliseconds: 60_000)
        guard case .claimed(let jobs) = try run.write([.claimNext(want)])[0], jobs.count >= 2,
            !jobs.contains(where: { $0.id == lost })
        else { throw Violation("a job without details is claimed, or holds up others") }
        for job in jobs { try finish(job, &run) }
        let held = try run.leader().status.backlog?.heldJobs.map(\.id)
        let answer = try run.read([.job(board: Self.board, lost)], at: run.followers[0])[0]
        guard held == [lost], case .job(let job) = answer, job.isPartial, job.state == .unclaimed, job.claims == 0 else {
            throw Violation("a job without details is not held and reported: \(held ?? []) are held, and a read gets \(answer)")
        }
        run.cluster.nodes[Int(random.below(3))].disk.restore()
        try run.wait(for: "the end of a hold") { $0.checker.reference.state.machine.heldCount == 0 }
    }

    // MARK: Checks

    /// Waits until every node has a durable copy of all details, and a sole voter two.
    private func awaitCopies(_ run: inout RoomRun) throws {
        for _ in 0..<100 {
            _ = try run.read([.maintenance(.snapshot)], at: try run.leaderOffset())
            try run.pass(milliseconds: 200)
            let keys = run.cluster.checker.reference.state.machine.detailsReferences.map(\.key)
            let isWhole = try run.cluster.nodes.allSatisfy { node in
                let copies = Dictionary(grouping: try node.intactCopies(of: run.cluster.setup), by: \.key)
                return node.isRunning && keys.allSatisfy { copies[$0]?.count ?? 0 >= (mishap == .damageAlone ? 2 : 1) }
            }
            if isWhole { return }
        }
        throw Violation("the nodes don't get all details:\n\(run.cluster.description)")
    }

    private func erase(_ job: JobID, _ run: inout RoomRun) throws {
        for command in [Command.cancel(board: Self.board, job: job), .purge(board: Self.board, job: job)] {
            if let error = try run.write([command])[0].refusal { throw Violation("a purge is refused: \(error)") }
        }
        let position = run.cluster.checker.reference.state.machine.lastPosition
        var waiting = Array(run.cluster.nodes.indices)
        for _ in 0..<100 where !waiting.isEmpty {
            _ = try run.read([.maintenance(.snapshot)], at: try run.leaderOffset())
            try run.pass(milliseconds: 200)
            for node in waiting where run.runningNodes.contains(node) {
                guard try run.read([.maintenance(.eraseArchive(through: position))], at: node) == [.ready(true)] else { continue }
                waiting.removeAll { $0 == node }
                let disk = run.cluster.nodes[node].disk
                for name in disk.names where name.hasPrefix("details-") && disk.contents(name)?.contains(details(of: job)) == true
                {
                    throw Violation("\(name) of node \(node + 1) still has the details of a job that was erased")
                }
            }
        }
        guard waiting.isEmpty else { throw Violation("an erasure doesn't end:\n\(run.cluster.description)") }
    }

    private func checkSize(_ run: inout RoomRun) throws {
        let live = UInt64(run.cluster.checker.reference.state.machine.largeDetailsBytes)
        let bound = (live + live / 2 + 2 * Self.slackBytes) * (mishap == .damageAlone ? 2 : 1)
        // It takes two snapshots, five seconds apart.
        try run.pass(milliseconds: 5000)
        try run.wait(for: "files of at most \(bound) bytes") { cluster in
            cluster.nodes.allSatisfy { $0.engine?.status.backlog?.fileBytes ?? .max <= bound }
        }
    }

    // MARK: Jobs

    private func details(of job: JobID) -> [UInt8] {
        RoomTrial.text(of: 100 + Int((job.low &* 7919 &+ seed) % 4000), seed: job.low)
    }

    private mutating func takeJob() -> JobID { open.remove(at: Int(random.below(UInt64(open.count)))) }

    private mutating func post(_ count: UInt64, _ run: inout RoomRun) throws {
        if let error = try offer(count, &run) { throw Violation("a post fails: \(error)") }
    }

    /// Returns why the jobs are refused, if they are.
    private mutating func offer(_ count: UInt64, _ run: inout RoomRun) throws -> JobboardError? {
        let ids = (posted..<posted + count).map { JobID(high: 1, low: $0) }
        let jobs = ids.map { NewJob(id: $0, name: "work", details: details(of: $0)) }
        if let error = try run.write([.post(board: Self.board, jobs: jobs)])[0].refusal { return error }
        posted += count
        open += ids
        return nil
    }

    private mutating func consume(_ id: JobID, _ run: inout RoomRun) throws {
        let outcome = try run.write([.claim(board: Self.board, job: id, who: "worker", leaseMilliseconds: 60_000)])[0]
        guard case .claimed(let jobs) = outcome, let job = jobs.first else { throw Violation("a claim gets \(outcome)") }
        try finish(job, &run)
    }

    private mutating func finish(_ job: Job, _ run: inout RoomRun) throws {
        guard job.details == details(of: job.id) else { throw Violation("job \(job.id.low) is claimed with other details") }
        let claim = ClaimCredential(board: Self.board, job: job.id, who: "worker", fence: job.fence)
        if let error = try run.write([.consume(claim, result: nil, followUps: [])])[0].refusal {
            throw Violation("a consume is refused: \(error)")
        }
        open.removeAll { $0 == job.id }
    }
}

extension SimulatedNode {
    /// Those in its closed files.
    fileprivate func intactCopies(of setup: ClusterSetup) throws -> [DetailsCopy] {
        let disk = disk.copy()
        let cluster = BlockCodec.clusterTag(setup.settings.cluster)
        return try DetailsFile.numbers(on: disk).flatMap {
            try DetailsFile($0, on: disk, cluster: cluster, reading: .records).copies
        }
    }
}

extension RoomRun {
    fileprivate mutating func damage(_ node: Int, where isChosen: (DetailsCopy) -> Bool) throws {
        let files = Dictionary(uniqueKeysWithValues: cluster.nodes[node].detailsFiles.map { (UInt32($0.suffix(8)), $0) })
        for copy in try cluster.nodes[node].intactCopies(of: cluster.setup) where isChosen(copy) {
            cluster.nodes[node].disk.corrupt(1, ofByte: copy.end - 1, in: files[copy.file] ?? "")
        }
        cluster.nodes[node].details.lose()
        cluster.checker.mayHaveLostDetails = true
    }
}
