import Simulation
import Testing

@Suite struct TakeoverTrialTests {
    /// These seeds have every kind of trial.
    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func `a leader with a full follower gives way to a majority with room, and only to that`(seed: UInt64) throws {
        try TakeoverTrial(seed: seed).run()
    }
}
