import Simulation
import Testing

@testable import JobboardLab

/// A search that stops early must not pass for a complete one.
struct SearchEndTests {
    private func end(depth: Int = .max, states: Int = .max, timeouts: Int = 1) throws -> SearchEnd {
        var bounds = SearchBounds.nothing
        bounds.depth = depth
        bounds.states = states
        bounds.timeouts = timeouts
        var search = ExhaustiveSearch(bounds)
        return SearchEnd(try search.run(), within: bounds)
    }

    @Test func `a search names the limit that stopped it`() throws {
        #expect(try end(timeouts: 0) == .complete)
        #expect(try end(depth: 2, states: 1000).text == "stopped at --depth 2")
        #expect(try end(depth: 1000, states: 5).text == "stopped at --states 5")
    }

    @Test func `the last line of several searches names those that stopped early`() {
        func last(_ ends: [(name: String, end: SearchEnd)]) -> Substring? { SearchEnd.summary(ends).split(separator: "\n").last }
        #expect(last([("a", .complete)]) == "no violation; 1 of 1 searches complete")
        #expect(
            last([("a", .complete), ("b", .stopped(by: "states", at: 5))])
                == "no violation; 1 of 2 searches complete; stopped early: b")
    }
}
