import Consensus
import Testing

@testable import NodeEngine

@Suite struct SnapshotComparisonTests {
    private static func snapshot(_ index: LogIndex, _ digest: UInt64) -> SnapshotReference {
        let last = EntrySummary(
            kind: .snapshotMark, term: 1, index: index, time: 0, nextCommand: 0, digest: .zero, byteCount: 0)
        return SnapshotReference(last: last, digest: Digest(high: 0, low: digest))
    }

    @Test func `a node is outvoted by a majority that agrees on another state, and by nothing less`() {
        let five = Configuration(voters: (1...5).map { NodeID($0) })
        let own = Self.snapshot(10, 1)
        var comparison = SnapshotComparison(own: [own])
        comparison.add(own, of: NodeID(2), members: 5)
        comparison.add(Self.snapshot(11, 9), of: NodeID(2), members: 5)
        #expect(comparison.differences(in: five).isEmpty)
        let other = Self.snapshot(10, 2)
        for node in [3, 4] as [UInt64] { comparison.add(other, of: NodeID(node), members: 5) }
        comparison.add(other, of: NodeID(4), members: 5)
        #expect(comparison.differences(in: five) == [.undecided(peer: NodeID(3), index: 10)])
        comparison.add(other, of: NodeID(5), members: 5)
        #expect(comparison.differences(in: five) == [.outvoted(own: own, majority: other)])
    }

    @Test func `learners can't outvote the only voter`() {
        let own = Self.snapshot(10, 1)
        let other = Self.snapshot(10, 2)
        let learners = [2, 3].map { Configuration.Learner(id: NodeID($0), nonce: 0) }
        let growing = Configuration(voters: [NodeID(1)]).changing(to: [1, 2, 3].map { NodeID($0) }, learners: learners)
        var comparison = SnapshotComparison(own: [own])
        for learner in learners { comparison.add(other, of: learner.id, members: 3) }
        #expect(comparison.differences(in: growing) == [.undecided(peer: NodeID(2), index: 10)])
    }

    @Test func `the newest snapshot within the durable log is found`() {
        var comparison = SnapshotComparison()
        #expect(comparison.newestOwn(through: 100) == nil)
        for index in [10, 20, 30] as [LogIndex] { comparison.addOwn(Self.snapshot(index, index)) }
        #expect(comparison.newestOwn(through: 29)?.index == 20 && comparison.own(at: 30)?.index == 30)
    }
}
