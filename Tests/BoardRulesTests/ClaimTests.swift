import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct ClaimTests {
    @Test func `a claim gives a fence above all before and a lease from now`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2) { $0.leaseMilliseconds = 5000 })
        let first = fixture.claim(jobID(1)).job
        #expect(first?.fence == 1 && first?.owner == "w1" && first?.state == .claimed && first?.claims == 1)
        #expect(first?.leaseUntil?.milliseconds == fixture.time + 30_000, "the default lease")
        #expect(fixture.events == [fixture.events[0]] && fixture.events[0].kind == .claimed && fixture.events[0].fence == 1)
        #expect(fixture.claim(jobID(2)).job?.leaseUntil?.milliseconds == fixture.time + 5000, "the job's own lease")
        _ = fixture.abandon(jobID(2))
        let again = fixture.claim(jobID(2), lease: 100).job
        #expect(again?.fence == 3 && again?.claims == 2 && again?.leaseUntil?.milliseconds == fixture.time + 100)
    }

    @Test func `a job that can't be claimed says why`() {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1), newJob(2), newJob(3) { $0.maxFailures = 1 },
            newJob(4) { $0.notBefore = JobTimestamp(milliseconds: 9_000_000) })
        _ = fixture.claim(jobID(1))
        let taken = fixture.claim(jobID(1), who: "w2")
        #expect(taken.code == .unclaimable && taken.error?.owner == "w1" && taken.error?.fence == 1)
        #expect(taken.error?.leaseUntil?.milliseconds == fixture.time + 30_000 && taken.error?.reason == nil)
        #expect(taken.error?.message == "job \(jobID(1)) is claimed by w1 until 1970-01-01T00:17:10.000Z")
        _ = fixture.claim(jobID(2))
        _ = fixture.consume(jobID(2))
        #expect(fixture.claim(jobID(2)).error?.message.contains("is complete") == true)
        _ = fixture.claim(jobID(3))
        _ = fixture.abandon(jobID(3), failure: "x")
        #expect(fixture.claim(jobID(3)).error?.message.contains("is trashed") == true)
        #expect(fixture.claim(jobID(4)).error?.message.contains("delayed until 1970-01-01T02:30:00.000Z") == true)
        #expect(fixture.claim(jobID(5)).code == .notFound)
        for number in 1...4 as ClosedRange<UInt64> { #expect(fixture.claim(jobID(number)).code == .unclaimable) }
        let reasons = (2...4 as ClosedRange<UInt64>).map { fixture.claim(jobID($0)).error?.reason }
        #expect(reasons == [.complete, .trashed, .delayed])
    }

    @Test func `claims go by priority, then by posting order, also for jobs that came back`() {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1) { $0.priority = .low }, newJob(2), newJob(3) { $0.priority = .veryHigh }, newJob(4), newJob(5),
            newJob(6) { $0.priority = .veryLow })
        #expect(fixture.next(3).map(\.id) == [3, 2, 4].map(jobID))
        _ = fixture.abandon(jobID(4))
        _ = fixture.abandon(jobID(2))
        #expect(fixture.next(10).map(\.id) == [2, 4, 5, 1, 6].map(jobID))
        #expect(fixture.next().isEmpty)
    }

    @Test func `only the priorities and the name asked for are claimed`() {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1, "a"), newJob(2, "b"), newJob(3, "a") { $0.priority = .high }, newJob(4, "b") { $0.priority = .low })
        #expect(fixture.next(5, name: "c").isEmpty)
        #expect(fixture.next(5, priorities: [.low, .high], name: "b").map(\.id) == [jobID(4)])
        #expect(fixture.next(5, name: "a").map(\.id) == [3, 1].map(jobID))
        #expect(fixture.abandon(jobID(1)).job?.state == .unclaimed)
        #expect(fixture.next(5, priorities: [.high]).isEmpty)
        #expect(fixture.next(5, name: "a").map(\.id) == [jobID(1)])
        #expect(fixture.next(5).map(\.id) == [jobID(2)])
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `nothing to claim is an empty answer, on an unknown board too`() {
        var fixture = BoardFixture()
        let want = ClaimNext(board: "nowhere", who: "w")
        #expect(fixture.run(.claimNext(want)) == .claimed([]))
        #expect(!fixture.machine.hasClaimable(want) && fixture.machine.claimableCount(board: "nowhere") == 0)
        fixture.post(newJob(1))
        #expect(fixture.machine.hasClaimable(ClaimNext(board: "default", who: "w")))
        #expect(!fixture.machine.hasClaimable(ClaimNext(board: "default", who: "w", priorities: [.high])))
        #expect(fixture.next(name: "other").isEmpty)
        #expect(!fixture.machine.hasClaimable(ClaimNext(board: "default", who: "w", name: "other")))
    }

    @Test func `one old job that is never claimed leaves no trail behind it`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1, "old"))
        for number in 2...3000 as ClosedRange<UInt64> {
            fixture.post(newJob(number))
            _ = fixture.claim(jobID(number))
            _ = fixture.consume(jobID(number))
        }
        // Also checks that no order and no timer has anything left of the ended jobs.
        InvariantChecker(fixture.machine).checkOrStop()
        #expect(fixture.machine.timers.isEmpty)
        #expect(fixture.next().map(\.id) == [jobID(1)])
    }

    @Test func `the first claim by name gives a large board an index, slice by slice, and claims then`() {
        var limits = BoardLimits()
        limits.namesAtOnce = 100
        var fixture = BoardFixture(limits: limits)
        for number in 1...1100 as ClosedRange<UInt64> { fixture.post(newJob(number, number % 100 == 0 ? "rare" : "common")) }
        func call(_ name: String) -> SessionCommand {
            SessionCommand(
                session: fixture.session, sequence: fixture.sequence + 1, acknowledgedBelow: 0,
                command: .claimNext(ClaimNext(board: "default", who: "w1", name: name)))
        }
        #expect(fixture.machine.foreseen(call("none")) == nil, "worth an entry, once")
        #expect(fixture.next(name: "rare").isEmpty && fixture.machine.isBuildingNames(board: "default"))
        #expect(fixture.machine.foreseen(call("none")) == nil, "not known yet")
        fixture.post(newJob(2000, "late"))
        var slices = 1
        while fixture.machine.buildNameIndexes(records: 50) {
            slices += 1
            InvariantChecker(fixture.machine).checkOrStop()
        }
        #expect((23...24).contains(slices) && !fixture.machine.isBuildingNames(board: "default"))
        #expect(fixture.machine.foreseen(call("none")) == .claimed([]))
        #expect(fixture.next(3, name: "rare").map(\.id) == [100, 200, 300].map(jobID))
        _ = fixture.abandon(jobID(200))
        #expect(fixture.next(2, name: "rare").map(\.id) == [200, 400].map(jobID))
        #expect(fixture.next(2, name: "common").map(\.id) == [1, 2].map(jobID))
        #expect(fixture.next(2, name: "late").map(\.id) == [jobID(2000)])
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a small board is indexed within its first claim by name`() {
        var fixture = BoardFixture()
        for number in 1...1000 as ClosedRange<UInt64> { fixture.post(newJob(number, "name-\(number)")) }
        #expect(fixture.next(name: "name-700").map(\.id) == [jobID(700)])
        #expect(!fixture.machine.isBuildingNames(board: "default"))
        #expect(!fixture.machine.hasClaimable(ClaimNext(board: "default", who: "w", name: "name-700")))
        #expect(fixture.machine.hasClaimable(ClaimNext(board: "default", who: "w", name: "name-701")))
        InvariantChecker(fixture.machine).checkOrStop()
    }

    /// A follower may apply a claim before its own index has been built as far as the leader's.
    @Test func `a claim that comes before the index is built gets what the others get`() {
        var limits = BoardLimits()
        limits.namesAtOnce = 10
        var fixture = BoardFixture(limits: limits)
        for number in 1...60 as ClosedRange<UInt64> {
            fixture.post(newJob(number, number % 20 == 0 ? "rare" : "common") { $0.priority = number > 30 ? .high : .low })
        }
        _ = fixture.next(name: "rare")
        fixture.post(newJob(100, "rare") { $0.priority = .low })
        #expect(fixture.next(name: "rare").map(\.id) == [jobID(40)])
        #expect(fixture.machine.isBuildingNames(board: "default"), "the walk goes no further than it must")
        InvariantChecker(fixture.machine).checkOrStop()
        #expect(fixture.next(3, name: "rare").map(\.id) == [60, 20, 100].map(jobID))
        InvariantChecker(fixture.machine).checkOrStop()
        #expect(fixture.next(name: "rare").isEmpty && !fixture.machine.isBuildingNames(board: "default"))
    }
}
