import Consensus
import Testing

@testable import NodeEngine

/// Node 1 is full, and asks whether it may drop its copies.
@Suite struct OwnDetailsTests {
    private var own = OwnDetails()
    private let three = Configuration(voters: [NodeID(1), NodeID(2), NodeID(3)])

    private mutating func report(from peer: UInt64, isWhole: Bool = true, hasLosses: Bool = false) {
        own.take(DetailsReport(isWhole: isWhole, hasLosses: hasLosses, isNearlyFull: false), from: NodeID(peer))
    }

    private mutating func file(through index: LogIndex, at peers: UInt64...) {
        for peer in peers {
            own.tookSnapshot(index, at: NodeID(peer))
            report(from: peer)
        }
    }

    @Test mutating func `a peer's snapshot counts only while its later reports say that it lacks nothing`() {
        file(through: 10, at: 2)
        report(from: 3)
        own.tookSnapshot(10, at: NodeID(3))
        #expect(!own.areFiledElsewhere(through: 10, among: three))
        report(from: 3)
        #expect(own.areFiledElsewhere(through: 10, among: three) && !own.areFiledElsewhere(through: 11, among: three))
        report(from: 3, hasLosses: true)
        #expect(!own.areFiledElsewhere(through: 10, among: three))
        report(from: 3, isWhole: false)
        #expect(!own.areFiledElsewhere(through: 10, among: three))
    }

    @Test mutating func `a majority of the future voters must have the details too`() {
        let changing = three.changing(to: [NodeID(1), NodeID(2), NodeID(4)], learners: [.init(id: NodeID(4), nonce: 1)])
        file(through: 10, at: 2, 3)
        #expect(!own.areFiledElsewhere(through: 10, among: changing))
        file(through: 12, at: 4)
        #expect(own.areFiledElsewhere(through: 10, among: changing))
    }
}
