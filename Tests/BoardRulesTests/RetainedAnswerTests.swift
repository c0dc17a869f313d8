import NodeEngine
import Testing

@testable import BoardRules
@testable import BoardState

/// The outcomes that a session keeps, and the answers to retries that are made from them.
@Suite struct RetainedAnswerTests {
    private static let large = Array("\"\(String(repeating: "x", count: (256 << 10) - 2))\"".utf8)

    private func call(_ fixture: BoardFixture, _ sequence: UInt64, _ command: Command) -> SessionCommand {
        SessionTests.call(fixture, sequence, command)
    }

    @Test func `answers to extend, abandon and consume come without details and result`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.details = Array("[1]".utf8) })
        _ = fixture.claim(jobID(1))
        let extended = fixture.run(.extend(ClaimCredential(job: jobID(1), who: "w1"), leaseMilliseconds: 5000)).job
        #expect(extended?.details == [] && extended?.state == .claimed && extended?.isPartial == false)
        #expect(fixture.abandon(jobID(1)).job?.details == [])
        #expect(fixture.claim(jobID(1)).job?.details == Array("[1]".utf8))
        let consumed = fixture.consume(jobID(1), result: "[2]").job
        #expect(consumed?.details == [] && consumed?.result == nil && consumed?.state == .complete)
        #expect(fixture.machine.job(jobID(1))?.result == Array("[2]".utf8))
    }

    @Test func `a claim that is asked for again shows its own fence and lease, with the job as it stands`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.details = Array("[1]".utf8) })
        let claim = call(fixture, 2, .claim(job: jobID(1), who: "w1", leaseMilliseconds: 1000))
        let first = fixture.send(claim)
        fixture.wait(1000)
        fixture.wait(1000)
        _ = fixture.send(call(fixture, 3, .claim(job: jobID(1), who: "w2", leaseMilliseconds: nil)))
        let again = fixture.send(claim)
        #expect(again.isSameAnswer(as: first))
        let job = try #require(again.job)
        #expect(job.owner == "w1" && job.fence == first.job?.fence && job.leaseUntil == first.job?.leaseUntil)
        #expect(job.details == Array("[1]".utf8) && job.claims == 2 && !job.isPartial)
    }

    @Test func `an answer whose job is complete or forgotten is given again in part, and says so`() throws {
        var limits = BoardLimits()
        limits.completedJobs = 1
        var fixture = BoardFixture(limits: limits)
        let post = call(fixture, 1, .post(board: "default", jobs: [newJob(1) { $0.details = [0x31] }, newJob(2)]))
        let posted = fixture.send(post)
        let claim = call(fixture, 2, .claim(job: jobID(1), who: "w1", leaseMilliseconds: nil))
        let claimed = fixture.send(claim)
        let consume = call(fixture, 3, .consume(ClaimCredential(job: jobID(1), who: "w1"), result: [0x32], followUps: []))
        let consumed = fixture.send(consume)
        var again = try #require(fixture.send(claim).job)
        #expect(again.isPartial && again.details == [] && again.state == .claimed && again.fence == claimed.job?.fence)
        _ = fixture.send(call(fixture, 4, .claim(job: jobID(2), who: "w1", leaseMilliseconds: nil)))
        _ = fixture.send(call(fixture, 5, .consume(ClaimCredential(job: jobID(2), who: "w1"), result: nil, followUps: [])))
        #expect(fixture.machine.job(jobID(1)) == nil)
        for (request, answer) in [(post, posted), (claim, claimed), (consume, consumed)] {
            let repeated = fixture.send(request)
            #expect(repeated.isSameAnswer(as: answer) && fixture.events.isEmpty)
            again = try #require(repeated.job)
            #expect(again.isPartial && again.id == jobID(1) && again.name == "")
        }
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `an answer about a job that is gone says so, and what the request did`() {
        var fixture = BoardFixture()
        let post = call(fixture, 1, .post(board: "default", jobs: [newJob(1), newJob(2)]))
        let claim = call(fixture, 2, .claim(job: jobID(1), who: "w1", leaseMilliseconds: 1000))
        let posted = fixture.send(post)
        let claimed = fixture.send(claim)
        let trash = call(fixture, 3, .trash(ClaimCredential(job: jobID(1), who: "w1"), reason: nil))
        let purge = call(fixture, 4, .purge(board: "default", job: jobID(1)))
        #expect(fixture.send(trash).job?.isGone == false && fixture.send(purge).job?.name == "n")
        for (request, answer) in [(post, posted), (claim, claimed)] {
            let again = fixture.send(request)
            #expect(again.isSameAnswer(as: answer) && again.job?.isGone == true)
        }
        #expect(fixture.send(claim).job?.fence == claimed.job?.fence && fixture.send(claim).job?.owner == "w1")
        #expect([trash, purge].map { fixture.send($0).job?.state } == [.trashed, .trashed])
        #expect([trash, purge].allSatisfy { fixture.send($0).job?.isGone == true })
        #expect(fixture.send(post).jobs.map(\.isGone) == [true, false])
    }

    @Test func `a job that has grown too large for the answer lacks what is large, and is not gone`() {
        var limits = BoardLimits.withoutFiles
        limits.answerBytes = 2000
        var fixture = BoardFixture(limits: limits)
        let post = call(fixture, 1, .post(board: "default", jobs: [newJob(1) { $0.key = "k" }, newJob(2)]))
        _ = fixture.send(post)
        let replacement = newJob(3) {
            $0.key = "k"
            $0.onConflict = .replace
            $0.details = Self.large
        }
        #expect(fixture.send(call(fixture, 2, .post(board: "default", jobs: [replacement]))).job?.details == Self.large)
        let jobs = fixture.send(post).jobs
        #expect(jobs.map(\.isGone) == [false, false] && jobs.map(\.isPartial) == [true, false])
        #expect(jobs[0].name == "n" && jobs[0].details == [] && jobs[0].position == 1)
    }

    /// This once took 44 MiB of memory and 1 GiB in each snapshot, which then could not be loaded.
    @Test func `a session that never acknowledges and extends a large job forever costs little`() throws {
        var fixture = SnapshotService(limits: BoardLimits())
        let job = newJob(1) { $0.details = Self.large }
        _ = fixture.apply(
            [
                SessionCommand(
                    session: 0, sequence: 0, acknowledgedBelow: 0, command: .openSession(sessionKey(1), ttlMilliseconds: 60_000))
            ],
            at: 1000)
        var commands: [Command] = [
            .post(board: "default", jobs: [job]), .claim(job: job.id, who: "w", leaseMilliseconds: nil),
        ]
        commands += Array(repeating: .extend(ClaimCredential(job: job.id, who: "w"), leaseMilliseconds: nil), count: 4090)
        let calls = commands.enumerated().map {
            SessionCommand(session: 1, sequence: UInt64($0 + 1), acknowledgedBelow: 1, command: $1)
        }
        _ = fixture.apply(calls, at: 2000)
        #expect(fixture.state.machine.accountedBytes < 1 << 20)
        let saved = fixture.bytes
        #expect(saved.count < 1 << 20)
        var cuts = SeededRandom(seed: 1)
        let loaded = try SnapshotService.read(saved, limits: BoardLimits(), cut: &cuts)
        #expect(Fingerprint.of(loaded.machine) == Fingerprint.of(fixture.state.machine))
    }

    @Test func `a session keeps a bounded number of bytes, and loses its lowest answers first`() {
        var limits = BoardLimits()
        limits.sessionBytes = 3 * StateCost.retained
        var fixture = BoardFixture(limits: limits)
        let posts = (1...5).map { number in call(fixture, number, .post(board: "b", jobs: [newJob(number)])) }
        for post in posts { _ = fixture.send(post) }
        #expect(posts.map { fixture.send($0).error?.outcome } == [.unknown, .unknown, nil, nil, nil])
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `the largest post and the largest claim fit once into what a session keeps`() {
        let limits = BoardLimits()
        #expect(StateCost.retained + (limits.postJobs - 1) * StateCost.retainedJob <= limits.sessionBytes)
        #expect(StateCost.retained + (Int(limits.claimCount) - 1) * StateCost.retainedClaim <= limits.sessionBytes)
        #expect(limits.sessionWindow * StateCost.retained <= limits.sessionBytes)
        #expect(limits.sessions * 1024 <= limits.retainedBytes)
    }

    @Test func `all sessions together keep a bounded number of bytes: one that keeps most loses its lowest answers`() {
        var limits = BoardLimits()
        limits.retainedBytes = 8192
        var fixture = BoardFixture(limits: limits)
        let sessions = [fixture.session, fixture.openSession(), fixture.openSession()]
        var number: UInt64 = 0
        func post(_ session: UInt64, _ sequence: UInt64) {
            number += 1
            let command = Command.post(board: "b", jobs: [newJob(number)])
            _ = fixture.send(SessionCommand(session: session, sequence: sequence, acknowledgedBelow: 0, command: command))
        }
        func kept(_ session: UInt64) -> Int {
            fixture.machine.sessions[fixture.machine.sessions.slot(of: session)!].kept.count
        }
        for sequence in 1...10 as ClosedRange<UInt64> { post(sessions[0], sequence) }
        for sequence in 1...5 as ClosedRange<UInt64> { post(sessions[1], sequence) }
        for sequence in 1...500 as ClosedRange<UInt64> { post(sessions[2], sequence) }
        #expect(kept(sessions[0]) == 10 && kept(sessions[1]) == 5 && kept(sessions[2]) == 8192 / StateCost.retained - 15)
        #expect(fixture.machine.sessions.keptBytes <= limits.retainedBytes)
        InvariantChecker(fixture.machine).checkOrStop()
        fixture.session = sessions[2]
        fixture.sequence = 500
        _ = fixture.run(.closeSession)
        InvariantChecker(fixture.machine).checkOrStop()
        #expect(fixture.machine.sessions.keptBytes == 15 * StateCost.retained)
    }
}
