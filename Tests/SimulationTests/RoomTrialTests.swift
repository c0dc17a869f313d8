import Simulation
import TestSupport
import Testing

/// A trial throws if a worker is refused or a result is lost. The tallies show that the nodes were really full.
@Suite struct RoomTrialTests {
    private func tally(_ count: Int, where isWanted: (RoomTrial) -> Bool = { _ in true }) throws -> RoomTrial.Tally {
        var tally = RoomTrial.Tally()
        for trial in (1...1000 as ClosedRange<UInt64>).map(RoomTrial.init).filter(isWanted).prefix(count) {
            try trial.run(into: &tally)
        }
        return tally
    }

    @Test func `a backlog that fills the memory is drained, although its results are larger`() throws {
        let tally = try tally(1) { $0.disks == .ample }
        #expect(tally.refusedBacklogs == 1 && tally.movedResults > 100_000)
    }

    @Test func `with one node down and another's disk full, posts are refused and workers go on`() throws {
        #expect(try tally(1) { $0.disks == .oneFills && $0.hasDeadNode && $0.memoryBytes == 0 }.refusedBacklogs == 1)
    }

    @Test func `no result is lost when the disks get tight after a backlog has shrunk`() throws {
        #expect(try tally(1) { $0.disks == .allShrinkLate && $0.memoryBytes == 0 }.jobs >= 120)
    }

    @Test(.long) func `what was accepted is finished, whatever is tight`() throws {
        #expect(try tally(runsProofs ? 100 : 12).refusedBacklogs > 0)
    }
}
