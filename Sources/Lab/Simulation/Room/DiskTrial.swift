import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import WireFormat

/// Lets others fill disks to the last byte under a backlog, and checks the four laws of `Docs/Design/Room.md`. The
/// sizes relate as on a real node, and a third of the disks have a quota that only a write reveals.
package struct DiskTrial: Sendable {
    package enum Trouble: CaseIterable, Sendable {
        case oneFull
        /// The majority needs the full node, since the others are cut off or killed in the middle of a burst.
        case neededFull
        case allFull
        /// The same with results that can't all fit, so that the laws collide.
        case resultsOutgrowAll
        /// The same while the leader has more space than the others, or plenty.
        case resultsOutgrowFollowers

        package var hasLargeResults: Bool { self == .resultsOutgrowAll || self == .resultsOutgrowFollowers }
    }

    /// What has happened, which shows that the trials were not too easy.
    package struct Tally: Sendable, Equatable {
        package var jobs = 0
        package var refusedPosts = 0
        package var refusedResults = 0

        package init() {}
    }

    private static let board = "disks"
    private static let segmentBytes: UInt64 = 256 << 10

    private let seed: UInt64
    package let trouble: Trouble
    private let size: Int
    /// Otherwise the details stay in memory, and snapshots are as large as the backlog.
    private let hasDetailsFiles: Bool
    private var random: SplitMix64
    private var full: [Int] = []
    private var absent: [Int] = []
    private var posted: UInt64 = 0
    /// The jobs that were accepted and have yet to end, and those that were consumed.
    private var open: [JobID] = []
    private var consumed: [JobID] = []

    package init(seed: UInt64) {
        self.seed = seed
        random = SplitMix64(seed: seed, for: "disk trial")
        trouble = Trouble.allCases[Int(seed % 5)]
        size = (trouble == .allFull || trouble == .resultsOutgrowAll ? [1, 1, 3] : [3, 3, 5])[Int(random.below(3))]
        hasDetailsFiles = random.below(3) > 0
    }

    /// Throws the first violation.
    package consuming func run(into tally: inout Tally) throws {
        var run = RoomRun(cluster: makeCluster())
        run.truthCheck = TruthCheck()
        try run.start()
        for _ in 0..<3 + random.below(hasDetailsFiles ? 5 : 25) {
            guard try post(&run) else { throw Violation("a post is refused with ample space") }
        }
        for _ in 0..<random.below(3) { try consumeSome(&run, &tally) }
        try fillDisks(&run)
        if try !postUntilRefused(&run) { tally.refusedPosts += 1 }
        if random.below(3) == 0 { try restart(full, &run) }
        // Some jobs end without a worker.
        if random.below(3) == 0, !trouble.hasLargeResults { try purge(open.count / 2, &run) }
        while !open.isEmpty { try consumeSome(&run, &tally) }
        try awaitSpaceOfEndedJobs(&run)
        // Whatever is only in memory is lost now.
        if random.below(2) == 0 { try restart(run.runningNodes, &run) }
        try checkResults(at: try run.leaderOffset(), &run)
        try recover(&run)
        tally.jobs += consumed.count
    }

    private mutating func makeCluster() -> SimulatedCluster {
        let segment = Int(Self.segmentBytes)
        let snapshotSegments = [1, 1, 8][Int(random.below(3))]
        // By default a board keeps a segment's worth of results in memory, and so in each snapshot.
        let completedBytes = [segment / 4, segment, 8 * segment][Int(random.below(3))]
        var cluster = SimulatedCluster(seed: seed, nodes: size, plan: FaultPlan(), workload: .archiveOnly) { setup in
            setup.segmentBytes = Self.segmentBytes
            setup.settings.batchCommands = 64
            setup.settings.replica.appendBytes = segment / 8
            setup.settings.snapshotBytes = UInt64(snapshotSegments * segment)
            setup.settings.backlog.bytes = segment
            setup.settings.disk.ampleBytes = 16 * Self.segmentBytes
            setup.settings.archiveQueueBytes = segment / 2
            setup.settings.limits.largeDetailsBytes = hasDetailsFiles ? 1000 : .max
            setup.settings.limits.completedBytes = completedBytes
            setup.settings.details.cacheBytes = segment / 2
            setup.settings.details.unwrittenBytes = segment
            setup.settings.details.fileBytes = segment / 2
            setup.settings.details.slackBytes = 2 * Self.segmentBytes
            setup.settings.details.batchBytes = segment / 16
        }
        for node in cluster.nodes.indices {
            cluster.nodes[node].installed.memoryBytes = 0
            cluster.nodes[node].archive.options.maxSegmentBytes = Self.segmentBytes / 4
            cluster.nodes[node].disk.hidesCapacity = random.below(3) == 0
            cluster.nodes[node].archive.disk.hidesCapacity = cluster.nodes[node].disk.hidesCapacity
        }
        return cluster
    }

    // MARK: Faults

    private mutating func fillDisks(_ run: inout RoomRun) throws {
        try run.pass(milliseconds: random.below(300))
        let followers = run.followers
        switch trouble {
        case .oneFull: full = [Int(random.below(UInt64(size)))]
        case .neededFull:
            full = [followers[0]]
            absent = followers.suffix(size / 2)
        case .allFull, .resultsOutgrowAll: full = run.runningNodes
        case .resultsOutgrowFollowers: full = followers
        }
        for node in full { run.leave(random.below(2) * random.below(4 * Self.segmentBytes), freeAt: node) }
        guard trouble == .resultsOutgrowFollowers, random.below(3) > 0 else { return }
        let leader = try run.leaderOffset()
        run.leave((4 + random.below(8)) * Self.segmentBytes, freeAt: leader)
        full.append(leader)
    }

    private mutating func separateAbsentNodes(_ run: inout RoomRun) throws {
        for node in absent {
            guard random.below(2) == 0 else {
                try run.kill(node, forGood: true)
                continue
            }
            for other in run.cluster.nodes.indices where other != node {
                run.cluster.network.cutLinks.formUnion([run.cluster.link(node, other), run.cluster.link(other, node)])
            }
        }
    }

    private func restart(_ nodes: [Int], _ run: inout RoomRun) throws {
        for node in nodes { try run.kill(node, forGood: false) }
        try run.wait(for: "a start on a full disk") { cluster in nodes.allSatisfy { cluster.nodes[$0].isRunning } }
    }

    // MARK: Jobs

    /// Posts a burst, and returns whether all of it was accepted.
    private mutating func post(_ run: inout RoomRun) throws -> Bool {
        let ids = (posted..<posted + 1 + random.below(8)).map { JobID(high: 1, low: $0) }
        posted += UInt64(ids.count)
        let posts: [Command] = ids.map {
            .post(board: Self.board, jobs: [NewJob(id: $0, name: "work", details: details(of: $0))])
        }
        let refusals = try run.write(posts).map(\.refusal)
        if let error = refusals.compactMap(\.self).first(where: { $0.code != .readOnly }) {
            throw Violation("a post gets \(error)")
        }
        open += zip(ids, refusals).filter { $1 == nil }.map(\.0)
        return refusals.allSatisfy { $0 == nil }
    }

    /// Returns true if no post was refused.
    private mutating func postUntilRefused(_ run: inout RoomRun) throws -> Bool {
        let separation = random.below(20)
        for round in 0..<(trouble == .oneFull ? 30 : 200) as Range<UInt64> {
            if round == separation { try separateAbsentNodes(&run) }
            guard try post(&run) else {
                guard trouble != .oneFull else { throw Violation("a post is refused, although a majority has room") }
                return false
            }
            try run.pass(milliseconds: random.below(2) * random.below(100))
        }
        guard trouble == .oneFull else { throw Violation("no post is refused, although no majority has room") }
        return true
    }

    private mutating func purge(_ count: Int, _ run: inout RoomRun) throws {
        for job in open.suffix(count) {
            for command in [Command.cancel(board: Self.board, job: job), .purge(board: Self.board, job: job)] {
                _ = try insist(on: command, &run)
            }
        }
        open.removeLast(count)
    }

    /// The second law: what was accepted can be drained.
    private mutating func consumeSome(_ run: inout RoomRun, _ tally: inout Tally) throws {
        guard !open.isEmpty else { return }
        let want = ClaimNext(board: Self.board, who: "worker", count: UInt32(1 + random.below(6)), leaseMilliseconds: 3_600_000)
        let outcome = try insist(on: .claimNext(want), &run)
        guard case .claimed(let jobs) = outcome, !jobs.isEmpty else { throw Violation("a claim gets \(outcome)") }
        for job in jobs {
            guard job.details == details(of: job.id) else { throw Violation("job \(job.id.low) is claimed with other details") }
            let claim = ClaimCredential(board: Self.board, job: job.id, who: "worker", fence: job.fence)
            let consume = Command.consume(claim, result: result(of: job.id), followUps: [])
            do {
                _ = try insist(on: consume, &run)
            } catch let error as Violation {
                guard trouble.hasLargeResults, !full.isEmpty, run.wasOverloaded else { throw error }
                tally.refusedResults += 1
                try checkResults(at: try run.leaderOffset(), &run)
                guard random.below(2) == 0 else { return try purge(open.count, &run) }
                for node in exchange(&full, with: []) { run.leave(1 << 30, freeAt: node) }
                _ = try insist(on: consume, &run)
            }
            open.removeAll { $0 == job.id }
            consumed.append(job.id)
        }
    }

    /// Repeats a refused command for a while, unless a majority has room.
    private func insist(on command: Command, _ run: inout RoomRun) throws -> Outcome {
        var outcome = try run.write([command])[0]
        for _ in 0..<(trouble == .oneFull ? 0 : 100) where outcome.refusal != nil {
            try run.pass(milliseconds: 100)
            outcome = try run.write([command])[0]
        }
        if let error = outcome.refusal { throw Violation("a worker gets \(error):\n\(run.description)") }
        return outcome
    }

    private func details(of job: JobID) -> [UInt8] {
        RoomTrial.text(of: 1000 + Int((job.low &* 7919 &+ seed) % 15_000), seed: job.low)
    }
    private func result(of job: JobID) -> [UInt8] {
        RoomTrial.text(of: trouble.hasLargeResults ? 40_000 : trouble == .neededFull ? 1000 : 20, seed: ~job.low)
    }

    // MARK: Checks

    /// The first law: nothing that was acknowledged is given up.
    private func checkResults(at node: Int, _ run: inout RoomRun) throws {
        for id in consumed {
            var answer = try run.read([.flow(board: Self.board, .stored(id))], at: node)[0]
            for _ in 0..<50 {
                guard case .failed(let error) = answer, error.code == .unavailable else { break }
                try run.pass(milliseconds: 100)
                answer = try run.read([.flow(board: Self.board, .stored(id))], at: node)[0]
            }
            guard case .flow(.related(let page)) = answer, page.jobs.map(\.details) == [details(of: id)],
                page.jobs[0].result == result(of: id)
            else { throw Violation("node \(node + 1) has lost job \(id.low): \(answer.brief)") }
        }
    }

    /// The third law, while the disks are still full: every node that can be reached follows, and the backlog's files go.
    private func awaitSpaceOfEndedJobs(_ run: inout RoomRun) throws {
        let present = run.runningNodes.filter { !absent.contains($0) }
        try run.wait(for: "the space of ended jobs") { cluster in
            present.allSatisfy { node in
                guard let engine = cluster.nodes[node].engine else { return false }
                return engine.state.index == cluster.checker.reference.state.index && engine.replica.headroom > .exhausted
                    && cluster.nodes[node].bytes(ofFiles: "details-") <= Self.segmentBytes / 2
            }
        }
    }

    /// The third law, once space is freed: all checks pass, and each node has all results.
    private mutating func recover(_ run: inout RoomRun) throws {
        for node in full { run.leave(1 << 30, freeAt: node) }
        run.cluster.network.cutLinks = []
        for node in absent where !run.cluster.nodes[node].isUp {
            run.cluster.nodes[node].installed.isInService = true
            try run.cluster.start(node)
        }
        try run.pass(milliseconds: 500)
        try run.wait(for: "all checks to pass") { cluster in
            cluster.nodes.allSatisfy { node in
                guard let status = node.engine?.status, status.applied == cluster.checker.reference.state.index else {
                    return false
                }
                return status.headroom == .ample && status.backlog?.missing ?? 0 == 0
                    && status.archive.parts { $0.isShort || $0.missing + $0.lost > 0 } == nil
            }
        }
        for node in run.runningNodes { try checkResults(at: node, &run) }
        guard try post(&run) else { throw Violation("a post is refused after space was freed") }
    }
}

extension SimulatedNode {
    fileprivate func bytes(ofFiles prefix: String) -> UInt64 {
        disk.names.filter { $0.hasPrefix(prefix) }.reduce(0) { $0 + UInt64(disk.contents($1)?.count ?? 0) }
    }
}
