import BoardState
import Consensus
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct PinnedResultsTests {
    @Test func `other boards go on while a job waits for more results than memory holds`() throws {
        var fan = try FanIn(parts: 120)
        let refusal = try fan.finishParts()
        #expect(refusal?.code == .readOnly && refusal?.message.contains("pinned results") == true)
        #expect(fan.machine.accountedBytes <= FanIn.limit && fan.machine.accountedBytes > FanIn.limit / 100 * 98)
        // Together they store twice the limit, and push most of the heavy board's results into its pins.
        for number in 0..<200 {
            let board = "other-\(number % 5)"
            try fan.consume(try fan.postAndClaim(on: board), on: board)
        }
        let own = fan.newJob()
        let other = fan.newJob()
        let exchange = Command.exchange([.post(board: "heavy", jobs: [own]), .post(board: "new", jobs: [other])])
        guard case .exchanged(let outcomes) = try fan.write(exchange), case .refused(let error) = outcomes[0] else {
            throw JobboardError(.unavailable, "the heavy board may post")
        }
        #expect(error.code == .readOnly && fan.machine.job(other.id, on: "new") != nil)
        #expect(try fan.finishParts()?.code == .readOnly)
    }

    @Test func `schedules and bulk operations of other boards go on too`() throws {
        var fan = try FanIn(parts: 120)
        _ = try fan.finishParts()
        let jobs = (0..<50).map { _ in fan.newJob(bytes: 2000) }
        try fan.write(.post(board: "other", jobs: jobs))
        #expect(fan.machine.accountedBytes > FanIn.limit && !fan.machine.isSmall(board: "other"))
        var changes = JobChanges()
        changes.tags = ["seen"]
        try fan.write(.startBulk(BulkRequest(board: "other", filter: JobFilter(), action: .set(changes))))
        try fan.write(.flow(board: "other", .setSchedule(Schedule("beat", .every(.seconds(1)), job: NewJob(name: "beat")))))
        for _ in 0..<30 { try fan.node.tick(100) }
        #expect(fan.machine.bulkOperations.map(\.state) == [.done] && fan.machine.job(jobs[49].id, on: "other")?.tags == ["seen"])
        #expect(try fan.machine.jobs(JobsQuery(board: "other", name: "beat")).jobs.count >= 2)
    }

    @Test func `the overdraft ends at its bound`() throws {
        var fan = try FanIn(parts: 120)
        _ = try fan.finishParts()
        try fan.addBacklog(on: "other")
        let overdraft = min(fan.machine.pinnedBytes, FanIn.limit / 5 + FanIn.limit / 2)
        #expect((85...90).contains((fan.machine.accountedBytes - overdraft) * 100 / FanIn.limit))
    }

    @Test func `results that fit are all stored, even if another board takes its whole overdraft meanwhile`() throws {
        var fan = try FanIn(parts: 92)
        #expect(try fan.finishParts(leaving: 6) == nil)
        try fan.addBacklog(on: "other")
        #expect(fan.machine.accountedBytes > FanIn.limit)
        #expect(try !fan.explain(FanIn.waiting).reasons.contains { $0.kind == .pinnedResults })
        #expect(try fan.finishParts() == nil)
        try fan.write(.claim(board: "heavy", job: FanIn.waiting, who: "w", leaseMilliseconds: nil))
    }

    @Test func `explain names the waiting job, and cancelling and purging it frees the memory`() throws {
        var fan = try FanIn(parts: 120)
        _ = try fan.finishParts()
        for id in [FanIn.waiting, fan.parts[0]] {
            let reason = try fan.explain(id).reasons.first { $0.kind == .pinnedResults }
            #expect(reason?.waitsFor == [FanIn.waiting])
            #expect(reason?.text?.contains("jobboard purge \(FanIn.waiting) --board heavy") == true)
        }
        try fan.write(.cancel(board: "heavy", job: FanIn.waiting))
        try fan.write(.purge(board: "heavy", job: FanIn.waiting))
        for _ in 0..<10 { try fan.node.tick() }
        #expect(fan.machine.pinnedBytes == 0)
        #expect(try fan.finishParts() == nil)
        try fan.write(.post(board: "heavy", jobs: [NewJob(name: "next")]))
    }

    @Test func `a leader that begins during a shortage gives the heavy board no new reserve`() {
        let claim = ClaimCredential(board: "heavy", job: FanIn.waiting, who: "w")
        let facts = Command.consume(claim, result: [0x31], followUps: []).facts
        var headroom = MemoryHeadroom()
        headroom.refresh(used: 0, limit: 100_000, isCurrent: false)
        headroom.refresh(used: 100_000, limit: 100_000, pinned: 50_000)
        #expect(headroom.refusal(of: facts, growth: 100, hasHeavyPins: true) != nil)
        #expect(headroom.refusal(of: facts, growth: 100) == nil)
    }
}

/// A job on the board "heavy" waits for parts whose results take a hundredth of the memory each. As with `memory_bytes` of
/// 128 MiB, the boards share half as much for complete jobs.
private struct FanIn {
    static let limit = 4 << 20
    static let resultBytes = limit / 100
    static let waiting = JobID(high: 1, low: 1)

    var node: LoneEngine
    private var lastID: UInt64 = 0
    /// Those that are claimed and not complete.
    private(set) var parts: [JobID] = []

    init(parts count: Int) throws {
        node = try LoneEngine {
            $0.limits = .withoutFiles
            $0.replica.memoryBytes = UInt64(Self.limit)
            $0.limits.completedBytes = Self.limit / 2
        }
        try node.tick()
        for _ in 0..<count { parts.append(try postAndClaim(on: "heavy", group: "parts")) }
        var sum = NewJob(id: Self.waiting, name: "sum")
        sum.afterGroup = "parts"
        try write(.post(board: "heavy", jobs: [sum]))
    }

    var machine: BoardMachine { node.engine.state.machine }

    mutating func ask(_ input: EngineInput) throws -> Response {
        try node.turn([input])
        let reply = node.takeReplies().first { $0.client == input.client }
        return try #require(reply).response
    }

    /// Throws a refusal.
    @discardableResult mutating func write(_ command: Command) throws -> Outcome {
        let input = node.write(command)
        let response = try ask(input)
        let outcome = try #require(response.commandOutcome)
        if case .refused(let error) = outcome { throw error }
        return outcome
    }

    static func text(_ bytes: Int) -> [UInt8] { [34] + [UInt8](repeating: 120, count: bytes) + [34] }

    mutating func newJob(bytes: Int = 0) -> NewJob {
        lastID += 1
        return NewJob(id: JobID(high: 2, low: lastID), name: "work", details: Self.text(bytes))
    }

    mutating func postAndClaim(on board: String, group: String? = nil) throws -> JobID {
        var job = newJob()
        job.group = group
        try write(.post(board: board, jobs: [job]))
        try write(.claim(board: board, job: job.id, who: "w", leaseMilliseconds: nil))
        return job.id
    }

    mutating func consume(_ id: JobID, on board: String) throws {
        try write(.consume(ClaimCredential(board: board, job: id, who: "w"), result: Self.text(Self.resultBytes), followUps: []))
    }

    /// Returns the refusal that has ended it early.
    mutating func finishParts(leaving: Int = 0) throws -> JobboardError? {
        do {
            while parts.count > leaving {
                try consume(parts[0], on: "heavy")
                parts.removeFirst()
            }
            return nil
        } catch let error as JobboardError {
            return error
        }
    }

    /// Posts jobs that no worker takes, until one is refused.
    mutating func addBacklog(on board: String) throws {
        for _ in 0..<1000 {
            let job = newJob(bytes: Self.resultBytes)
            do { try write(.post(board: board, jobs: [job])) } catch let error as JobboardError where error.code == .readOnly {
                return
            }
        }
        Issue.record("posts are never refused")
    }

    mutating func explain(_ id: JobID) throws -> JobExplanation {
        let input = node.request(1, .read(.explain(board: "heavy", id), fresh: true))
        guard case .explanation(let explanation) = try ask(input) else { throw JobboardError(.notFound, "no explanation") }
        return explanation
    }
}
