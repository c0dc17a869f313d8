import BoardState
import Primitives
import Testing

@Suite struct HeldTests {
    static func held(_ job: UInt64 = 1, who: String = "w1", fence: UInt64? = nil) -> [Command] {
        let credential = ClaimCredential(job: jobID(job), who: who, fence: fence)
        return [
            .extend(credential, leaseMilliseconds: nil), .abandon(credential, delayMilliseconds: nil, failure: nil),
            .consume(credential, result: nil, followUps: []),
        ]
    }

    @Test func `extend, abandon and consume refuse a worker that does not hold the job`() {
        var fixture = BoardFixture()
        for command in Self.held() { #expect(fixture.run(command).code == .notFound) }
        fixture.post(newJob(1), newJob(2), newJob(3) { $0.maxFailures = 1 })
        for command in Self.held() { #expect(fixture.run(command).code == .notClaimed) }
        _ = fixture.claim(jobID(1))
        _ = fixture.abandon(jobID(1))
        _ = fixture.claim(jobID(1))
        for command in Self.held(who: "w2") {
            let outcome = fixture.run(command)
            #expect(outcome.code == .notOwner && outcome.error?.owner == "w1" && outcome.error?.fence == 2)
        }
        for command in Self.held(fence: 1) + Self.held(fence: 3) {
            let outcome = fixture.run(command)
            #expect(outcome.code == .staleFence && outcome.error?.fence == 2 && outcome.error?.leaseUntil != nil)
        }
        _ = fixture.claim(jobID(2))
        _ = fixture.consume(jobID(2))
        for command in Self.held(2) {
            #expect(fixture.run(command).error?.message == "job \(jobID(2)) is complete")
            #expect(fixture.run(command).code == .notClaimed)
        }
        _ = fixture.claim(jobID(3))
        _ = fixture.abandon(jobID(3), failure: "x")
        for command in Self.held(3) { #expect(fixture.run(command).code == .notClaimed) }
        #expect(fixture.machine.job(jobID(1))?.fence == 2)
    }

    @Test func `a job is found on its own board only`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), board: "b")
        fixture.post(newJob(2))
        let claim = Command.claim(job: jobID(1), who: "w1", leaseMilliseconds: nil)
        #expect(fixture.run(claim).error?.message == "there is no job \(jobID(1)) on board default")
        _ = fixture.claim(jobID(1))
        for command in [claim] + Self.held() { #expect(fixture.run(command).code == .notFound) }
        #expect(
            fixture.run(.extend(ClaimCredential(board: "none", job: jobID(1), who: "w1"), leaseMilliseconds: nil)).code
                == .notFound)
        #expect(fixture.consume(jobID(1)).job?.board == "b")
    }

    @Test func `extend gives a new lease from now, shorter or longer`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        fixture.wait(20_000)
        let longer = fixture.run(.extend(ClaimCredential(job: jobID(1), who: "w1", fence: 1), leaseMilliseconds: 60_000)).job
        #expect(longer?.leaseUntil?.milliseconds == fixture.time + 60_000 && fixture.kinds == [.extended] && longer?.fence == 1)
        fixture.wait(15_000)
        #expect(fixture.events.isEmpty, "the first lease's end no longer counts")
        _ = fixture.run(.extend(ClaimCredential(job: jobID(1), who: "w1"), leaseMilliseconds: 1000))
        #expect(fixture.machine.nextDeadline?.milliseconds == fixture.time + 1000)
        fixture.wait(1000)
        #expect(fixture.kinds == [.leaseExpired])
        fixture.wait(100_000)
        #expect(fixture.events.isEmpty)
    }

    @Test func `an abandoned job is claimable at once, or after the delay`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        let back = fixture.abandon(jobID(1)).job
        #expect(back?.state == .unclaimed && back?.owner == nil && back?.fence == nil && back?.leaseUntil == nil)
        #expect(fixture.kinds == [.abandoned] && fixture.events[0].owner == "w1" && fixture.events[0].fence == 1)
        _ = fixture.claim(jobID(1))
        #expect(fixture.abandon(jobID(1), delay: 500).job?.notBefore?.milliseconds == fixture.time + 500)
        #expect(fixture.claim(jobID(1)).code == .unclaimable)
        fixture.wait(499)
        #expect(fixture.machine.claimableCount(board: "default") == 0)
        fixture.wait(1)
        #expect(fixture.machine.claimableCount(board: "default") == 1 && fixture.events.isEmpty)
        #expect(fixture.claim(jobID(1)).job?.failures == 0)
    }

    @Test(arguments: DataFormat.all) func `failures back off twice as long each time, up to five minutes`(format: DataFormat) {
        var fixture = BoardFixture(format: format)
        fixture.post(newJob(1))
        for expected in [1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300] as [Int64] {
            #expect(fixture.next().count == 1)
            let job = fixture.abandon(jobID(1), failure: "f\(expected)").job
            #expect(job?.lastFailure == "f\(expected)" && job?.state == .unclaimed && fixture.kinds == [.failed])
            #expect(fixture.events[0].failure == "f\(expected)" && fixture.events[0].owner == "w1")
            let pause = fixture.expectBackoff(of: jobID(1), expected * 1000)
            #expect(job?.notBefore?.milliseconds == fixture.time + pause)
            fixture.wait(pause)
        }
        _ = fixture.next()
        #expect(fixture.abandon(jobID(1), delay: 0, failure: "").job?.failures == 12)
        #expect(fixture.next().count == 1, "a delay that was given wins, 0 too")
    }

    @Test func `after max_failures the job is in the trash`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.maxFailures = 2 })
        _ = fixture.next()
        #expect(fixture.abandon(jobID(1), delay: 0, failure: "one").job?.state == .unclaimed)
        _ = fixture.next()
        let trashed = fixture.abandon(jobID(1), delay: 0, failure: "two").job
        #expect(trashed?.state == .trashed && trashed?.failures == 2 && trashed?.owner == nil)
        #expect(fixture.kinds == [.trashed] && fixture.events[0].failure == "two" && fixture.events[0].fence == 2)
        #expect(
            fixture.machine.count(board: "default", state: .trashed) == 1
                && fixture.machine.count(board: "default", state: nil) == 0)
        fixture.wait(100_000)
        #expect(fixture.events.isEmpty && fixture.machine.job(jobID(1)) == trashed)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `consume posts its follow-ups in the same command, after its own event`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.key = "daily" }, board: "b")
        _ = fixture.claim(jobID(1))
        let outcome = fixture.consume(jobID(1), followUps: [newJob(2) { $0.key = "daily" }, newJob(3)])
        #expect(outcome.job?.state == .complete && fixture.kinds == [.consumed, .posted, .posted])
        #expect(fixture.events.map(\.position) == [3, 4, 5] && fixture.events.map(\.board) == ["b", "b", "b"])
        #expect(fixture.machine.job(jobID(2))?.key == "daily" && fixture.machine.count(board: "b", state: .unclaimed) == 2)
        #expect(fixture.machine.totals(state: .complete) == 1 && fixture.machine.totals(state: nil) == 2)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a bad follow-up refuses the whole consume`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2))
        _ = fixture.claim(jobID(1))
        let before = fixture.machine.job(jobID(1))
        #expect(fixture.consume(jobID(1), followUps: [newJob(3), newJob(2, "other")]).code == .duplicate)
        #expect(fixture.consume(jobID(1), followUps: [newJob(1)]).code == .duplicate, "it would not be posted")
        #expect(fixture.consume(jobID(1), followUps: [newJob(3), newJob(4, "")]).code == .invalidArgument)
        #expect(fixture.consume(jobID(1), followUps: [newJob(1, "myself, changed")]).code == .duplicate)
        #expect(fixture.consume(jobID(1), result: "{").code == .invalidArgument)
        #expect(fixture.machine.job(jobID(1)) == before && fixture.machine.job(jobID(3)) == nil && fixture.events.isEmpty)
        #expect(fixture.consume(jobID(1), followUps: [newJob(2)]).job?.state == .complete)
    }

    @Test func `the memory of complete jobs is bounded, and the oldest goes first`() {
        var limits = BoardLimits()
        limits.completedJobs = 3
        limits.completedBytes = 1700
        var fixture = BoardFixture(limits: limits)
        func consume(_ number: UInt64, result: String? = nil) {
            fixture.post(newJob(number))
            _ = fixture.claim(jobID(number))
            _ = fixture.consume(jobID(number), result: result)
            InvariantChecker(fixture.machine).checkOrStop()
        }
        for number in 1...4 as ClosedRange<UInt64> { consume(number) }
        #expect((1...4).map { fixture.machine.job(jobID($0)) != nil } == [false, true, true, true])
        consume(5, result: "\"" + String(repeating: "x", count: 1400) + "\"")
        #expect((1...5).map { fixture.machine.job(jobID($0)) != nil } == [false, false, false, false, true])
        #expect(fixture.machine.count(board: "default", state: .complete) == 5, "all that were consumed")
        #expect(fixture.claim(jobID(1)).code == .notFound)
    }
}
