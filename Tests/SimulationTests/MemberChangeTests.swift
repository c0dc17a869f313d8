import Consensus
import TestSupport
import Testing

@testable import Simulation

struct MemberChangeTests {
    @Test(.proof, arguments: [SearchBounds.Start.grow, .shrink, .replace, .rivalChanges])
    func `a change with one timeout is safe in every order`(start: SearchBounds.Start) throws {
        var bounds = SearchBounds.nothing
        bounds.start = start
        bounds.terms = 4
        var search = ExhaustiveSearch(bounds)
        let report = try search.run()
        #expect(report.isExhausted && report.changed > 0, "\(report)")
    }
}
