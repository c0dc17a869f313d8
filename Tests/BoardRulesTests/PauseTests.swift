import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct PauseTests {
    private static func pause(
        _ flow: BoardFlow, name: String? = nil, reason: String? = nil, for milliseconds: UInt64? = nil
    ) -> Command {
        .pause(PauseRequest(board: "default", flow: flow, name: name, reason: reason, milliseconds: milliseconds))
    }

    private static func resume(_ flow: BoardFlow = .all, name: String? = nil) -> Command {
        .resume(board: "default", name: name, flow)
    }

    @Test(arguments: DataFormat.all) func `a short pause of posts does not end a longer one of claims`(format: DataFormat) {
        var fixture = BoardFixture(format: format)
        fixture.post(newJob(1))
        #expect(fixture.run(.pause(PauseRequest(board: "default", flow: .claims))) == .done)
        #expect(fixture.run(.pause(PauseRequest(board: "default", flow: .posts, milliseconds: 1000))).code == .invalidArgument)
        // Only format 1 lets a pause of both shorten it.
        if format == .one { #expect(fixture.run(Self.pause(.all, for: 1000)) == .done) }
    }

    @Test func `a paused board gives out no job, and what is claimed goes on`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2))
        _ = fixture.claim(jobID(1))
        #expect(fixture.run(Self.pause(.claims, reason: "down")) == .done)
        #expect(fixture.kinds == [.paused] && fixture.events[0].job == nil && fixture.events[0].flow == .claims)
        #expect(fixture.events[0].failure == "down" && fixture.events[0].name == nil)
        let error = fixture.claim(jobID(2)).error
        #expect(error?.code == .unclaimable && error?.reason == .paused && error?.message.hasSuffix("no jobs: down") == true)
        #expect(
            fixture.next().isEmpty && fixture.next(name: "n").isEmpty && fixture.machine.claimableCount(board: "default") == 0)
        #expect(fixture.post(newJob(3)).count == 1, "posts go on")
        #expect(fixture.consume(jobID(1)).job?.state == .complete)
        _ = fixture.machine.takeReopened()
        #expect(fixture.run(Self.resume()) == .done && fixture.kinds == [.resumed])
        #expect(fixture.machine.takeReopened() == ["default"] && fixture.machine.takeReopened().isEmpty)
        #expect(fixture.next(5).map(\.id) == [jobID(2), jobID(3)])
        #expect(fixture.run(Self.resume()) == .done && fixture.events.isEmpty, "nothing is paused any more")
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `posts are refused, but neither those made before nor follow-up jobs`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2) { $0.key = "k" })
        _ = fixture.claim(jobID(1))
        #expect(fixture.run(Self.pause(.posts)) == .done)
        let refused = fixture.run(.post(board: "default", jobs: [newJob(1), newJob(3)])).error
        #expect(refused?.code == .paused && refused?.outcome == .notApplied)
        #expect(fixture.run(.post(board: "default", jobs: [newJob(1)])).duplicates == [true])
        let replacement = newJob(4) {
            $0.key = "k"
            $0.onConflict = .replace
        }
        #expect(fixture.run(.post(board: "default", jobs: [replacement])).code == .paused)
        #expect(fixture.consume(jobID(1), followUps: [newJob(5)]).job?.state == .complete)
        #expect(fixture.next(5).map(\.id) == [jobID(2), jobID(5)], "claims go on")
    }

    @Test func `an explanation names the pauses that keep a job or a claim waiting`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1, "a"), newJob(2, "b"))
        _ = fixture.run(Self.pause(.claims, name: "a", reason: "r", for: 500))
        let pause = WaitReason(.paused, until: JobTimestamp(milliseconds: fixture.time + 500), text: "r")
        #expect(try #require(Explainer(fixture.machine).explain(jobID(1), on: "default")).reasons == [pause])
        #expect(try #require(Explainer(fixture.machine).explain(jobID(2), on: "default")).reasons.isEmpty)
        func explain(_ name: String?) -> ClaimExplanation {
            Explainer(fixture.machine).explain(ClaimNext(board: "default", who: "w", name: name))
        }
        #expect(explain("a").reasons == [pause] && explain(nil).job?.id == jobID(2))
        _ = fixture.claim(jobID(2))
        #expect(explain(nil).job == nil && explain(nil).reasons.first == WaitReason(.paused))
        #expect(!explain(nil).reasons.contains { $0.kind == .otherJobs })
    }

    /// `namesAtOnce`: with a low one, the jobs are sorted step by step.
    @Test(arguments: [2, 2000]) func `a paused name leaves the others in their order`(namesAtOnce: Int) {
        var limits = BoardLimits()
        limits.namesAtOnce = namesAtOnce
        var fixture = BoardFixture(limits: limits)
        fixture.post(newJob(1, "a"), newJob(2, "b"), newJob(3, "a"), newJob(4, "b") { $0.priority = .high }, newJob(5, "c"))
        #expect(fixture.run(Self.pause(.claims, name: "a")) == .done && fixture.events[0].name == "a")
        #expect(fixture.machine.boards(from: "", limit: 1).boards.first?.pausedNames == 1)
        #expect(fixture.machine.isBuildingUnpaused(board: "default") == (namesAtOnce == 2))
        #expect(fixture.claim(jobID(1)).error?.reason == .paused)
        #expect(fixture.next().map(\.id) == [jobID(4)])
        InvariantChecker(fixture.machine).checkOrStop()
        while fixture.machine.buildNameIndexes(records: 1) { InvariantChecker(fixture.machine).checkOrStop() }
        #expect(fixture.machine.hasClaimableJob(board: "default"))
        fixture.post(newJob(6, "a") { $0.priority = .veryHigh }, newJob(7, "b"))
        #expect(fixture.next(9).map(\.id) == [2, 5, 7].map(jobID))
        #expect(!fixture.machine.hasClaimableJob(board: "default") && fixture.next(name: "a").isEmpty)
        #expect(fixture.run(Self.pause(.claims, name: "b")) == .done && fixture.run(Self.resume(name: "a")) == .done)
        #expect(fixture.next(9).map(\.id) == [6, 1, 3].map(jobID))
        #expect(fixture.run(Self.resume(name: "b")) == .done)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a pause ends by itself`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        #expect(fixture.run(Self.pause(.all, for: 500)) == .done)
        #expect(fixture.machine.status(of: "default")?.pauses.first?.until?.milliseconds == fixture.time + 500)
        fixture.wait(499)
        #expect(fixture.events.isEmpty && fixture.next().isEmpty)
        fixture.wait(1)
        #expect(fixture.kinds == [.resumed] && fixture.events[0].flow == .all)
        #expect(fixture.machine.takeReopened() == ["default"] && fixture.next().count == 1)
        #expect(fixture.run(Self.pause(.claims, for: 500)) == .done && fixture.run(Self.pause(.claims)) == .done)
        fixture.wait(1000)
        #expect(fixture.events.isEmpty, "the last pause has no end")
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a pause that would be over already is refused`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        let until = { Command.pause(PauseRequest(board: "default", flow: .claims, until: JobTimestamp(milliseconds: $0))) }
        #expect(fixture.run(until(fixture.time)).code == .invalidArgument && fixture.events.isEmpty)
        #expect(fixture.run(until(fixture.time + 1)) == .done && fixture.next().isEmpty)
        fixture.wait(1)
        #expect(fixture.kinds == [.resumed] && fixture.next().count == 1)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `what is stopped already stays so, and goes on in parts`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        _ = fixture.run(Self.pause(.posts))
        _ = fixture.run(Self.pause(.claims))
        #expect(fixture.machine.status(of: "default")?.pauses.first?.flow == .all)
        #expect(fixture.run(Self.resume(.posts)) == .done && fixture.events[0].flow == .posts)
        #expect(fixture.post(newJob(2)).count == 1 && fixture.next().isEmpty)
        _ = fixture.run(Self.resume(.claims))
        #expect(fixture.machine.status(of: "default")?.pauses == [] && fixture.next().count == 1)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a paused board stays without jobs until it is resumed`() {
        var limits = BoardLimits()
        limits.completedJobs = 0
        limits.boardsWithPolicy = 1
        limits.pausedNames = 2
        var fixture = BoardFixture(limits: limits)
        fixture.post(newJob(1))
        fixture.post(newJob(1), board: "other")
        for name in [nil, "a", "b", "a"] { #expect(fixture.run(Self.pause(.posts, name: name)) == .done) }
        #expect(fixture.run(Self.pause(.posts, name: "c")).code == .invalidArgument)
        #expect(fixture.run(.pause(PauseRequest(board: "other", flow: .claims))).code == .overloaded)
        _ = fixture.claim(jobID(1))
        _ = fixture.consume(jobID(1))
        for name in [nil, "a"] { _ = fixture.run(Self.resume(name: name)) }
        InvariantChecker(fixture.machine).checkOrStop()
        #expect(fixture.machine.boardNames == ["default", "other"])
        _ = fixture.run(Self.resume(name: "b"))
        #expect(fixture.machine.boardNames == ["other"])
        InvariantChecker(fixture.machine).checkOrStop()
    }
}
