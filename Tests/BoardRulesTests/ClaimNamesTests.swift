import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// Claims with several names. `ModelTests` compares their order with the model's, also among groups and pauses.
@Suite struct ClaimNamesTests {
    private static func claim(_ names: [String], count: UInt32 = 10) -> Command {
        var want = ClaimNext(board: "default", who: "w", count: count)
        want.names = names
        return .claimNext(want)
    }

    private static func job(_ number: UInt64, _ name: String, _ priority: JobPriority = .normal) -> NewJob {
        NewJob(id: jobID(number), name: name, priority: priority)
    }

    @Test func `a claim gets the jobs of its names in the board's order, but none that is paused`() {
        var fixture = BoardFixture()
        fixture.post(Self.job(1, "b"), Self.job(2, "other"), Self.job(3, "a"), Self.job(4, "paused"), Self.job(5, "b", .high))
        _ = fixture.run(.pause(PauseRequest(board: "default", flow: .claims, name: "paused")))
        #expect(fixture.run(Self.claim(["a", "b", "paused"])).claimedJobs.map(\.id) == [5, 1, 3].map(jobID))
        #expect(fixture.run(Self.claim(["a", "b", "paused"])) == .claimed([]))
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `with many names, a claim takes fewer jobs at once`() {
        var fixture = BoardFixture()
        for number: UInt64 in 1...20 { fixture.post(Self.job(number, "7")) }
        #expect(fixture.run(Self.claim((0..<1024).map { "\($0)" }, count: 20)).claimedJobs.count == 16)
    }

    @Test(arguments: [
        ["a", "a"], ["a", ""], (0...1024).map { "\($0)" }, (1..<200).map { String(repeating: "x", count: 56 + $0) } + ["y"],
    ])
    func `a bad list of names is refused`(names: [String]) {
        var limits = BoardLimits()
        limits.claimNamesBytes = 16 << 10
        var fixture = BoardFixture(limits: limits)
        #expect(fixture.run(Self.claim(names)).code == .invalidArgument)
    }
}
