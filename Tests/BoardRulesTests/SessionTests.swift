import BoardState
import Testing

@Suite struct SessionTests {
    static func call(_ fixture: BoardFixture, _ sequence: UInt64, below: UInt64 = 0, _ command: Command) -> SessionCommand {
        SessionCommand(session: fixture.session, sequence: sequence, acknowledgedBelow: below, command: command)
    }

    @Test func `sessions are numbered from 1, and a number is never used again`() {
        var fixture = BoardFixture()
        #expect(fixture.session == 1 && fixture.openSession() == 2)
        #expect(fixture.run(.closeSession) == .sessionClosed && fixture.openSession() == 3)
        #expect(fixture.run(.closeSession).code == .sessionExpired)
    }

    @Test func `a command needs a live session, and opening one needs none`() {
        var fixture = BoardFixture()
        let post = Command.post(board: "b", jobs: [newJob(1)])
        for session in [0, 99] as [UInt64] {
            let outcome = fixture.send(SessionCommand(session: session, sequence: 1, acknowledgedBelow: 0, command: post))
            #expect(outcome.code == .sessionExpired)
        }
        let open = Command.openSession(sessionKey(9), ttlMilliseconds: 5000)
        #expect(fixture.send(Self.call(fixture, 1, open)).code == .invalidArgument)
        #expect(fixture.machine.lastPosition == 0 && fixture.machine.sessionCount == 1)
    }

    @Test func `a repeated request gets the same answer and has no second effect`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2))
        let claim = Self.call(fixture, 2, .claimNext(ClaimNext(board: "default", who: "w1")))
        let first = fixture.send(claim)
        #expect(first.job?.id == jobID(1))
        let refused = Self.call(fixture, 3, .claim(job: jobID(9), who: "w", leaseMilliseconds: nil))
        let refusal = fixture.send(refused)
        _ = fixture.send(Self.call(fixture, 4, .post(board: "default", jobs: [newJob(9)])))
        #expect(fixture.send(refused) == refusal, "a refusal stays one, although the job is there now")
        #expect(fixture.machine.foreseen(claim) == first)
        #expect(fixture.send(claim) == first && fixture.events.isEmpty)
        #expect(fixture.machine.claimableCount(board: "default") == 2)
    }

    @Test func `requests may come out of order, and each has its own answer`() {
        var fixture = BoardFixture()
        let posts = (1...6).map { number in Self.call(fixture, number, .post(board: "b", jobs: [newJob(number)])) }
        var outcomes: [UInt64: Outcome] = [:]
        for index in [3, 0, 5, 1, 4, 2] { outcomes[posts[index].sequence] = fixture.send(posts[index]) }
        for post in posts { #expect(fixture.send(post) == outcomes[post.sequence] && fixture.events.isEmpty) }
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `an acknowledged request is forgotten, and then refused`() {
        var fixture = BoardFixture()
        let first = Self.call(fixture, 1, .post(board: "b", jobs: [newJob(1)]))
        _ = fixture.send(first)
        _ = fixture.send(Self.call(fixture, 2, below: 2, .post(board: "b", jobs: [newJob(2)])))
        let late = fixture.send(first)
        #expect(late.code == .invalidArgument && late.error?.message == "request 1 of this session was already acknowledged")
        #expect(fixture.send(Self.call(fixture, 0, .closeSession)).code == .invalidArgument)
        #expect(fixture.send(Self.call(fixture, 3, below: 4, .closeSession)).code == .invalidArgument, "acknowledges itself")
        let other = fixture.send(Self.call(fixture, 2, .closeSession))
        #expect(other.error?.outcome == .unknown && fixture.machine.sessionCount == 1, "another request has the number")
    }

    @Test func `past the window the oldest answers go, and their requests can't come back`() {
        var limits = BoardLimits()
        limits.sessionWindow = 3
        var fixture = BoardFixture(limits: limits)
        let posts = (1...5).map { number in Self.call(fixture, number, .post(board: "b", jobs: [newJob(number)])) }
        for post in posts { _ = fixture.send(post) }
        #expect(posts.map { fixture.send($0).code == .invalidArgument } == [true, true, false, false, false])
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a silent session is forgotten at its time, and a command keeps it alive`() {
        var fixture = BoardFixture()
        fixture.session = fixture.openSession(ttl: 5000)
        fixture.wait(4000)
        fixture.post(newJob(1))
        #expect(fixture.machine.sessionDeadline(fixture.session)?.milliseconds == fixture.time + 5000)
        #expect(fixture.machine.nextDeadline == nil, "an idle cluster logs nothing for it")
        fixture.wait(4999)
        #expect(fixture.claim(jobID(1), lease: 60_000).job != nil)
        fixture.wait(5000)
        #expect(fixture.machine.hasSession(fixture.session), "it ends with the second in which its time is up")
        fixture.wait(1)
        #expect(fixture.claim(jobID(1)).code == .sessionExpired && fixture.machine.sessionDeadline(fixture.session) == nil)
        #expect(fixture.events.isEmpty && fixture.machine.job(jobID(1))?.state == .claimed, "its claims live on by their lease")
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a full table refuses newcomers and keeps whom it has`() {
        var limits = BoardLimits()
        limits.sessions = 3
        var fixture = BoardFixture(limits: limits)
        _ = fixture.openSession()
        _ = fixture.openSession()
        let open = SessionCommand(
            session: 0, sequence: 1, acknowledgedBelow: 0, command: .openSession(sessionKey(9), ttlMilliseconds: 60_000))
        #expect(fixture.machine.foreseen(open)?.code == .overloaded)
        #expect(fixture.send(open).code == .overloaded)
        #expect((1...3).allSatisfy { fixture.machine.sessionDeadline($0) != nil })
        #expect(fixture.run(.closeSession) == .sessionClosed && fixture.openSession() == 4)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `opening a session twice with one key is one session, also in a full table`() {
        var limits = BoardLimits()
        limits.sessions = 2
        var fixture = BoardFixture(limits: limits)
        let open = SessionCommand(
            session: 0, sequence: 1, acknowledgedBelow: 0, command: .openSession(sessionKey(9), ttlMilliseconds: 60_000))
        #expect(fixture.send(open) == .sessionOpened(2) && fixture.send(open) == .sessionOpened(2))
        #expect(fixture.machine.foreseen(open) == .sessionOpened(2) && fixture.machine.sessionCount == 2)
        #expect(fixture.machine.session(with: sessionKey(9)) == 2 && fixture.machine.session(with: sessionKey(8)) == nil)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    /// Only the leader knows who still waits for a job.
    @Test func `after a pause of the log, sessions have a minute more to be used`() {
        var fixture = BoardFixture()
        let used = fixture.openSession(ttl: 5000)
        let left = fixture.openSession(ttl: 5000)
        fixture.wait(600_000)
        #expect(fixture.machine.hasSession(used) && fixture.machine.hasSession(left))
        fixture.session = used
        for _ in 0..<15 {
            #expect(fixture.claim(jobID(9)).code == .notFound)
            fixture.wait(4000)
        }
        #expect(fixture.machine.hasSession(used) && !fixture.machine.hasSession(left))
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `if there are many, a session that has done nothing ends after a minute, whatever life it asked for`() {
        var limits = BoardLimits()
        limits.sessions = 8
        var fixture = BoardFixture(limits: limits)
        for _ in 0..<4 { _ = fixture.openSession() }
        #expect(fixture.machine.nextDeadline?.milliseconds == fixture.time + 3_600_000, "more than half of the table is full")
        let idle = fixture.openSession()
        let refused = fixture.openSession()
        let busy = fixture.openSession()
        fixture.session = refused
        #expect(fixture.claim(jobID(9)).code == .notFound)
        fixture.session = busy
        fixture.post(newJob(1))
        fixture.wait(60_000)
        #expect([idle, refused, busy].map { fixture.machine.hasSession($0) } == [false, false, true])
        fixture.wait(3_540_000)
        #expect(!fixture.machine.hasSession(busy))
        InvariantChecker(fixture.machine).checkOrStop()
    }
}
