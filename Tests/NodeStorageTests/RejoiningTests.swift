import Consensus
import PeerProtocol
import Testing

@testable import NodeStorage

/// A node that has lost its log finds out who the members are.
struct RejoiningTests {
    private static let founders = Configuration(voters: [1, 2, 3].map { NodeID($0) })

    /// The four entries, at indexes 10 to 13, by which nodes 4 and 5 replace nodes 2 and 3.
    private let steps = Array(
        sequence(
            first: founders.changing(
                to: [1, 4, 5].map { NodeID($0) }, learners: [4, 5].map { Configuration.Learner(id: NodeID($0), nonce: 7) }),
            next: \.nextStep)
    ).enumerated().map { offset, step in
        var step = step
        step.index = 10 + LogIndex(offset)
        step.format = .two
        return step
    }

    private func answer(_ ends: inout PeerLogEnds, _ peers: [UInt64], _ members: MembersInLog, term: Term = 1, nonce: UInt32 = 7)
    {
        let last = EntrySummary(kind: .tick, term: 1, index: 20, time: 0, nextCommand: 0, digest: .zero, byteCount: 0)
        for peer in peers { ends.answered(NodeID(peer), nonce: nonce, term: term, last: last, members: members) }
    }

    private func log(_ committed: Int, pending: Int? = nil) -> MembersInLog {
        .logged(LoggedConfigurations(committed: steps[committed], pending: pending.map { steps[$0] }))
    }

    @Test func `learners are awaited, since one may be a candidate by an entry that only it has`() {
        var ends = PeerLogEnds(of: NodeID(1), founders: Self.founders, nonce: 7)
        answer(&ends, [2, 3, 5], log(0))
        #expect(ends.verdict == nil && ends.awaitedPeers == [NodeID(4)])
        answer(&ends, [4], log(0, pending: 1), term: 9)
        #expect(ends.verdict?.term == 9)
    }

    @Test func `a later answer leads on to newer members, and removed nodes are not awaited`() {
        var ends = PeerLogEnds(of: NodeID(1), founders: Self.founders, nonce: 7)
        answer(&ends, [2], .founders)
        #expect(ends.awaitedPeers == [NodeID(3)])
        answer(&ends, [4], log(2, pending: 3))
        #expect(ends.awaitedPeers == [NodeID(3), NodeID(5)])
        answer(&ends, [5], log(3))
        #expect(ends.verdict != nil)
    }

    @Test func `a peer that may lack a configuration is no witness, but no reason to give up`() {
        var ends = PeerLogEnds(of: NodeID(1), founders: Self.founders, nonce: 7)
        answer(&ends, [2], .founders)
        answer(&ends, [3], .unknown)
        #expect(ends.verdict == nil && !ends.isHopeless && ends.awaitedPeers == [NodeID(3)])
    }

    @Test func `the only founder does not despair before it has heard the later members`() {
        var log = DamagedLog(base: .beforeFirst, last: .beforeFirst, hardState: HardState(term: 0, vote: nil))
        log.isEndLost = true
        log.format = .two
        let peers = [NodeID(2), NodeID(3)]
        let repair = NodeRepair(log, of: NodeID(1), founders: [NodeID(1)], peers: peers, reason: "a test", seed: 1)
        #expect(repair.wayOut == nil && repair.awaitedPeers == peers)
    }

    @Test func `a node is new only if a committed configuration has its own nonce`() {
        var ends = PeerLogEnds(of: NodeID(4), founders: Self.founders, nonce: 7)
        answer(&ends, [1, 2, 3, 5], .logged(LoggedConfigurations(committed: Self.founders, pending: steps[0])))
        #expect(!ends.isNewLearner && ends.verdict == nil && !ends.isHopeless)
        answer(&ends, [1], log(0))
        #expect(ends.isNewLearner)
        var restarted = PeerLogEnds(of: NodeID(4), founders: Self.founders, nonce: 8)
        answer(&restarted, [1], log(0), nonce: 8)
        #expect(!restarted.isNewLearner && restarted.awaitedPeers == [2, 3, 5].map { NodeID($0) })
    }
}
