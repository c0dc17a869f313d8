import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct ExchangeTests {
    private static func post(_ numbers: UInt64..., board: String = "default", details: Int = 0) -> Command {
        let text = details == 0 ? [] : Array("\"\(String(repeating: "x", count: details))\"".utf8)
        return .post(board: board, jobs: numbers.map { newJob($0) { $0.details = text } })
    }

    private static func next(_ count: UInt32, board: String = "default", name: String? = nil, fillsUp: Bool = false) -> Command {
        var want = ClaimNext(board: board, who: "w1", count: count, name: name)
        want.fillsUp = fillsUp
        return .claimNext(want)
    }

    /// A third machine applies the exchanges as a follower does, without their outcomes.
    @Test(arguments: [1, 2] as [UInt64]) func `an exchange does what its single commands do in order`(seed: UInt64) throws {
        var limits = BoardLimits()
        limits.dependantsPerBlock = 2
        limits.completedJobs = 8
        limits.sessionClaims = 4
        var maker = CommandMaker(seed: seed)
        var exchanging = BoardFixture(limits: limits)
        var single = exchanging
        var follower = exchanging
        var created = 0
        var refused = 0
        for step in 0..<600 {
            if maker.random.chance(40) {
                let pause = Int64(maker.random.below(400))
                exchanging.wait(pause)
                single.wait(pause)
                follower.wait(pause)
            }
            try maker.look(at: exchanging.machine)
            var command = maker.singleCommand()
            if step % 2 == 0 { command = .exchange(maker.exchange().operations.filter { !$0.fillsUp } + [maker.post()]) }
            let outcome = exchanging.run(command)
            var outcomes = [Outcome]()
            var events = [JobEvent]()
            for operation in command.operations {
                outcomes.append(single.run(operation))
                events += single.events
            }
            let expanded = zip(command.isExchange ? outcome.outcomes : [outcome], command.operations).map { $0.expanded(for: $1) }
            try #require(expanded == outcomes && exchanging.events == events, "step \(step): \(command)")
            let sequence = exchanging.sequence
            follower.events = []
            follower.machine.replay(
                SessionCommand(session: follower.session, sequence: sequence, acknowledgedBelow: sequence, command: command),
                events: &follower.events)
            try #require(follower.events == events, "step \(step): \(command)")
            created += outcome.outcomes.count { if case .created = $0 { true } else { false } }
            refused += outcome.outcomes.count { $0.error != nil }
            guard step % 20 == 0 else { continue }
            let jobs = try [exchanging, single].map { try RandomCommandTests.contents($0.machine) }
            try #require(jobs[0] == jobs[1], "step \(step)")
            try #require(Fingerprint.of(follower.machine) == Fingerprint.of(exchanging.machine))
        }
        #expect(created > 20 && refused > 20)
    }

    @Test func `a post is answered briefly if its jobs are new and stored as they were sent`() {
        var fixture = BoardFixture()
        var single = BoardFixture()
        let described = newJob(2) {
            $0.book = JobBook(uuid: jobID(9), name: "b")
            $0.tags = ["t", "a"]
            $0.traceparent = "trace"
            $0.leaseMilliseconds = 500
            $0.maxFailures = 2
            $0.maxLostClaims = 0
        }
        let brief = Command.post(board: "default", jobs: [newJob(1), described])
        let delayed = Command.post(board: "default", jobs: [newJob(3) { $0.delayMilliseconds = 5 }])
        let outcomes = fixture.run(.exchange([brief, delayed, Self.post(1, 4)])).outcomes
        #expect(outcomes.first == .created(position: 1, time: JobTimestamp(milliseconds: fixture.time)))
        #expect(outcomes.first?.expanded(for: brief) == single.run(brief))
        #expect(outcomes.map(\.duplicates) == [nil, [false], [true, false]])
    }

    @Test func `a post with a bad job is refused whole, and the other operations go on`() {
        var fixture = BoardFixture()
        let bad = Command.post(board: "default", jobs: [newJob(2), newJob(3, "")])
        let outcomes = fixture.run(.exchange([Self.post(1), bad, Self.next(5)])).outcomes
        #expect(outcomes.map(\.code) == [nil, .invalidArgument, nil] && outcomes.last?.jobs.map(\.id) == [jobID(1)])
        #expect(outcomes.compactMap(\.error) == [fixture.run(bad).error])
    }

    @Test func `claims that fill up share one count`() {
        var fixture = BoardFixture()
        _ = fixture.run(.exchange([Self.post(1, 2, board: "a"), Self.post(3, 4, 5, board: "b"), Self.post(6, 7, board: "c")]))
        let claims = [
            Self.next(3, board: "a"), Self.next(3, board: "empty", fillsUp: true), Self.next(3, board: "b", fillsUp: true),
            Self.next(3, board: "c", fillsUp: true), Self.next(1, board: "c"), Self.next(3, board: "b", fillsUp: true),
        ]
        #expect(fixture.run(.exchange(claims)).outcomes.map { $0.jobs.map(\.id.low) } == [[1, 2], [], [3], [], [6], [4, 5]])
    }

    @Test func `a retry gets the first outcomes, also where a job has come since`() {
        var fixture = BoardFixture()
        let missing = Command.claim(job: jobID(9), who: "w1", leaseMilliseconds: nil)
        let command = Command.exchange([Self.post(1), Self.next(1), Self.next(1), missing])
        let call = SessionCommand(session: fixture.session, sequence: 1, acknowledgedBelow: 1, command: command)
        let first = fixture.send(call)
        _ = fixture.send(SessionCommand(session: fixture.session, sequence: 2, acknowledgedBelow: 1, command: Self.post(9)))
        let again = fixture.send(call)
        #expect(again.isSameAnswer(as: first) && fixture.events.isEmpty)
        #expect(again.outcomes.map { $0.jobs.map(\.id.low) } == [[1], [1], [], []] && again.outcomes.last?.code == .notFound)
    }

    @Test func `an idempotency key gives another session the same outcomes`() {
        var fixture = BoardFixture()
        let name = IdempotencyKey.Name(text: ContentDigest(high: 1, low: 1))
        let key = IdempotencyKey(name: name, content: ContentDigest(high: 0, low: 1))
        let command = Command.exchange([Self.next(1), Self.post(1, 2), Self.next(1)])
        let first = fixture.run(command, key: key)
        fixture.session = fixture.openSession()
        #expect(fixture.run(command, key: key).isSameAnswer(as: first) && fixture.events.isEmpty)
        let other = IdempotencyKey(name: name, content: ContentDigest(high: 0, low: 2))
        #expect(fixture.run(.exchange([Self.post(3)]), key: other).code == .idempotencyKeyReused)
    }

    @Test(arguments: [false, true]) func `a full answer refuses the rest without an effect`(byWhatIsKept: Bool) {
        var limits = BoardLimits()
        if byWhatIsKept { limits.exchangeKeptBytes = 2 * StateCost.retained + 1 } else { limits.exchangeBytes = 2900 }
        var fixture = BoardFixture(limits: limits)
        _ = fixture.run(Self.post(1, 2, 3, 4, 5, details: 1000))
        let command = Command.exchange(Array(repeating: Self.next(1), count: 4) + [Self.post(6)])
        let call = SessionCommand(session: fixture.session, sequence: 2, acknowledgedBelow: 2, command: command)
        let first = fixture.send(call)
        #expect(first.outcomes.map(\.code) == [nil, nil, nil, .overloaded, .overloaded])
        #expect(first.outcomes.suffix(2).allSatisfy { $0.error?.reason == .exchangeFull && $0.error?.outcome == .notApplied })
        #expect(fixture.kinds == [.claimed, .claimed, .claimed])
        #expect(fixture.send(call).isSameAnswer(as: first))
    }

    @Test func `the answer to a retry fits into a frame, and its claims keep their details`() {
        var fixture = BoardFixture()
        let size = 250_000
        let posts = (1...22).map { Self.post($0, details: size) }
        let call = SessionCommand(
            session: fixture.session, sequence: 1, acknowledgedBelow: 1, command: .exchange(posts + [Self.next(100)]))
        let first = fixture.send(call)
        let again = fixture.send(call)
        let isSame = again.isSameAnswer(as: first)
        #expect(isSame && again.answerBytes <= fixture.machine.limits.answerBytes)
        #expect(again.claimedJobs.map(\.detailsBytes) == Array(repeating: size + 2, count: 17))
    }

    @Test func `a claim does not wait for a large index of names`() {
        var limits = BoardLimits()
        limits.namesAtOnce = 1
        var fixture = BoardFixture(limits: limits)
        let named = Self.next(1, name: "n")
        let outcomes = fixture.run(.exchange([Self.post(1, 2, 3), named, named, Self.next(1)])).outcomes
        #expect(outcomes.map(\.code) == [nil, .overloaded, .overloaded, nil])
        _ = fixture.machine.buildNameIndexes(records: 100)
        #expect(fixture.run(.exchange([named])).claimedJobs.map(\.id) == [jobID(2)])
    }

    @Test(arguments: [0, 2049]) func `too few or too many operations are refused whole`(count: Int) {
        var fixture = BoardFixture()
        #expect(fixture.run(.exchange(Array(repeating: Self.post(1), count: count))).code == .invalidArgument)
        #expect(fixture.machine.lastPosition == 0)
    }

    @Test func `an unstarted claim does not count, and its event says so`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        #expect(fixture.abandon(jobID(1)).job?.claims == 1 && fixture.events.map(\.failure) == [nil])
        let fence = fixture.claim(jobID(1)).job?.fence
        let abandon = Command.abandonUnstarted(ClaimCredential(job: jobID(1), who: "w1", fence: fence), delayMilliseconds: 500)
        let job = fixture.run(abandon).job
        #expect(job?.claims == 1 && job?.failures == 0 && job?.lastFailure == nil)
        #expect(job?.notBefore?.milliseconds == fixture.time + 500)
        #expect(fixture.kinds == [.abandoned] && fixture.events.map(\.failure) == [JobEvent.unstarted])
        #expect(fixture.run(abandon).code == .notClaimed && fixture.machine.job(jobID(1))?.claims == 1)
    }
}

extension Command {
    fileprivate var fillsUp: Bool { if case .claimNext(let want) = self { want.fillsUp } else { false } }
}
