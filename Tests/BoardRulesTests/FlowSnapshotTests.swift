import NodeEngine
import TestSupport
import Testing

@testable import BoardRules
@testable import BoardState

/// Random commands of all kinds about groups, schedules and dependencies.
@Suite struct FlowSnapshotTests {
    private static let limits = {
        var limits = BoardLimits()
        limits.dependantsPerBlock = 2
        limits.timersPerBlock = 2
        limits.completedJobs = 5
        limits.namesAtOnce = 3
        return limits
    }()

    private struct Maker {
        var random: SeededRandom
        var last: UInt64 = 0

        mutating func job() -> NewJob {
            last += 1
            var job = newJob(last, "n\(random.below(random.chance(50) ? 2 : 24))")
            job.group = random.pick(["a", "a", "a", "ab", "b", nil])
            job.priority = random.pick([.normal, .normal, .high])
            if random.chance(25) { job.after = (0...random.below(2)).map { _ in recent() } }
            if random.chance(8), job.group != "b" { job.afterGroup = "b" }
            if job.extras?.values.isWaiting == true { job.afterFailed = random.pick(FailedDependency.allCases) }
            if random.chance(15) {
                job.key = "k\(random.below(9))"
                job.onConflict = random.pick([.same, .replace, .extendDelay])
            }
            if job.key != nil, random.chance(30) { job.keyLasts = .seconds(3) }
            if random.chance(15) { job.delay = .milliseconds(200) }
            if random.chance(10) { job.expiresAfter = .seconds(2) }
            return job
        }

        mutating func recent() -> JobID { jobID(last - min(last, UInt64(random.below(12)))) }

        mutating func command(_ machine: BoardMachine) throws -> Command {
            let board = "default"
            let states: JobStates = random.pick([[.claimed], [.claimed], [.unclaimed], [.trashed]])
            let jobs = try machine.jobs(JobsQuery(board: board, states: states, limit: 50)).jobs
            let claim = ClaimCredential(job: jobs.isEmpty ? recent() : random.pick(jobs).id, who: "w")
            var settings = BoardSettings()
            var changes = JobChanges()
            settings.retryOrder = random.pick([.last, .last, .posted])
            settings.firstBackoff = .milliseconds(80)
            changes.priority = .low
            let policy = GroupPolicy(
                running: random.pick([nil, 1, 3]), rates: random.pick([[], [.init(20, per: .seconds(1), burst: 2)]]),
                weight: random.pick([nil, 4]), order: random.pick([nil, nil, .fifo]), maxJobs: 60)
            let name = "n\(random.below(3))"
            switch random.below(20) {
            case 0...2: return .post(board: board, jobs: (0...random.below(3)).map { _ in job() })
            case 3...6:
                return .claimNext(
                    ClaimNext(board: board, who: "w", count: 2, leaseMilliseconds: 900, name: random.pick([nil, name])))
            case 7...11: return .consume(claim, result: nil, followUps: random.chance(10) ? [job()] : [])
            case 12: return .abandon(claim, delayMilliseconds: nil, failure: "no")
            case 13: return .trash(claim, reason: nil)
            case 14: return random.pick([.restore(board: board, job: claim.job), .revive(board: board, job: claim.job)])
            case 15: return random.pick([.purge(board: board, job: claim.job), .set(board: board, job: claim.job, changes)])
            case 16:
                let pattern = random.pick(["*", "a*", "a"])
                return .flow(
                    board: board,
                    random.pick([.setGroup(pattern: pattern, policy, resets: true), .deleteGroup(pattern: pattern)]))
            case 17: return .pause(PauseRequest(board: board, flow: .claims, name: name, milliseconds: 200))
            case 18: return .configure(board: board, settings, resets: false)
            default:
                let schedule = Schedule("s", .every(.seconds(1)), job: newJob(0) { $0.group = "b" }, overlap: .queueOne)
                return .flow(
                    board: board,
                    random.pick([.setSchedule(schedule), .runSchedule("s"), .runSchedule("s"), .deleteSchedule("s")]))
            }
        }
    }

    /// `body` gets the bytes of each snapshot. One state is saved and restored again and again, and must stay equal to the other.
    private func run(seed: UInt64, steps: UInt64, _ body: ([UInt8]) throws -> Void) throws {
        var maker = Maker(random: SeededRandom(seed: seed))
        var fed = SnapshotService(limits: Self.limits, rememberedEvents: 1)
        let open = Command.openSession(sessionKey(1), ttlMilliseconds: 3_600_000)
        _ = fed.apply([SessionCommand(session: 0, sequence: 1, acknowledgedBelow: 0, command: open)], at: 1000)
        var saved = fed
        for step in 1...steps {
            let call = SessionCommand(
                session: 1, sequence: step, acknowledgedBelow: step, command: try maker.command(fed.state.machine))
            let one = fed.apply([call], at: 1000 + 20 * Int64(step))
            let other = saved.apply([call], at: 1000 + 20 * Int64(step))
            try #require(one.outcomes == other.outcomes && one.events == other.events, "step \(step): \(call)")
            try InvariantChecker(fed.state.machine).check()
            guard step % 7 == 0 else { continue }
            if step % 49 == 0 { try fed.state.machine.checkRewinding(by: Int64(1 + step % 900)) }
            let bytes = saved.bytes
            try #require(bytes == fed.bytes, "step \(step)")
            saved.state = try SnapshotService.read(bytes, limits: Self.limits, rememberedEvents: 1, cut: &maker.random)
            try body(bytes)
        }
    }

    private func check(_ bytes: [UInt8]) throws {
        var decoder = SnapshotDecoder(limits: Self.limits, rememberedEvents: 1, pageBytes: 2000)
        try decoder.take(bytes)
        _ = try decoder.finishCheck()
    }

    @Test(arguments: 1...(runsProofs ? 6 : 1) as ClosedRange<UInt64>)
    func `a restored state goes on like the one that was saved`(seed: UInt64) throws {
        try run(seed: seed, steps: 1200, check)
    }

    @Test func `a changed byte is refused, or leaves a state that holds its invariants`() throws {
        var bytes = [UInt8]()
        var random = SeededRandom(seed: 7)
        var refused = 0
        try run(seed: 7, steps: 140) { bytes = $0 }
        for offset in 0..<min(bytes.count, 1500) {
            var damaged = bytes
            damaged[offset] ^= 1 << UInt8(random.below(8))
            try? check(damaged)
            if (try? SnapshotService.read(damaged, limits: Self.limits, rememberedEvents: 1, cut: &random)) == nil {
                refused += 1
            }
        }
        #expect(refused > min(bytes.count, 1500) * 9 / 10)
    }
}
