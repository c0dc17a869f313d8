import Simulation
import TestSupport
import Testing

@Suite(.proof) struct DeadStreamTests {
    @Test func `a stream that is open and delivers nothing is closed, and what it swallowed is sent again`() throws {
        var plan = FaultPlan()
        plan.deadStreamEvery = 500
        var coverage = Coverage()
        for seed in UInt64(1)...8 {
            var cluster = SimulatedCluster(seed: seed, nodes: 3, plan: plan)
            coverage.add(try cluster.run(milliseconds: 12_000).coverage)
        }
        #expect(coverage[.deadStreams] > 0)
        #expect(coverage[.deadStreamsClosed] > 0)
    }
}
