import BoardState
import Consensus
import EventLog
import NodeEngine
import WireFormat

/// Posts a backlog to three nodes whose memory or disks are tight, and drains it. What was accepted must be finished: no claim or
/// result is refused, and no result is lost. The sizes are drawn so that the nodes have the space for that.
package struct RoomTrial: Sendable {
    package enum Disks: CaseIterable, Sendable {
        case ample
        /// One follower's disk fills with the backlog.
        case oneFills
        /// Other programs take most of every disk once nine tenths of the backlog are done.
        case allShrinkLate
    }

    /// What has happened, which shows that the trials were not too easy.
    package struct Tally: Sendable, Equatable {
        package var jobs = 0
        package var refusedBacklogs = 0
        package var movedResults: UInt64 = 0

        package init() {}
    }

    private static let board = "room"
    private static let segmentBytes: UInt64 = 128 << 10
    /// What the reserve and the archive leave free, apart from the room for snapshots.
    private static let marginBytes = 4 * segmentBytes

    private let seed: UInt64
    package let disks: Disks
    /// 0 for no limit.
    package let memoryBytes: UInt64
    package let hasDeadNode: Bool
    private let killsLeader: Bool
    private let hasDetailsFiles: Bool
    private let detailsBytes: Int
    private let resultBytes: Int
    /// The number of results that arrive together.
    private let burst: Int
    /// What shrunk disks have beyond their needs. At most that is three times the backlog.
    private let spareBytes: UInt64

    package init(seed: UInt64) {
        var random = SplitMix64(seed: seed, for: "room")
        self.seed = seed
        disks = Disks.allCases[Int(random.below(3))]
        memoryBytes = disks == .ample || random.below(4) == 0 ? (200 + random.below(200)) << 10 : 0
        hasDeadNode = random.below(3) < (disks == .oneFills ? 2 : 1)
        killsLeader = random.below(2) == 0 && !hasDeadNode && disks != .oneFills
        detailsBytes = Int(disks == .ample ? 1000 + random.below(3000) : 8000 + random.below(4000))
        resultBytes = Int(disks == .ample ? 3000 + random.below(3000) : 10 + random.below(100))
        burst = Int(disks == .ample ? 1 + random.below(6) : 8 + random.below(8))
        spareBytes = random.below(3 * 120 * UInt64(detailsBytes))
        hasDetailsFiles = random.below(2) == 0
    }

    /// Throws the first violation.
    package func run(into tally: inout Tally) throws {
        var run = RoomRun(cluster: makeCluster())
        try run.start()
        let followers = run.followers
        if hasDeadNode { try run.kill(followers[0], forGood: true) }
        if disks == .oneFills { run.leave(5 * Self.segmentBytes, freeAt: followers[1]) }
        let count = try fill(&run, &tally)
        try drain(count, &run)
        // Time for two snapshots, and for an archive to give up what it would.
        try run.pass(milliseconds: disks == .allShrinkLate ? 12_000 : 500)
        for node in run.runningNodes where disks != .oneFills || node != followers[1] { try checkResults(count, at: node, &run) }
        try checkRepeatedPost(&run)
        if disks != .oneFills, let error = try run.write([post(count..<count + 1)])[0].refusal {
            throw Violation("a post is refused after the backlog was drained: \(error)")
        }
        tally.jobs += count
        tally.movedResults += try run.leader().status.memory?.use.movedResultBytes ?? 0
    }

    private func makeCluster() -> SimulatedCluster {
        var cluster = SimulatedCluster(seed: seed, nodes: 3, plan: FaultPlan(), workload: .archiveOnly) { setup in
            setup.segmentBytes = Self.segmentBytes
            setup.settings.batchCommands = 64
            setup.settings.replica.appendBytes = 64 << 10
            setup.settings.snapshotBytes = 64 << 10
            setup.settings.backlog.bytes = 32 << 10
            setup.settings.disk.ampleBytes = Self.marginBytes
            setup.settings.archiveQueueBytes = 1 << 20
            setup.settings.limits.largeDetailsBytes = hasDetailsFiles ? 1000 : .max
            setup.settings.details.countAsMemory = true
            setup.settings.details.cacheBytes = 32 << 10
            setup.settings.details.unwrittenBytes = 64 << 10
            setup.settings.details.fileBytes = 64 << 10
            setup.settings.details.slackBytes = 128 << 10
        }
        for node in cluster.nodes.indices {
            cluster.nodes[node].installed.memoryBytes = memoryBytes
            cluster.nodes[node].archive.options.maxSegmentBytes = 64 << 10
        }
        return cluster
    }

    /// Posts until that is refused, or the backlog is large. Returns the number of jobs.
    private func fill(_ run: inout RoomRun, _ tally: inout Tally) throws -> Int {
        let mustBeRefused = memoryBytes > 0 || disks == .oneFills && hasDeadNode
        let batch = 32_000 / detailsBytes / (memoryBytes > 0 ? 2 : 1)
        for count in stride(from: 0, to: mustBeRefused ? 400 : 120, by: batch) {
            if let error = try run.write([post(count..<count + batch)])[0].refusal {
                guard mustBeRefused, error.code == .readOnly, count > 0 else { throw Violation("a post is refused: \(error)") }
                tally.refusedBacklogs += 1
                return count
            }
            // A follower tells of its disk with its next heartbeat.
            try run.pass(milliseconds: disks == .oneFills ? 200 : 10)
            if !mustBeRefused, count + batch >= 120 { return count + batch }
        }
        throw Violation("no post is refused, although there is no room")
    }

    private func drain(_ count: Int, _ run: inout RoomRun) throws {
        var done = 0
        while done < count {
            let want = ClaimNext(board: Self.board, who: "worker", count: UInt32(burst), leaseMilliseconds: 60_000)
            let outcome = try run.write([.claimNext(want)])[0]
            guard case .claimed(let jobs) = outcome, !jobs.isEmpty else { throw Violation("a claim gets \(outcome)") }
            let consumes: [Command] = jobs.map { job in
                let claim = ClaimCredential(board: Self.board, job: job.id, who: "worker", fence: job.fence)
                return .consume(claim, result: result(of: job.id), followUps: [])
            }
            if let error = try run.write(consumes).compactMap(\.refusal).first {
                throw Violation("a result is refused after \(done) of \(count) jobs: \(error)")
            }
            func passes(_ mark: Int) -> Bool { (done + 1...done + jobs.count).contains(mark) }
            if killsLeader, passes(count / 2) { try run.kill(try run.leaderOffset(), forGood: false) }
            if disks == .allShrinkLate, passes(count - count / 10) { try shrinkDisks(&run) }
            done += jobs.count
        }
    }

    /// Leaves room for the two snapshots of what is left and for the archive's usual margin.
    private func shrinkDisks(_ run: inout RoomRun) throws {
        try run.pass(milliseconds: killsLeader ? 3000 : 200)
        let machine = try run.leader().state.machine
        let free = Self.marginBytes + spareBytes + 5 * UInt64(machine.accountedBytes + machine.largeDetailsBytes + (48 << 10))
        for node in run.runningNodes { run.leave(free, freeAt: node) }
        try run.pass(milliseconds: 200)
    }

    private func checkResults(_ count: Int, at node: Int, _ run: inout RoomRun) throws {
        for id in (0..<count).map(Self.id) {
            let answers = try run.read([.job(board: Self.board, id), .flow(board: Self.board, .stored(id))], at: node)
            guard case .job(let job) = answers[0], job.result == result(of: id), !job.isPartial else {
                throw Violation("node \(node + 1) has lost the result of job \(id.low): \(answers[0].brief)")
            }
            guard case .flow(.related(let page)) = answers[1], page.jobs.map(\.details) == [details(of: id)] else {
                throw Violation("node \(node + 1) has lost the stored copy of job \(id.low): \(answers[1].brief)")
            }
        }
    }

    private func checkRepeatedPost(_ run: inout RoomRun) throws {
        let outcome = try run.write([post(0..<1)])[0]
        guard case .posted(let jobs, [true]) = outcome, jobs[0].result == result(of: jobs[0].id) else {
            throw Violation("a repeated post is not recognised: \(Response.outcome(outcome).brief)")
        }
    }

    private static func id(_ number: Int) -> JobID { JobID(high: 1, low: UInt64(number)) }

    private func post(_ numbers: Range<Int>) -> Command {
        .post(board: Self.board, jobs: numbers.map(Self.id).map { NewJob(id: $0, name: "work", details: details(of: $0)) })
    }

    private func details(of job: JobID) -> [UInt8] { Self.text(of: detailsBytes, seed: job.low) }
    private func result(of job: JobID) -> [UInt8] { Self.text(of: resultBytes, seed: ~job.low) }

    /// A JSON string that doesn't compress.
    static func text(of bytes: Int, seed: UInt64) -> [UInt8] {
        var random = SplitMix64(seed: seed)
        let quote = [UInt8(ascii: "\"")]
        return quote + (0..<bytes).map { _ in UInt8(ascii: "a") + UInt8(random.below(26)) } + quote
    }
}

extension Outcome {
    var refusal: JobboardError? { if case .refused(let error) = self { error } else { nil } }
}

extension Response {
    var brief: Substring { "\(self)".prefix(300) }
}
