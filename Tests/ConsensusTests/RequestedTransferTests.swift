import Testing

@testable import Consensus

/// Leadership transfers that an operator asks for.
@Suite struct RequestedTransferTests {
    /// Three nodes that follow node 1.
    private var harness = ReplicaHarness()

    init() {
        harness.build(3)
        harness.timeOut(NodeID(1))
        harness.run()
        pass(50)
    }

    private mutating func pass(_ milliseconds: UInt64, only: NodeID? = nil) {
        for _ in 0..<milliseconds / 50 {
            harness.elapse(50, only: only)
            harness.run()
        }
    }

    private func refusal(of wanted: UInt64?, at node: UInt64 = 1) -> TransferRefusal? {
        do {
            _ = try harness.nodes[NodeID(node)]!.transferee(wanted: wanted.map { NodeID($0) })
            return nil
        } catch {
            return error
        }
    }

    @Test(arguments: [2, 3] as [UInt64]) mutating func `the wanted node leads next, without a timeout`(wanted: UInt64) {
        harness.step(NodeID(1), .propose(kind: .commands, payload: [1], commandCount: 1))
        harness.step(NodeID(1), .transferLeadership(to: NodeID(wanted)))
        #expect(refusal(of: nil) == .notNow)
        harness.run()
        #expect(harness.nodes.values.filter(\.isLeader).map(\.id) == [NodeID(wanted)])
        #expect(harness.nodes[NodeID(wanted)]?.commit == 3)
    }

    /// Commits the second entry while it is still on its way to node 3.
    private mutating func leaveThirdBehind() {
        harness.step(NodeID(1), .propose(kind: .commands, payload: [1], commandCount: 1))
        for node in [NodeID(1), NodeID(2)] {
            harness.sync(node)
            harness.deliver { $0.to != NodeID(3) }
        }
        #expect(harness.nodes[NodeID(1)]?.commit == 2 && harness.nodes[NodeID(3)]?.log.lastIndex == 1)
    }

    @Test mutating func `a transfer to a follower that is behind loses no committed entry`() {
        leaveThirdBehind()
        harness.step(NodeID(1), .transferLeadership(to: NodeID(3)))
        harness.deliver { if case .timeoutNow = $0.message { true } else { false } }
        harness.run()
        #expect(harness.nodes.values.filter(\.isLeader).map(\.id) == [NodeID(3)] && harness.halted.isEmpty)
        #expect(harness.nodes[NodeID(3)]?.log.summary(at: 2)?.term == 1)
    }

    @Test mutating func `voters compare logs in a transfer too`() {
        leaveThirdBehind()
        let request = RequestVote(term: 2, lastIndex: 1, lastTerm: 1, isLeadershipTransfer: true)
        harness.step(NodeID(2), .message(from: NodeID(3), .requestVote(request)))
        #expect(harness.nodes[NodeID(2)]?.term == 2 && harness.nodes[NodeID(2)]?.hardState.vote == nil)
    }

    @Test mutating func `a read that the former leader never confirmed is answered by the new one`() {
        harness.setCut(NodeID(2), true)
        harness.step(NodeID(2), .read(7))
        harness.run()
        harness.setCut(NodeID(2), false)
        harness.step(NodeID(1), .transferLeadership(to: NodeID(2)))
        harness.run()
        #expect(!harness.transcript.lines.contains("2 may answer read 7 at 2"))
        pass(50)
        #expect(harness.transcript.lines.contains("2 may answer read 7 at 2"))
    }

    @Test func `only a leader transfers, and only to a follower`() {
        #expect(refusal(of: 3, at: 2) == .notNow)
        #expect(refusal(of: 1) == .notFollower && refusal(of: 4) == .notFollower)
    }

    @Test mutating func `a silent follower is refused, and writes don't wait for it`() {
        harness.setCut(NodeID(3), true)
        pass(200, only: NodeID(1))
        #expect(refusal(of: 3) == .silent && refusal(of: 2) == nil)
        harness.step(NodeID(1), .transferLeadership(to: NodeID(3)))
        #expect(harness.nodes[NodeID(1)]?.isTransferringLeadership == false)
    }

    @Test mutating func `a follower that is short of disk space or far behind is refused`() {
        harness.step(NodeID(2), .headroom(.reserve))
        pass(50)
        harness.setCut(NodeID(3), true)
        for _ in 0..<300 {
            harness.step(NodeID(1), .propose(kind: .commands, payload: [1], commandCount: 1))
            harness.run()
        }
        #expect(refusal(of: 2) == .shortOfDisk && refusal(of: 3) == .behind)
    }

    @Test mutating func `a transfer that fails is given up, and the next one has to wait`() {
        harness.setCut(NodeID(3), true)
        harness.step(NodeID(1), .transferLeadership(to: NodeID(3)))
        pass(1000, only: NodeID(1))
        #expect(harness.nodes[NodeID(1)]?.isLeader == true && harness.nodes[NodeID(1)]?.isTransferringLeadership == false)
        #expect(refusal(of: 2) == .notNow)
        pass(3000, only: NodeID(1))
        #expect(refusal(of: 2) == nil)
    }
}
