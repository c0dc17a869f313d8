import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct ExplainTests {
    private func explain(_ fixture: BoardFixture, _ id: UInt64) throws -> JobExplanation {
        try #require(Explainer(fixture.machine).explain(jobID(id), on: "default"))
    }

    @Test(arguments: DataFormat.all) func `a delay and the pause after a failure are told apart`(format: DataFormat) throws {
        var fixture = BoardFixture(format: format)
        fixture.post(newJob(1) { $0.delayMilliseconds = 500 }, newJob(2), newJob(3), newJob(4) { $0.leaseMilliseconds = 100 })
        let start = fixture.time
        _ = fixture.claim(jobID(2))
        _ = fixture.abandon(jobID(2), failure: "x")
        _ = fixture.claim(jobID(3))
        _ = fixture.abandon(jobID(3), delay: 700)
        _ = fixture.claim(jobID(4))
        func reasons(_ id: UInt64) throws -> [WaitReason] { try explain(fixture, id).reasons }
        func at(_ milliseconds: Int64) -> JobTimestamp { JobTimestamp(milliseconds: start + milliseconds) }
        #expect(try reasons(1) == [WaitReason(.delayed, until: at(500))])
        #expect(try reasons(2) == [WaitReason(.backoff, until: at(fixture.expectBackoff(of: jobID(2), 1000)), failures: 1)])
        #expect(try reasons(3) == [WaitReason(.delayed, until: at(700))])
        #expect(try explain(fixture, 1).verdict == .waiting)
        fixture.wait(100)
        #expect(try reasons(4) == [WaitReason(.backoff, until: at(100 + fixture.expectBackoff(of: jobID(4), 1000)), failures: 1)])
        fixture.wait(1000)
        for id in 1...4 as ClosedRange<UInt64> {
            let explanation = try explain(fixture, id)
            #expect(explanation.reasons.isEmpty && explanation.verdict == .ready)
            #expect(explanation.lastClaim == at(0))
        }
    }

    @Test func `a job that is claimed or has left the board says so`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2), newJob(3) { $0.maxFailures = 1 })
        #expect(try explain(fixture, 1).lastClaim == nil)
        let claimed = try #require(fixture.claim(jobID(1)).job)
        _ = fixture.claim(jobID(2))
        _ = fixture.consume(jobID(2))
        _ = fixture.claim(jobID(3))
        _ = fixture.abandon(jobID(3), failure: "broken")
        let held = try explain(fixture, 1)
        #expect(held.reasons == [WaitReason(.claimed, until: claimed.leaseUntil, owner: "w1", fence: claimed.fence)])
        #expect(held.verdict == .claimed && held.ahead == nil)
        #expect(try explain(fixture, 2).reasons == [WaitReason(.complete)])
        #expect(try explain(fixture, 3).reasons == [WaitReason(.trashed, text: "broken")])
        #expect(try explain(fixture, 3).verdict == .ended)
        #expect(Explainer(fixture.machine).explain(jobID(9), on: "default") == nil)
        #expect(Explainer(fixture.machine).explain(jobID(1), on: "other") == nil)
    }

    @Test func `no waiting claim is a reason only for a job that no worker has`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2))
        _ = fixture.claim(jobID(2))
        var free = try explain(fixture, 1)
        var held = try explain(fixture, 2)
        free.add(waitingClaims: 0)
        held.add(waitingClaims: 0)
        #expect(free.reasons == [WaitReason(.noClaimWaits)] && free.verdict == .ready)
        #expect(held.reasons.map(\.kind) == [.claimed])
        free = try explain(fixture, 1)
        free.add(waitingClaims: 2)
        #expect(free.reasons.isEmpty && free.waitingClaims == 2)
    }

    /// Claims everything, one by one, and compares the order with what was said before.
    @Test func `as many jobs are claimed first as were said to be ahead`() throws {
        var fixture = ListingTests.fixture()
        fixture.wait(10_000)
        var ahead: [JobID: Int] = [:]
        for job in try ListingTests.walk(fixture.machine, JobsQuery(board: "default", states: [.unclaimed])) {
            let explanation = try #require(Explainer(fixture.machine).explain(job.id, on: "default"))
            #expect(explanation.isAheadExact)
            ahead[job.id] = explanation.ahead
        }
        let order = fixture.next(1000).map(\.id)
        #expect(order.count > 50 && order.count == ahead.count)
        for (index, id) in order.enumerated() { #expect(ahead[id] == index) }
    }

    @Test func `what is ahead is counted page by page, up to a limit`() throws {
        var order = JobOrder()
        for position in 1...5000 as ClosedRange<UInt64> { order.insert(OrderedJob(position: position, slot: .nowhere)) }
        for _ in 0..<300 { order.removeFirst() }
        for position in stride(from: 302, through: 5000, by: 7) as StrideThrough<UInt64> {
            let (count, isExact) = order.count(before: order.location(after: position - 1), pages: 100)
            #expect(isExact && count == Int(position) - 301)
        }
        let (count, isExact) = order.count(before: order.location(after: 4999), pages: 3)
        #expect(!isExact && count > 300 && count < 4699)
        #expect(JobOrder().count(before: JobOrder().start, pages: 1).count == 0)
    }

    @Test func `a claim is told what it would get, or why nothing`() throws {
        var fixture = BoardFixture()
        func explain(_ name: String? = nil, priorities: JobPriorities = []) -> ClaimExplanation {
            Explainer(fixture.machine).explain(ClaimNext(board: "default", who: "w", priorities: priorities, name: name))
        }
        #expect(explain().reasons == [WaitReason(.noJobs)])
        fixture.post(newJob(1, "a"), newJob(2, "b") { $0.priority = .high }, newJob(3, "c") { $0.delayMilliseconds = 500 })
        #expect(explain().job?.id == jobID(2) && explain().reasons.isEmpty)
        #expect(explain("a").job?.id == jobID(1) && explain(priorities: [.normal]).job?.id == jobID(1))
        let until = JobTimestamp(milliseconds: fixture.time + 500)
        let delayed = WaitReason(.delayed, until: until, jobs: 1)
        #expect(explain("x").reasons == [WaitReason(.otherJobs, jobs: 2), delayed] && explain("x").isComplete)
        _ = fixture.next(2)
        #expect(explain().reasons == [delayed, WaitReason(.claimed, jobs: 2)])
        #expect(explain().lastClaim == JobTimestamp(milliseconds: fixture.time))
    }

    @Test func `a claim by name examines a bounded number of jobs`() throws {
        var limits = BoardLimits()
        limits.pageScan = 5
        var fixture = BoardFixture(limits: limits)
        for number in 0..<10 as Range<UInt64> { fixture.post(newJob(number, number == 9 ? "last" : "first")) }
        let explanation = Explainer(fixture.machine).explain(ClaimNext(board: "default", who: "w", name: "last"))
        #expect(explanation.job == nil && !explanation.isComplete)
        #expect(explanation.reasons.isEmpty, "nothing is known about the jobs further back")
    }
}
