import BoardState
import Consensus
import EventLog
import Testing
import WireFormat

@testable import NodeEngine

/// An id that a user chose makes one job, also once that has left memory.
@Suite struct ChosenIDTests {
    private static let one = [ArchiveOptions(maxBytes: 1 << 20)]

    private static func job(_ number: Int, details: String = "{}") -> NewJob {
        NewJob(id: ArchiveCluster.id(number), name: "work", details: Array(details.utf8))
    }

    private static func post(_ numbers: Int...) -> Command { .post(board: "default", jobs: numbers.map { job($0) }) }

    private static func claim(_ number: Int) -> ClaimCredential {
        ClaimCredential(board: "default", job: ArchiveCluster.id(number), who: "w")
    }

    @Test func `a post finds the job in the archive, and gets its result`() throws {
        var cluster = try ArchiveCluster(Self.one)
        try cluster.finish(0..<6)
        let repeated = try cluster.chosen(Self.post(0))
        #expect(repeated.duplicates == [true] && repeated.jobs.map(\.state) == [.complete])
        #expect(repeated.jobs.map(\.result) == [Array("\"first 0 \"".utf8)] && repeated.jobs.map(\.isGone) == [false])
        var dependant = Self.job(11)
        dependant.after = [ArchiveCluster.id(1)]
        let mixed = try cluster.chosen(.post(board: "default", jobs: [Self.job(1), Self.job(10), Self.job(5), dependant]))
        #expect(mixed.duplicates == [true, false, true, false] && cluster.jobsEverPosted == 8)
    }

    @Test func `other details are refused, and a purge frees the id`() throws {
        var cluster = try ArchiveCluster(Self.one)
        try cluster.finish(0..<6)
        let other = try cluster.chosen(.post(board: "default", jobs: [Self.job(0, details: "[]")]))
        #expect(other.refusal?.code == .duplicate)
        try cluster.write(.purge(board: "default", job: ArchiveCluster.id(0)))
        let purged = try cluster.chosen(Self.post(0))
        let elsewhere = try cluster.chosen(.post(board: "other", jobs: [Self.job(1)]))
        #expect(purged.duplicates == [false] && elsewhere.duplicates == [false])
    }

    @Test func `an id that a library made is not looked up, nor is any before format 7`() throws {
        var job = Self.job(10)
        job.markIDAsMadeUp()
        for (format, job) in [(DataFormat.newest, job), (.six, Self.job(10))] {
            var cluster = try ArchiveCluster(Self.one, format: format) { $0.newestFormat = format }
            try cluster.finish(0..<6)
            let posted = try cluster.chosen(.post(board: "default", jobs: [job]))
            #expect(posted.duplicates == [false] && cluster.nodes[0].lookups == 0)
        }
    }

    @Test func `follow-ups and children find their jobs too`() throws {
        var cluster = try ArchiveCluster(Self.one)
        try cluster.finish(0..<6)
        try cluster.post(10)
        try cluster.write(.claim(board: "default", job: ArchiveCluster.id(10), who: "w", leaseMilliseconds: nil))
        let step = NewStep("call", .child(Self.job(0), isDetached: false))
        _ = try cluster.chosen(.workflow(.record(StepRequest(Self.claim(10), steps: [step]))))
        let caller = cluster.nodes[0].engine.state.machine.job(ArchiveCluster.id(10), on: "default")
        #expect(caller?.steps.map(\.state) == [.done])
        let consumed = try cluster.chosen(.consume(Self.claim(10), result: nil, followUps: [Self.job(1)]))
        #expect(consumed.jobs.map(\.followUps) == [[ArchiveCluster.id(1)]] && cluster.jobsEverPosted == 7)
    }

    @Test func `a job that comes and leaves memory during the look-up is found`() throws {
        var cluster = try ArchiveCluster(Self.one)
        try cluster.finish(0..<6)
        cluster.nodes[0].stallsAtLookup = true
        let request = try cluster.sendWithChosenIDs(Self.post(10))
        try cluster.finish(10..<16)
        try cluster.resume(0)
        let answer = try cluster.answer(request)
        #expect(answer.duplicates == [true] && cluster.jobsEverPosted == 12)
    }

    @Test func `a job that leaves memory before the post is applied is found`() throws {
        var cluster = try ArchiveCluster(Self.one)
        for number in 0..<6 {
            try cluster.post(number)
            try cluster.write(.claim(board: "default", job: ArchiveCluster.id(number), who: "w", leaseMilliseconds: nil))
        }
        let consumes = (0..<6).map { Command.consume(Self.claim($0), result: nil, followUps: []) }
        let answer = try cluster.chosen(.exchange(consumes + [Self.post(0)]))
        #expect(answer.duplicates == [true] && cluster.jobsEverPosted == 6)
    }

    @Test func `a peer's archive answers, and without it the post must be repeated`() throws {
        var cluster = try ArchiveCluster()
        let holder = cluster.followers[0]
        try cluster.without([0, 1, 2].filter { $0 != holder }) { try $0.finish(0..<6) }
        let found = try cluster.chosen(Self.post(0))
        cluster.nodes[holder].isDown = true
        let refused = try cluster.chosen(Self.post(1))
        #expect(found.duplicates == [true] && refused.refusal?.code == .unavailable && refused.refusal?.outcome == .notApplied)
        var madeUp = Self.job(10)
        madeUp.markIDAsMadeUp()
        let exchange = try cluster.chosen(.exchange([Self.post(1), .post(board: "default", jobs: [madeUp])]))
        #expect(exchange.refusal?.reason == .archive && cluster.jobsEverPosted == 7)
    }

    @Test func `a client can't say what the leader has found`() throws {
        var cluster = try ArchiveCluster(Self.one)
        var job = Self.job(0)
        job.earlierRun = EarlierRun(position: 1, hasOtherContent: false)
        let answer = try cluster.chosen(.exchange([.post(board: "default", jobs: [job])]))
        #expect(answer.refusal?.code == .forbidden)
    }

    /// Posts of a few ids meet consumes, a disk that hangs, and new leaders.
    @Test(arguments: 1...4 as ClosedRange<UInt64>) func `no chosen id ever has two jobs`(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var cluster = try ArchiveCluster()
        var sent: Set<Int> = []
        for round in 0..<60 {
            try cluster.wait { $0.leader != nil }
            let leader = try #require(cluster.leader)
            let numbers = (0..<2).map { _ in Int(random.below(UInt64(4 + round / 2))) }
            sent.formUnion(numbers)
            cluster.nodes[leader].stallsAtLookup = random.below(3) == 0
            let posts = numbers.map { Self.post($0) }
            _ = try cluster.sendWithChosenIDs(random.below(2) == 0 ? .exchange(posts) : Self.post(numbers[0], numbers[1]))
            for number in sent.sorted() where random.below(2) == 0 {
                let job = cluster.nodes[leader].engine.state.machine.job(ArchiveCluster.id(number), on: "default")
                if job?.state == .unclaimed { try cluster.consume(number) }
            }
            if round % 20 == 10 {
                cluster.nodes[leader].isDown = true
                try cluster.wait { $0.leader != nil }
                cluster.nodes[leader].isDown = false
                try cluster.pass(500)
            }
            if random.below(2) == 0 { for node in 0..<3 { try cluster.resume(node) } }
        }
        for node in 0..<3 {
            cluster.nodes[node].stallsAtLookup = false
            try cluster.resume(node)
        }
        for number in sent.sorted() { _ = try cluster.chosen(Self.post(number)) }
        #expect(cluster.jobsEverPosted == sent.count)
    }
}

extension ArchiveCluster {
    fileprivate mutating func chosen(_ command: Command) throws -> Response {
        let request = try sendWithChosenIDs(command)
        return try answer(request)
    }

    fileprivate var jobsEverPosted: Int {
        JobState.allCases.reduce(0) { $0 + nodes[leader ?? 0].engine.state.machine.totals(state: $1) }
    }
}

extension Response {
    private var outcomes: [Outcome] {
        if case .exchanged(let outcomes)? = commandOutcome { outcomes } else { commandOutcome.map { [$0] } ?? [] }
    }

    fileprivate var jobs: [Job] {
        var jobs: [Job] = []
        forEachJob { jobs.append($0) }
        return jobs
    }

    fileprivate var duplicates: [Bool] {
        outcomes.flatMap { outcome -> [Bool] in if case .posted(_, let duplicates) = outcome { duplicates } else { [] } }
    }

    fileprivate var refusal: JobboardError? {
        for case .refused(let error) in outcomes { return error }
        return failure
    }
}
