import NodeEngine
import TestSupport
import Testing

@testable import BoardRules
@testable import BoardState

/// Workers go on while cascades run, which the model leaves out.
@Suite struct CascadeTests {
    /// Applies each command in a block of its own, and can go on from a snapshot.
    private struct Node {
        private let limits: BoardLimits
        private var service: SnapshotService
        private var call = SessionCommand(
            session: 0, sequence: 0, acknowledgedBelow: 0, command: .openSession(sessionKey(1), ttlMilliseconds: 3_600_000))

        init(limits: BoardLimits) {
            self.limits = limits
            service = SnapshotService(limits: limits, rememberedEvents: 1)
            _ = service.apply([call], at: 1000)
        }

        var machine: BoardMachine { service.state.machine }

        @discardableResult
        mutating func run(_ command: Command) throws -> Outcome {
            call = SessionCommand(session: 1, sequence: call.sequence + 1, acknowledgedBelow: call.sequence + 1, command: command)
            return try repeatLast()
        }

        mutating func repeatLast() throws -> Outcome {
            let outcome = service.apply([call], at: 1000 + Int64(call.sequence)).outcomes[0]
            try InvariantChecker(machine).check()
            return outcome
        }

        mutating func reload(_ random: inout SeededRandom) throws {
            let bytes = service.bytes
            service.state = try SnapshotService.read(bytes, limits: limits, rememberedEvents: 1, cut: &random)
            let again = service.bytes
            #expect(again == bytes)
        }
    }

    /// Job 1, `count` jobs after it in group `map`, and as many after that group in group `reduce`.
    private static func workflow(_ count: UInt64) -> [NewJob] {
        let map = (2...(count + 1)).map { number in
            newJob(number) {
                $0.after = [jobID(1)]
                $0.group = "map"
            }
        }
        let reduce = (2...(count + 1)).map { number in
            newJob(count + number) {
                $0.afterGroup = "map"
                $0.group = "reduce"
            }
        }
        return [newJob(1)] + map + reduce
    }

    @Test(arguments: 1...(runsAllTests ? 24 : 4) as ClosedRange<UInt64>)
    func `each job runs once and after all its parents, however cancels, restores and workers meet`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var limits = BoardLimits()
        limits.dependantsPerBlock = 1 + Int(seed % 3)
        limits.completedJobs = 2
        var node = Node(limits: limits)
        let jobs = Self.workflow(8) + [newJob(18) { $0.afterGroup = "reduce" }, newJob(19, after: [2, 1])]
        var parents: [UInt64: [UInt64]] = [1: [], 18: Array(10...17), 19: [2, 1]]
        for number in 2...17 as ClosedRange<UInt64> { parents[number] = number <= 9 ? [1] : Array(2...9) }
        try node.run(.post(board: "default", jobs: jobs))
        try node.run(.cancel(board: "default", job: jobID(1)))
        var held: [JobID] = []
        var cancelled: [JobID] = [jobID(1)]
        var done: [UInt64] = []
        var cancels = 3
        for _ in 0..<1000 where done.count < jobs.count {
            if random.chance(10) { try node.reload(&random) }
            var command = Command.claimNext(ClaimNext(board: "default", who: "w", count: UInt32(1 + random.below(3))))
            if !cancelled.isEmpty, random.chance(15) {
                command = .revive(board: "default", job: cancelled.removeFirst())
            } else if !held.isEmpty, cancels > 0, random.chance(10) {
                let id = held.removeLast()
                cancelled.append(id)
                command = .cancel(board: "default", job: id)
                cancels = cancels - 1
            } else if !held.isEmpty, random.chance(70) {
                let id = held.remove(at: random.below(held.count))
                done.append(id.low)
                command = .consume(ClaimCredential(job: id, who: "w"), result: nil, followUps: [])
            }
            let outcome = try node.run(command)
            try #require(outcome.error == nil, "\(command)")
            for job in outcome.jobs {
                let found = node.machine.parents(of: job.id, on: "default")
                #expect(found?.filter { $0.state == .complete }.map(\.id.low) == parents[job.id.low], "job \(job.id.low)")
                held.append(job.id)
            }
        }
        #expect(done.sorted() == jobs.map(\.id.low))
        for _ in 0..<40 { try node.run(.claimNext(ClaimNext(board: "default", who: "w"))) }
        #expect(node.machine.maxPinnedJobs == 0 && node.machine.deferred.isEmpty)
    }

    @Test func `trashing and restoring a workflow takes blocks in proportion to its size`() {
        var board = BoardFixture(changing: { $0.dependantsPerBlock = 10 })
        #expect(board.run(.post(board: "default", jobs: Self.workflow(150))).error == nil)
        board.trash(1)
        var blocks = board.settle()
        #expect(board.machine.count(board: "default", state: .trashed) == 301)
        board.revive(jobID(1))
        while board.machine.count(board: "default", state: .complete) < 301, blocks < 1000 {
            for job in board.next(1000) { _ = board.consume(job.id) }
            board.wait(1)
            blocks += 1
        }
        // At most three visits for each job, ten to a block.
        #expect(blocks <= 100)
    }

    @Test(arguments: [false, true]) func `a bulk retry brings dependants back on request`(includesDependants: Bool) throws {
        var board = BoardFixture()
        board.post(newJob(1, "root"), newJob(2, after: [1]), newJob(3, after: [2]), newJob(4, after: [1]))
        board.trash(1)
        board.cancel(jobID(4))
        var want = BulkRequest(board: "default", filter: JobFilter([.name("root")]), action: .retry)
        want.includesDependants = includesDependants
        let operation = try #require(board.run(.startBulk(want)).bulk)
        _ = board.run(.stepBulk(operation.id, changes: 10))
        #expect(board.machine.count(board: "default", state: .trashed) == (includesDependants ? 1 : 3))
        #expect(board.job(4)?.lastFailure == "cancelled")
    }

    @Test func `a refusal that is stored as its reason is the same after a snapshot`() throws {
        var random = SeededRandom(seed: 1)
        var limits = BoardLimits()
        limits.completedJobs = 0
        limits.pinnedJobs = 1
        var node = Node(limits: limits)
        try node.run(.post(board: "default", jobs: [newJob(1), newJob(2, after: [1])]))
        try node.run(.claim(job: jobID(1), who: "w", leaseMilliseconds: nil))
        try node.run(.consume(ClaimCredential(job: jobID(1), who: "w"), result: nil, followUps: []))
        let cases: [(Command, StoredRefusal.Kind)] = [
            (.cancel(board: "default", job: jobID(1)), .cancelComplete),
            (.post(board: "default", jobs: [newJob(3)]), .tooManyPins),
        ]
        for (command, kind) in cases {
            let first = try node.run(command)
            try node.reload(&random)
            let again = try node.repeatLast()
            #expect(again == first && again.error?.stored?.kind == kind)
        }
    }
}
