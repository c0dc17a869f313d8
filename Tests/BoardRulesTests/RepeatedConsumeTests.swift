import Testing

@testable import BoardRules
@testable import BoardState

/// A worker that lost the answer to its consume asks again, perhaps as another process.
@Suite struct RepeatedConsumeTests {
    private let details = Array("[1]".utf8)

    private func consume(_ number: UInt64, fence: UInt64 = 1, _ followUps: NewJob...) -> Command {
        .consume(ClaimCredential(job: jobID(number), who: "w1", fence: fence), result: nil, followUps: followUps)
    }

    /// A board with a claimed job 1 and unclaimed jobs with keys.
    private func begun(_ others: NewJob..., limits: BoardLimits = BoardLimits()) -> BoardFixture {
        var fixture = BoardFixture(limits: limits)
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        for job in others { fixture.post(job) }
        return fixture
    }

    @Test(arguments: [KeyConflict.replace, .extendDelay])
    func `it succeeds again if its follow-up has changed another job, and changes nothing`(conflict: KeyConflict) {
        var fixture = begun(newJob(2) { $0.key = "k" })
        let followUp = newJob(3) {
            $0.key = "k"
            $0.onConflict = conflict
            $0.details = details
            $0.delay = .seconds(5)
        }
        let first = fixture.run(consume(1, followUp))
        #expect(first.job?.followUps == [jobID(2)] && fixture.events.count == 2)
        // What has become of that job makes no difference.
        fixture.wait(5000)
        _ = fixture.claim(jobID(2))
        #expect(fixture.run(consume(1, followUp)) == first && fixture.events.isEmpty)
        _ = fixture.consume(jobID(2))
        _ = fixture.run(.purge(board: "default", job: jobID(2)))
        fixture.session = fixture.openSession()
        #expect(fixture.run(consume(1, followUp)) == first && fixture.events.isEmpty)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `it succeeds again when its follow-ups are gone`() {
        var fixture = begun()
        let first = fixture.run(consume(1, newJob(2), newJob(3)))
        for number in [2, 3] as [UInt64] {
            _ = fixture.run(.trash(ClaimCredential(job: jobID(number), who: "w1"), reason: nil))
            _ = fixture.run(.purge(board: "default", job: jobID(number)))
        }
        #expect(fixture.run(consume(1, newJob(2), newJob(3))) == first && first.job?.followUps == [2, 3].map(jobID))
        #expect(fixture.machine.count(board: "default", state: nil) == 0)
    }

    /// It would seem to be posted.
    @Test func `with another follow-up it is refused`() {
        var fixture = begun(newJob(9) { $0.key = "k" })
        #expect(fixture.run(consume(1, newJob(2) { $0.details = details })).error == nil)
        let others = [
            consume(1, newJob(4)), consume(1, newJob(2)), consume(1, newJob(2) { $0.details = details }, newJob(4)),
            consume(
                1,
                newJob(4) {
                    $0.key = "k"
                    $0.onConflict = .replace
                }),
        ]
        for other in others { #expect(fixture.run(other).code == .notClaimed) }
        #expect(fixture.run(consume(1)).job?.followUps == [], "it asks for none")
        #expect(fixture.run(consume(1, newJob(4) { $0.key = "k" })).job?.followUps == [jobID(9)], "a post would change nothing")
        #expect(fixture.run(consume(1, fence: 2, newJob(2) { $0.details = details })).code == .notClaimed)
    }

    @Test func `the answer names a job for each follow-up, new or not`() {
        var fixture = begun(newJob(2), newJob(3) { $0.key = "k" })
        let answer = fixture.run(
            consume(
                1, newJob(4), newJob(2), newJob(5) { $0.key = "k" }, newJob(6) { $0.key = "new" }, newJob(7) { $0.key = "new" }))
        #expect(answer.job?.followUps == [4, 2, 3, 6, 6].map(jobID))
        #expect(fixture.machine.job(jobID(1))?.followUps == answer.job?.followUps)
        #expect(fixture.run(.purge(board: "default", job: jobID(1))).job?.followUps == [])
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `under an idempotency key the answer names the follow-ups after the job is forgotten`() {
        var limits = BoardLimits()
        limits.completedJobs = 0
        var fixture = begun(limits: limits)
        let key = IdempotencyKey(name: .init(text: ContentDigest(high: 1, low: 1)), content: ContentDigest(high: 2, low: 2))
        let first = fixture.run(consume(1, newJob(2), newJob(3)), key: key)
        // Its follow-ups pin it.
        fixture.purge(1)
        #expect(fixture.machine.job(jobID(1)) == nil)
        fixture.session = fixture.openSession()
        // The client gives new jobs other random ids.
        let again = fixture.run(consume(1, newJob(4), newJob(5)), key: key)
        #expect(again.isSameAnswer(as: first) && again.job?.followUps == [2, 3].map(jobID) && again.job?.isGone == true)
        #expect(fixture.run(consume(1, newJob(4)), key: key).code == .idempotencyKeyReused)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    /// The follow-ups' ids count, or keys could push out others that are too young.
    @Test func `many follow-ups need room among the idempotency keys`() {
        var limits = BoardLimits()
        limits.idempotencyBytes = StateCost.idempotencyKey + 2 * StateCost.retainedJob
        var fixture = begun(limits: limits)
        let key = IdempotencyKey(name: .init(text: ContentDigest(high: 1, low: 1)), content: ContentDigest(high: 2, low: 2))
        #expect(fixture.run(consume(1, newJob(2), newJob(3), newJob(4)), key: key).code == .overloaded)
        #expect(fixture.run(consume(1, newJob(2), newJob(3)), key: key).error == nil)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `it is recognised after a snapshot was loaded, and so is a retry`() throws {
        var service = SnapshotService()
        let open = SessionCommand(
            session: 0, sequence: 0, acknowledgedBelow: 0, command: .openSession(sessionKey(1), ttlMilliseconds: 60_000))
        _ = service.apply([open], at: 1000)
        let followUp = newJob(3) {
            $0.key = "k"
            $0.onConflict = .replace
        }
        let commands: [Command] = [
            .post(board: "default", jobs: [newJob(1), newJob(2) { $0.key = "k" }]),
            .claim(job: jobID(1), who: "w1", leaseMilliseconds: nil), consume(1, followUp),
        ]
        let calls = commands.enumerated().map {
            SessionCommand(session: 1, sequence: UInt64($0 + 1), acknowledgedBelow: 1, command: $1)
        }
        let first = try #require(service.apply(calls, at: 2000).outcomes.last)
        #expect(first.job?.followUps == [jobID(2)])
        service.state = try SnapshotService.read(service.bytes)
        var new = calls[2]
        new.sequence = 9
        let again = service.apply([calls[2], new], at: 3000)
        #expect(again.outcomes.map { $0.isSameAnswer(as: first) } == [true, true] && again.events.isEmpty)
    }
}
