import BoardState
import Testing

@Suite struct ChangeTests {
    private static func set(_ job: UInt64, _ change: (inout JobChanges) -> Void) -> Command {
        var changes = JobChanges()
        change(&changes)
        return .set(board: "default", job: jobID(job), changes)
    }

    @Test func `a job moves to the place that its position has in the new priority`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2, "a"), newJob(3) { $0.priority = .high })
        #expect(fixture.next(name: "a").map(\.id) == [jobID(2)], "now the board has an index of names")
        _ = fixture.abandon(jobID(2))
        #expect(fixture.run(Self.set(2) { $0.priority = .high }).job?.priority == .high && fixture.kinds == [.changed])
        InvariantChecker(fixture.machine).checkOrStop()
        #expect(fixture.next(3).map(\.id) == [jobID(2), jobID(3), jobID(1)])
    }

    @Test func `a delay can be set, moved and ended`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        let later = JobTimestamp(milliseconds: fixture.time + 1000)
        #expect(fixture.run(Self.set(1) { $0.notBefore = later }).job?.notBefore == later)
        #expect(fixture.claim(jobID(1)).error?.reason == .delayed)
        #expect(fixture.run(Self.set(1) { $0.priority = .low }).job?.notBefore == later, "what isn't named stays")
        fixture.wait(1000)
        #expect(fixture.machine.claimableCount(board: "default") == 1)
        _ = fixture.run(Self.set(1) { $0.notBefore = JobTimestamp(milliseconds: fixture.time + 1000) })
        #expect(fixture.run(Self.set(1) { $0.notBefore = JobTimestamp(milliseconds: 0) }).job?.notBefore == nil)
        #expect(fixture.next().count == 1)
        fixture.wait(1000)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `tags and the limit of failures can be replaced and removed`() {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1) {
                $0.tags = ["a"]
                $0.maxFailures = 1
            })
        #expect(
            fixture.run(
                Self.set(1) {
                    $0.tags = ["b", "c=1"]
                    $0.maxFailures = 2
                }
            ).job?.tags == ["b", "c=1"])
        #expect(fixture.machine.job(jobID(1))?.maxFailures == 2)
        #expect(
            fixture.run(
                Self.set(1) {
                    $0.tags = []
                    $0.maxFailures = 0
                }
            ).job?.tags == [])
        #expect(fixture.machine.job(jobID(1))?.maxFailures == nil)
        #expect(
            fixture.post(
                newJob(1) {
                    $0.tags = ["a"]
                    $0.maxFailures = 1
                }
            ).count == 1, "it is still the same post")
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `only an unclaimed job can be changed`() {
        var fixture = BoardFixture()
        let set = Self.set(1) { $0.priority = .high }
        #expect(fixture.run(set).code == .notFound)
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        #expect(fixture.run(set).error?.owner == "w1" && fixture.run(set).code == .unclaimable)
        _ = fixture.consume(jobID(1))
        #expect(fixture.run(set).error?.reason == .complete)
        fixture.post(newJob(2))
        _ = fixture.run(.trash(ClaimCredential(job: jobID(2), who: "w1"), reason: nil))
        #expect(fixture.run(Self.set(2) { $0.priority = .high }).error?.reason == .trashed)
    }
}
