import Simulation
import TestSupport
import Testing

/// A trial throws if one of the four laws of full disks is broken. The tallies show that the disks were really full.
@Suite struct DiskTrialTests {
    @Test(arguments: DiskTrial.Trouble.allCases)
    func `on full disks nothing is lost, workers drain, space returns and the status is true`(trouble: DiskTrial.Trouble) throws {
        var tally = DiskTrial.Tally()
        let seeds = (1...1000 as ClosedRange<UInt64>).filter { DiskTrial(seed: $0).trouble == trouble }
        for seed in seeds.prefix(runsProofs ? 50 : runsAllTests ? 3 : 2) { try DiskTrial(seed: seed).run(into: &tally) }
        #expect(tally.jobs > 0 && (tally.refusedPosts > 0) == (trouble != .oneFull))
        #expect((tally.refusedResults > 0) == trouble.hasLargeResults)
    }
}
