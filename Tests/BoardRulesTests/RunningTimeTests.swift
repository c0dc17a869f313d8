import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct RunningTimeTests {
    private let extend = Command.extend(
        ClaimCredential(job: jobID(1), who: "w1"), leaseMilliseconds: nil, progress: nil, checkpoint: nil)

    private func running(_ filter: String, _ fixture: BoardFixture) throws -> [UInt64] {
        try fixture.machine.jobs(JobsQuery(board: "default", filter: JobFilter(filter))).jobs.map(\.id.low)
    }

    private func oldestClaim(_ fixture: BoardFixture) -> Int64? {
        fixture.machine.boards(from: "", limit: 1).boards.first?.claimedSince?.milliseconds
    }

    @Test func `a claim keeps its start when it is extended, and stores it only from then until it ends`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2), newJob(3))
        fixture.wait(1000)
        let start = fixture.time
        let claimed = fixture.claim(jobID(1)).job
        #expect(claimed?.claimedOn?.milliseconds == start && claimed?.rare == nil)
        for _ in 0..<2 {
            fixture.wait(1000)
            let extended = fixture.run(extend).job
            #expect(extended?.claimedOn?.milliseconds == start)
        }
        _ = fixture.claim(jobID(2))
        InvariantChecker(fixture.machine).checkOrStop()
        #expect(oldestClaim(fixture) == start)
        #expect(try running("running>=0s", fixture) == [1, 2])
        #expect(try running("running>=2s", fixture) == [1])
        #expect(try running("running>2s", fixture).isEmpty)
        let abandoned = fixture.abandon(jobID(1)).job
        #expect(abandoned?.state == .unclaimed && abandoned?.claimedOn == nil && abandoned?.rare == nil)
        #expect(oldestClaim(fixture) == fixture.time)
        #expect(try JobFilter("running>=1h").refusalForEvents != nil)
    }

    @Test func `a claim from before format 6 has no start`() {
        var fixture = BoardFixture(format: .five)
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        fixture.machine.raise(to: .six)
        fixture.wait(1000)
        let extended = fixture.run(extend).job
        #expect(extended?.state == .claimed && extended?.claimedOn == nil && oldestClaim(fixture) == nil)
    }

    @Test func `the oldest claim is found among 20,000, although its lease ends last`() {
        var fixture = BoardFixture()
        for first in stride(from: UInt64(1), to: 20_000, by: 500) {
            _ = fixture.run(.post(board: "default", jobs: (first..<first + 500).map { newJob($0) }))
        }
        let start = fixture.time
        _ = fixture.claim(jobID(20_000), lease: 3_600_000)
        fixture.wait(1000)
        while !fixture.next(500).isEmpty {}
        #expect(fixture.machine.boards(from: "", limit: 1).boards.first?.claimed == 20_000)
        #expect(oldestClaim(fixture) == start)
        _ = fixture.consume(jobID(20_000))
        #expect(oldestClaim(fixture) == start + 1000)
    }

    @Test func `the oldest claim is found behind many jobs that are not claimed`() {
        var fixture = BoardFixture()
        for number in UInt64(1)...600 { fixture.post(newJob(number)) }
        let start = fixture.time
        _ = fixture.claim(jobID(600))
        fixture.wait(1000)
        _ = fixture.claim(jobID(1))
        #expect(oldestClaim(fixture) == start)
    }
}
