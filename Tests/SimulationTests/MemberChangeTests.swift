import Consensus
import Testing

@testable import Simulation

struct MemberChangeTests {
    static let points: [CoveragePoint] = [.learnersJoined, .jointConfigurations, .nodesRemoved]

    @Test(arguments: [1, 3, 5])
    func `members change during all faults`(nodes: Int) throws {
        var sweep = SimulationSweep(nodes: nodes, length: .milliseconds(5000))
        for seed in (1...400 as ClosedRange<UInt64>).filter(FaultPlan.changesMembers) {
            let failure = sweep.run(seed: seed)
            #expect(failure == nil, "seed \(seed): \(failure?.violation ?? "")")
        }
        for point in Self.points { #expect(sweep.runsWith[point] > 0, "\(point.rawValue)") }
    }

    @Test(arguments: [SearchBounds.Start.grow, .shrink, .replace, .rivalChanges])
    func `a change with one timeout is safe in every order`(start: SearchBounds.Start) throws {
        var bounds = SearchBounds.nothing
        (bounds.start, bounds.terms) = (start, 4)
        var search = ExhaustiveSearch(bounds)
        let report = try search.run()
        #expect(report.isExhausted && report.changed > 0, "\(report)")
    }
}
