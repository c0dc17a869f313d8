import NodeEngine
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct OwningSessionTests {
    private static let key = sessionKey(70)

    private static func fixture(limits: BoardLimits = BoardLimits(), jobs: UInt64 = 3) -> (BoardFixture, UInt64) {
        var fixture = BoardFixture(limits: limits)
        let opened = fixture.run(.openOwningSession(key, who: "host-1", ttlMilliseconds: 5000))
        for number in 1...jobs { fixture.post(newJob(number)) }
        guard case .sessionOpened(let number) = opened else { return (fixture, 0) }
        return (fixture, number)
    }

    private static func claim(_ count: UInt32 = 1, session: SessionKey? = key) -> Command {
        .claimNext(ClaimNext(board: "default", who: "w1", count: count, session: session))
    }

    @Test func `a claim of a session has no lease and does not expire by itself`() {
        var (fixture, session) = Self.fixture()
        let job = fixture.run(Self.claim()).job
        #expect(session == 2 && job?.session == session && job?.leaseUntil == nil && job?.fence == 1)
        let other = fixture.run(
            .claim(board: "default", job: jobID(2), who: "w1", leaseMilliseconds: 100, session: Self.key)
        ).job
        #expect(other?.session == session && other?.leaseUntil == nil)
        fixture.wait(1_000_000_000)
        #expect(fixture.events.isEmpty && fixture.machine.job(jobID(1))?.state == .claimed)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `closing a session gives all its claims back at once, and no other`() {
        var (fixture, session) = Self.fixture()
        _ = fixture.run(Self.claim(2))
        _ = fixture.run(Self.claim(session: nil))
        #expect(fixture.run(.closeOwningSession(Self.key)) == .sessionClosed)
        #expect(fixture.kinds == [.abandoned, .abandoned] && fixture.events.map(\.fence) == [1, 2])
        #expect(fixture.machine.claimableCount(board: "default") == 2 && fixture.machine.job(jobID(1))?.lostClaims == 0)
        #expect(fixture.machine.job(jobID(3))?.state == .claimed && fixture.machine.liveSession(in: 0) == nil)
        #expect(fixture.run(.closeOwningSession(Self.key)) == .sessionClosed && fixture.events.isEmpty, "it is gone already")
        #expect(fixture.run(.expireSession(session)).code == .sessionExpired)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `the end of a silent session counts as a lost claim for each of its jobs`() {
        var (fixture, session) = Self.fixture()
        fixture.post(newJob(4) { $0.maxLostClaims = 1 })
        _ = fixture.run(Self.claim(4))
        #expect(fixture.run(.expireSession(session)) == .sessionClosed)
        #expect(fixture.kinds == [.leaseExpired, .leaseExpired, .leaseExpired, .leaseExpired, .trashed])
        let job = fixture.machine.job(jobID(1))
        #expect(job?.lostClaims == 1 && job?.state == .unclaimed && job?.session == nil && job?.owner == nil)
        #expect(fixture.machine.job(jobID(4))?.state == .trashed)
        #expect(fixture.machine.claimableCount(board: "default") == 0, "they wait as after a lost lease")
        fixture.wait(1000)
        #expect(fixture.machine.claimableCount(board: "default") == 3)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a job that its owner finishes or gives back leaves the session`() {
        var (fixture, session) = Self.fixture()
        _ = fixture.run(Self.claim(3))
        #expect(fixture.consume(jobID(1)).job?.state == .complete)
        #expect(fixture.abandon(jobID(2)).job?.session == nil)
        let extended = fixture.run(.extend(ClaimCredential(job: jobID(3), who: "w1", fence: 3), leaseMilliseconds: 100)).job
        #expect(extended?.session == session && extended?.leaseUntil == nil, "an extend leaves it to the session")
        #expect(fixture.machine.liveSession(in: 0)?.claims == 1)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a session that is gone can own nothing, and the refusal says which session it is`() {
        var (fixture, session) = Self.fixture()
        _ = fixture.run(.expireSession(session))
        let entity = NewEntity(kind: "worker", name: "w")
        for command in [
            Self.claim(), .claim(board: "default", job: jobID(1), who: "w", leaseMilliseconds: nil, session: Self.key),
            .register(entity, Self.key),
        ] {
            let error = fixture.run(command).error
            #expect(error?.code == .sessionExpired && error?.reason == .owningSession && error?.isOfRequestSession == false)
        }
        #expect(fixture.machine.claimableCount(board: "default") == 3)
        let again = fixture.run(.openOwningSession(Self.key, who: "host-1", ttlMilliseconds: 5000))
        #expect(again == .sessionOpened(session + 1), "a number is never used again")
    }

    @Test func `a session owns a limited number of claims, and a claim of several jobs takes what is left`() {
        var limits = BoardLimits()
        limits.sessionClaims = 3
        var (fixture, _) = Self.fixture(limits: limits, jobs: 6)
        _ = fixture.run(Self.claim(2))
        guard case .claimed(let jobs) = fixture.run(Self.claim(4)) else { return #expect(Bool(false)) }
        #expect(jobs.map(\.id) == [jobID(3)])
        #expect(fixture.run(Self.claim()).code == .overloaded && fixture.run(Self.claim(session: nil)).job?.id == jobID(4))
        _ = fixture.consume(jobID(1))
        #expect(fixture.run(Self.claim()).job?.id == jobID(5))
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a full table refuses new sessions, and a repeated opening is the same session`() {
        var limits = BoardLimits()
        limits.owningSessions = 1
        var (fixture, session) = Self.fixture(limits: limits)
        let open = Command.openOwningSession(sessionKey(71), who: "host-2", ttlMilliseconds: 5000)
        #expect(fixture.run(open).code == .overloaded)
        #expect(fixture.run(.openOwningSession(Self.key, who: "x", ttlMilliseconds: 9000)) == .sessionOpened(session))
        _ = fixture.run(.closeOwningSession(Self.key))
        #expect(fixture.run(open) == .sessionOpened(session + 1))
        #expect(fixture.run(.openOwningSession(Self.key, who: "x", ttlMilliseconds: 999)).code == .invalidArgument)
        #expect(fixture.run(.openOwningSession(Self.key, who: "x", ttlMilliseconds: 86_400_001)).code == .invalidArgument)
    }

    /// The client learns what it got, and by the fence it is refused when it tries to use that.
    @Test func `a repeated claim has its first answer, also when the session is gone`() {
        var (fixture, session) = Self.fixture()
        let call = SessionTests.call(fixture, 50, Self.claim(2))
        let first = fixture.send(call)
        _ = fixture.send(SessionTests.call(fixture, 51, .expireSession(session)))
        let again = fixture.send(call)
        #expect(first.jobCount == 2 && again.isSameAnswer(as: first) && again.job?.session == session)
        #expect(fixture.events.isEmpty && fixture.consume(jobID(1)).code == .notClaimed)
    }

    @Test func `entities are listed with their session, replaced by name, bounded, and gone with it`() {
        var limits = BoardLimits()
        limits.sessionEntities = 2
        limits.entityBytes = 60
        var (fixture, session) = Self.fixture(limits: limits)
        func register(_ name: String, board: String? = nil, _ details: String = "") -> Outcome {
            fixture.run(.register(NewEntity(kind: "worker", name: name, board: board, details: Array(details.utf8)), Self.key))
        }
        #expect(register("b", board: "mail") == .sessionOpened(session) && register("a") == .sessionOpened(session))
        #expect(register("a", "{\"n\":1}") == .sessionOpened(session), "again, with other details")
        let all = fixture.machine.entities(on: nil, after: 0, limit: 10).entities
        #expect(all.map(\.content.name) == ["a", "b"] && all.map(\.content.details.count) == [7, 0])
        #expect(all.allSatisfy { $0.session == session && $0.worker == "host-1" })
        #expect(fixture.machine.entities(on: "jobs", after: 0, limit: 10).entities.map(\.content.name) == ["a"])
        #expect(register("c").code == .overloaded, "too many of this session")
        #expect(register("a", "\"\(String(repeating: "x", count: 60))\"").code == .overloaded, "too many bytes")
        #expect(register("").code == .invalidArgument && register("a", "{").code == .invalidArgument)
        InvariantChecker(fixture.machine).checkOrStop()
        _ = fixture.run(.closeOwningSession(Self.key))
        #expect(fixture.machine.entities(on: nil, after: 0, limit: 10).entities.isEmpty && fixture.machine.entityBytes == 0)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `sessions and entities are listed page by page, by number`() {
        var fixture = BoardFixture()
        for number in 1...7 as ClosedRange<UInt64> {
            let key = sessionKey(100 + number)
            _ = fixture.run(.openOwningSession(key, who: "w\(number)", ttlMilliseconds: 5000))
            _ = fixture.run(.register(NewEntity(kind: "worker", name: "w\(number)"), key))
        }
        var found: [UInt64] = []
        var names: [String] = []
        var last: UInt64? = 0
        while let number = last {
            let page = fixture.machine.sessions(after: number, limit: 3)
            #expect(page.sessions.count <= 3)
            found += page.sessions.map(\.number)
            last = page.next
        }
        last = 0
        while let number = last {
            let page = fixture.machine.entities(on: nil, after: number, limit: 2)
            names += page.entities.map(\.content.name)
            last = page.next
        }
        #expect(found == Array(2...8) && names == (1...7).map { "w\($0)" })
    }

    @Test func `a snapshot keeps sessions with their claims and entities`() throws {
        var service = SnapshotService()
        var sequence: UInt64 = 0
        func call(_ command: Command) -> SessionCommand {
            sequence += 1
            return SessionCommand(session: 1, sequence: sequence, acknowledgedBelow: sequence, command: command)
        }
        let open = SessionCommand(
            session: 0, sequence: 0, acknowledgedBelow: 0, command: .openSession(sessionKey(1), ttlMilliseconds: 60_000))
        _ = service.apply([open, call(.openOwningSession(Self.key, who: "host-1", ttlMilliseconds: 5000))], at: 1000)
        let entity = NewEntity(kind: "worker", name: "w", board: "b", details: Array("1".utf8))
        _ = service.apply(
            [
                call(.post(board: "b", jobs: (1...4).map { newJob($0) })), call(.register(entity, Self.key)),
                call(.claimNext(ClaimNext(board: "b", who: "w", count: 3, session: Self.key))),
            ], at: 2000)
        var random = SeededRandom(seed: 7)
        let copy = try SnapshotService.read(service.bytes, cut: &random, longest: 50)
        #expect(Fingerprint.of(copy.machine) == Fingerprint.of(service.state.machine))
        #expect(copy.machine.sessions(after: 0, limit: 9) == service.state.machine.sessions(after: 0, limit: 9))
        #expect(copy.machine.entities(on: nil, after: 0, limit: 9) == service.state.machine.entities(on: nil, after: 0, limit: 9))
        service.state = copy
        let (outcomes, events) = service.apply([call(.closeOwningSession(Self.key))], at: 3000)
        #expect(outcomes == [.sessionClosed] && events.map(\.kind) == [.abandoned, .abandoned, .abandoned])
        InvariantChecker(service.state.machine).checkOrStop()
    }
}
