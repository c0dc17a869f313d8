import Simulation
import Testing

@Suite struct FlowTests {
    static let points: Set<CoveragePoint> = [.groupsAtLimit, .scheduledRuns, .dependantsClaimed, .dependantsTrashed]

    @Test(arguments: [1, 3])
    func `groups, schedules and dependencies keep their promises during all faults`(nodes: Int) {
        var sweep = SimulationSweep(nodes: nodes, length: .milliseconds(5000))
        for seed in 1001...1150 as ClosedRange<UInt64> where FaultPlan.hasFlow(seed: seed) {
            if let failure = sweep.run(seed: seed) { Issue.record("seed \(seed): \(failure.violation)") }
        }
        #expect(Self.points.isDisjoint(with: sweep.neverMet))
    }
}
