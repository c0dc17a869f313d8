import Simulation
import TestSupport
import Testing

/// A trial throws if an approved stop leaves no leader that commits. The tallies show that this is not because all are refused.
@Suite struct StopTrialTests {
    private typealias Cut = StopTrial.Cut

    /// Every way to give each link one of the kinds; nil leaves it whole. With `bothWays`, a pair's two links are cut alike.
    private func allCuts(nodes: Int, _ kinds: [Cut.Kind?], bothWays: Bool) -> [[Cut]] {
        var sets: [[Cut]] = [[]]
        for from in 0..<nodes {
            for to in 0..<nodes where bothWays ? to > from : to != from {
                let choices: [[Cut]] = kinds.map { kind in
                    guard let kind else { return [] }
                    return [Cut(from: from, to: to, kind)] + (bothWays ? [Cut(from: to, to: from, kind)] : [])
                }
                sets = sets.flatMap { set in choices.map { set + $0 } }
            }
        }
        return sets
    }

    private func tally(nodes: Int, _ sets: [[Cut]]) throws -> StopTrial.Tally {
        try tally(sets.enumerated().map { StopTrial(seed: UInt64($0 + 1), nodes: nodes, cuts: $1) })
    }

    private func tally(_ trials: [StopTrial]) throws -> StopTrial.Tally {
        var tally = StopTrial.Tally()
        for trial in trials { try trial.run(into: &tally) }
        return tally
    }

    @Test func `any node may stop if only datagrams are lost`() throws {
        #expect(try tally(nodes: 3, allCuts(nodes: 3, [.datagrams], bothWays: true)).approved == 3)
    }

    @Test(arguments: [StopTrial.Cut.Kind.everything, .stream])
    func `only the leader must stay if one follower can't reach the other`(kind: StopTrial.Cut.Kind) throws {
        let tally = try tally(nodes: 3, [[Cut(from: 1, to: 2, kind)]])
        #expect(tally.approved == 2 && tally.refusedForLinks == 1)
        // Votes and acknowledgements also travel by UDP, so a lucky leadership transfer can survive the cut of one stream.
        if kind == .everything { #expect(tally.fatal == 1) }
    }

    @Test func `of five nodes, the leader may stop if its followers form a ring`() throws {
        #expect(try tally(nodes: 5, [[Cut(from: 1, to: 3, .everything), Cut(from: 2, to: 4, .stream)]]).approved == 5)
    }

    /// Of three nodes, two remain, so every refusal for a link must be needed.
    @Test(.long) func `three nodes survive the approved stops, under all cuts in either direction`() throws {
        let tally = try tally(nodes: 3, allCuts(nodes: 3, [nil, .everything], bothWays: false))
        #expect(tally.approved >= 20 && tally.refusedForLinks >= 3 && tally.fatal == tally.refusedForLinks)
    }

    @Test(.long) func `five nodes survive the approved stops, under random cuts`() throws {
        let tally = try tally((1...20).map { StopTrial(seed: $0, nodes: 5) })
        #expect(tally.approved >= 20 && tally.fatal > 0)
    }
}
