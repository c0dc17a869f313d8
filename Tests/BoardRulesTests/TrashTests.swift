import BoardState
import Testing

@Suite struct TrashTests {
    private static func trash(_ job: UInt64, who: String = "w1", fence: UInt64? = nil, reason: String? = nil) -> Command {
        .trash(ClaimCredential(job: jobID(job), who: who, fence: fence), reason: reason)
    }

    private static func restore(_ job: UInt64) -> Command { .restore(board: "default", job: jobID(job)) }
    private static func purge(_ job: UInt64) -> Command { .purge(board: "default", job: jobID(job)) }

    @Test func `an unclaimed job can be trashed by anyone, a claimed one by its owner alone`() {
        var fixture = BoardFixture()
        #expect(fixture.run(Self.trash(1)).code == .notFound)
        fixture.post(newJob(1), newJob(2) { $0.delayMilliseconds = 500 }, newJob(3))
        #expect(fixture.run(Self.trash(1, fence: 1)).code == .notClaimed, "a fence stands for a claim")
        let trashed = fixture.run(Self.trash(1, who: "anyone", reason: "no use")).job
        #expect(trashed?.state == .trashed && trashed?.lastFailure == "no use" && trashed?.owner == nil)
        #expect(fixture.kinds == [.trashed] && fixture.events[0].failure == "no use" && fixture.events[0].owner == nil)
        #expect(fixture.run(Self.trash(1)).error?.message == "job \(jobID(1)) is trashed")
        #expect(fixture.run(Self.trash(2)).job?.state == .trashed)
        fixture.wait(1000)
        #expect(fixture.events.isEmpty && fixture.machine.claimableCount(board: "default") == 1)

        _ = fixture.claim(jobID(3))
        #expect(fixture.run(Self.trash(3, who: "w2")).code == .notOwner)
        #expect(fixture.run(Self.trash(3, fence: 7)).code == .staleFence)
        #expect(fixture.run(Self.trash(3, fence: 1)).job?.state == .trashed)
        #expect(fixture.events[0].owner == "w1" && fixture.events[0].fence == 1 && fixture.events[0].failure == nil)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a restored job has its old place, and its failures count from 0 again`() {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1) {
                $0.maxFailures = 1
                $0.expiresAfterMilliseconds = 5000
            }, newJob(2))
        _ = fixture.claim(jobID(1))
        #expect(fixture.abandon(jobID(1), failure: "x").job?.state == .trashed)
        fixture.wait(6000)
        let restored = fixture.run(Self.restore(1)).job
        #expect(restored?.state == .unclaimed && restored?.failures == 0 && restored?.lastFailure == "x" && restored?.claims == 1)
        #expect(fixture.kinds == [.restored])
        fixture.wait(6000)
        #expect(fixture.events.isEmpty, "it no longer expires")
        #expect(fixture.next(2).map(\.id) == [jobID(1), jobID(2)])
        #expect(fixture.abandon(jobID(1), failure: "y").job?.state == .trashed)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `only a trashed job can be restored, and only if its key is free`() {
        var fixture = BoardFixture()
        #expect(fixture.run(Self.restore(1)).code == .notFound)
        fixture.post(newJob(1) { $0.key = "daily" }, newJob(2))
        #expect(fixture.run(Self.restore(1)).code == .notTrashed)
        _ = fixture.claim(jobID(2))
        let error = fixture.run(Self.restore(2)).error
        #expect(error?.code == .notTrashed && error?.owner == "w1" && error?.fence == 1)
        _ = fixture.consume(jobID(2))
        #expect(fixture.run(Self.restore(2)).error?.message == "job \(jobID(2)) is complete")
        _ = fixture.run(Self.trash(1))
        fixture.post(newJob(3) { $0.key = "daily" })
        #expect(fixture.run(Self.restore(1)).code == .duplicate)
        _ = fixture.run(Self.trash(3))
        #expect(fixture.run(Self.restore(1)).job?.key == "daily")
        #expect(fixture.post(newJob(4) { $0.key = "daily" }).first?.id == jobID(1))
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `trashed and complete jobs can be purged, others can't`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2) { $0.details = Array("[1]".utf8) }, newJob(3))
        _ = fixture.claim(jobID(1))
        for job in [1, 2] as [UInt64] { #expect(fixture.run(Self.purge(job)).code == .notTrashed) }
        _ = fixture.consume(jobID(1), result: "1")
        _ = fixture.run(Self.trash(2))
        let before = fixture.machine.accountedBytes
        for job in [1, 2] as [UInt64] {
            let purged = fixture.run(Self.purge(job)).job
            #expect(purged?.id == jobID(job) && purged?.details == [] && purged?.result == nil && fixture.kinds == [.purged])
            #expect(fixture.machine.job(jobID(job)) == nil && fixture.run(Self.purge(job)).code == .notFound)
        }
        #expect(fixture.machine.accountedBytes < before)
        #expect(fixture.machine.count(board: "default", state: .complete) == 1, "all that were ever consumed")
        #expect(fixture.post(newJob(2, "other")).count == 1, "the uuid can be used again")
        InvariantChecker(fixture.machine).checkOrStop()
        for job in [2, 3] as [UInt64] {
            _ = fixture.run(Self.trash(job))
            _ = fixture.run(Self.purge(job))
        }
        #expect(fixture.machine.boardNames.isEmpty && fixture.machine.totals(state: .complete) == 1)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a released job can be claimed at once, and its former owner is refused`() {
        var fixture = BoardFixture()
        let release = Command.release(board: "default", job: jobID(1), reason: "host replaced", toTrash: false)
        #expect(fixture.run(release).code == .notFound)
        fixture.post(newJob(1))
        #expect(fixture.run(release).code == .notClaimed)
        _ = fixture.claim(jobID(1))
        let job = fixture.run(release).job
        #expect(job?.state == .unclaimed && job?.failures == 0 && job?.lostClaims == 0 && job?.lastFailure == nil)
        #expect(fixture.kinds == [.abandoned] && fixture.events[0].owner == "w1" && fixture.events[0].failure == "host replaced")
        #expect(fixture.claim(jobID(1), who: "w2").job?.fence == 2)
        for command in HeldTests.held(fence: 1) { #expect(fixture.run(command).code == .notOwner) }
        #expect(fixture.run(.release(board: "default", job: jobID(1), reason: "bad", toTrash: true)).job?.state == .trashed)
        #expect(fixture.machine.job(jobID(1))?.lastFailure == "bad" && fixture.kinds == [.trashed])
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a consume with the same fence is answered alike as long as the job is remembered`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        let credential = ClaimCredential(job: jobID(1), who: "w1", fence: 1)
        let consume = Command.consume(credential, result: Array("1".utf8), followUps: [newJob(2)])
        let first = fixture.run(consume)
        #expect(first.job?.owner == "w1" && first.job?.fence == 1 && fixture.events.count == 2)
        fixture.session = fixture.openSession()
        fixture.sequence = 0
        #expect(fixture.run(consume) == first && fixture.events.isEmpty, "nothing is posted again")
        #expect(fixture.run(.consume(credential, result: Array("2".utf8), followUps: [newJob(2)])) == first)
        #expect(fixture.machine.job(jobID(1))?.result == Array("1".utf8), "the first result stays")
        #expect(
            fixture.run(.consume(ClaimCredential(job: jobID(1), who: "w2", fence: 1), result: nil, followUps: [])).code
                == .notClaimed)
        #expect(
            fixture.run(.consume(ClaimCredential(job: jobID(1), who: "w1", fence: 2), result: nil, followUps: [])).code
                == .notClaimed)
        #expect(fixture.run(.consume(ClaimCredential(job: jobID(1), who: "w1"), result: nil, followUps: [])).code == .notClaimed)
        let other = Command.consume(credential, result: nil, followUps: [newJob(3)])
        #expect(fixture.run(other).code == .notClaimed, "else the new follow-up would seem to be posted")
        _ = fixture.run(Self.purge(1))
        #expect(fixture.run(consume).code == .notFound)
    }

    @Test func `what an owner said of its progress is there for the next one`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        let credential = ClaimCredential(job: jobID(1), who: "w1")
        #expect(
            fixture.run(.extend(credential, leaseMilliseconds: 1000, progress: Array("50".utf8))).job?.progress
                == Array("50".utf8))
        #expect(fixture.run(.extend(credential, leaseMilliseconds: 1000)).job?.progress == Array("50".utf8), "it is kept")
        fixture.wait(1000)
        fixture.wait(1000)
        let next = fixture.claim(jobID(1)).job
        #expect(next?.progress == nil && next?.lastProgress == Array("50".utf8))
        _ = fixture.abandon(jobID(1))
        #expect(fixture.claim(jobID(1)).job?.lastProgress == Array("50".utf8))
        #expect(fixture.consume(jobID(1)).job?.lastProgress == nil)
        InvariantChecker(fixture.machine).checkOrStop()
    }
}
