import Simulation
import TestSupport
import Testing

/// A trial throws if a job doesn't arrive intact, if erased details remain, or if the files don't shrink.
@Suite struct DetailsTrialTests {
    @Test(arguments: DetailsTrial.Mishap.allCases)
    func `one intact copy is enough, and only a job without any is held`(mishap: DetailsTrial.Mishap) throws {
        let seeds = (1...1000 as ClosedRange<UInt64>).filter { DetailsTrial(seed: $0).mishap == mishap }
        for seed in seeds.prefix(runsProofs ? 50 : runsAllTests ? 3 : 1) {
            #expect(try DetailsTrial(seed: seed).run() >= 80, "seed \(seed)")
        }
    }
}
