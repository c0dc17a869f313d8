import BoardState
import Primitives
import Testing

@Suite struct DeadlineTests {
    @Test func `a lease that ends gives the job back at its old place`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2))
        _ = fixture.claim(jobID(1), lease: 1000)
        #expect(fixture.machine.nextDeadline?.milliseconds == fixture.time + 1000)
        fixture.wait(999)
        #expect(fixture.events.isEmpty)
        fixture.wait(1)
        #expect(fixture.kinds == [.leaseExpired] && fixture.events[0].owner == "w1" && fixture.events[0].fence == 1)
        #expect(fixture.events[0].time.milliseconds == fixture.time)
        #expect(
            fixture.run(.extend(ClaimCredential(job: jobID(1), who: "w1", fence: 1), leaseMilliseconds: nil)).code == .notClaimed)
        #expect(fixture.next(who: "w2").map(\.id) == [jobID(2)], "the first one pauses for a second")
        fixture.wait(1000)
        #expect(fixture.next(who: "w2").map(\.id) == [jobID(1)])
        #expect(
            fixture.run(.consume(ClaimCredential(job: jobID(1), who: "w1", fence: 1), result: nil, followUps: [])).code
                == .notOwner)
    }

    @Test(arguments: DataFormat.all) func `a lease that ends counts, and the pause after it doubles`(format: DataFormat) {
        var fixture = BoardFixture(format: format)
        fixture.post(newJob(1) { $0.maxLostClaims = 0 })
        for lost in 1...20 as ClosedRange<Int> {
            #expect(fixture.next().count == 1)
            fixture.wait(30_000)
            let job = fixture.machine.job(jobID(1))
            #expect(job?.lostClaims == lost && job?.failures == 0 && job?.state == .unclaimed, "0 is for never")
            let pause = fixture.expectBackoff(of: jobID(1), min(300_000, 1000 << Int64(lost - 1)))
            fixture.wait(pause - 1)
            #expect(fixture.next().isEmpty)
            fixture.wait(1)
        }
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test(arguments: [(nil, 16), (1, 1), (3, 3)] as [(Int?, Int)])
    func `a job that loses too many claims goes to the trash`(most: Int?, count: Int) {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1) {
                $0.maxLostClaims = most
                $0.key = "k"
            })
        for _ in 0..<count {
            #expect(fixture.next().count == 1)
            fixture.wait(30_000)
            fixture.wait(300_000)
        }
        let job = fixture.machine.job(jobID(1))
        #expect(job?.state == .trashed && job?.lostClaims == count && job?.lastFailure == "claims lost")
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a job that loses its last claim is told as expired and then as trashed`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.maxLostClaims = 1 })
        _ = fixture.claim(jobID(1), lease: 1000)
        fixture.wait(1000)
        #expect(fixture.kinds == [.leaseExpired, .trashed] && fixture.events.map(\.failure) == [nil, "claims lost"])
        fixture.wait(10_000)
        #expect(fixture.events.isEmpty && fixture.next().isEmpty)
    }

    @Test func `a job that is not claimed in time goes to the trash`() {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1) { $0.expiresAfterMilliseconds = 100 },
            newJob(2) {
                $0.expiresAfterMilliseconds = 100
                $0.delayMilliseconds = 500
            })
        fixture.wait(100)
        #expect(fixture.kinds == [.trashed, .trashed] && fixture.events.map(\.failure) == ["expired", "expired"])
        #expect(fixture.machine.job(jobID(1))?.state == .trashed && fixture.machine.job(jobID(2))?.lastFailure == "expired")
        #expect(fixture.next().isEmpty)
        InvariantChecker(fixture.machine).checkOrStop()
        fixture.wait(1000)
        #expect(fixture.events.isEmpty && fixture.machine.claimableCount(board: "default") == 0)
    }

    @Test func `a job that is claimed when it would expire goes to the trash when it is given back`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.expiresAfterMilliseconds = 100 })
        _ = fixture.claim(jobID(1))
        fixture.wait(200)
        #expect(fixture.events.isEmpty)
        #expect(fixture.abandon(jobID(1)).job?.state == .trashed)
        #expect(fixture.kinds == [.abandoned, .trashed] && fixture.machine.job(jobID(1))?.lastFailure == "expired")
        #expect(fixture.next().isEmpty)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a job that is claimed when it would expire goes to the trash when its lease ends`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.expiresAfterMilliseconds = 100 })
        _ = fixture.claim(jobID(1), lease: 1000)
        fixture.wait(1000)
        #expect(fixture.kinds == [.leaseExpired, .trashed] && fixture.next().isEmpty)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a claimed job whose expiry has passed can still be extended and consumed`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.expiresAfterMilliseconds = 100 })
        _ = fixture.claim(jobID(1), lease: 1000)
        fixture.wait(200)
        #expect(fixture.run(.extend(ClaimCredential(job: jobID(1), who: "w1"), leaseMilliseconds: 1000)).job?.state == .claimed)
        #expect(
            fixture.run(.consume(ClaimCredential(job: jobID(1), who: "w1"), result: nil, followUps: [])).job?.state == .complete)
    }

    @Test func `what is due together happens by deadline, then kind, then posting order`() {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1) { $0.expiresAfterMilliseconds = 1000 }, newJob(2) { $0.expiresAfterMilliseconds = 1000 }, newJob(3),
            newJob(4))
        for number in [4, 3, 2] as [UInt64] { _ = fixture.claim(jobID(number), lease: 1000) }
        fixture.wait(5000)
        #expect(fixture.kinds == [.leaseExpired, .trashed, .leaseExpired, .leaseExpired, .trashed])
        #expect(fixture.events.map(\.job) == [2, 2, 3, 4, 1].map(jobID))
        #expect(fixture.events.map(\.position) == Array(8...12))
    }

    @Test func `one block serves a bounded number of deadlines, and the next goes on`() {
        var limits = BoardLimits()
        limits.timersPerBlock = 2
        var fixture = BoardFixture(limits: limits)
        fixture.post(newJob(1), newJob(2), newJob(3))
        _ = fixture.next(3)
        let due = fixture.machine.nextDeadline
        fixture.wait(40_000)
        #expect(fixture.events.map(\.job) == [1, 2].map(jobID) && fixture.machine.nextDeadline == due)
        fixture.wait(0)
        #expect(fixture.events.map(\.job) == [jobID(3)])
    }

    @Test func `the clock never goes back`() {
        var fixture = BoardFixture()
        fixture.wait(-50_000)
        #expect(fixture.machine.now.milliseconds == fixture.time + 50_000)
    }

    @Test func `the next deadline is the true one after extends, uses and ends`() {
        var fixture = BoardFixture()
        #expect(fixture.machine.nextDeadline == nil, "the end of a session is nothing to wait for")
        fixture.post(newJob(1), newJob(2) { $0.delayMilliseconds = 50_000 })
        _ = fixture.claim(jobID(1))
        _ = fixture.run(.extend(ClaimCredential(job: jobID(1), who: "w1"), leaseMilliseconds: 40_000))
        #expect(fixture.machine.nextDeadline?.milliseconds == fixture.time + 40_000)
        _ = fixture.consume(jobID(1))
        #expect(fixture.machine.nextDeadline?.milliseconds == fixture.time + 50_000)
        fixture.wait(50_000)
        _ = fixture.next()
        _ = fixture.abandon(jobID(2))
        #expect(fixture.machine.nextDeadline == nil)
    }

    @Test func `moments have their RFC 3339 text`() {
        func text(_ milliseconds: Int64) -> String { JobTimestamp(milliseconds: milliseconds).description }
        #expect(text(0) == "1970-01-01T00:00:00.000Z" && text(-1) == "1969-12-31T23:59:59.999Z")
        #expect(text(951_782_400_000) == "2000-02-29T00:00:00.000Z" && text(1_709_251_199_007) == "2024-02-29T23:59:59.007Z")
        #expect(
            text(253_402_300_799_999) == "9999-12-31T23:59:59.999Z" && text(-62_167_219_200_000) == "0000-01-01T00:00:00.000Z")
        #expect(text(.max) == "9223372036854775807 ms" && text(.min) == "-9223372036854775808 ms")
    }
}
