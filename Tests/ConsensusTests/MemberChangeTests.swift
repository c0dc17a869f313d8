import Testing

@testable import Consensus

struct MemberChangeTests {
    private var cluster = ReplicaHarness()

    private subscript(node: UInt64) -> Replica { cluster.nodes[NodeID(node)]! }
    private func ids(_ nodes: UInt64...) -> [NodeID] { nodes.map { NodeID($0) } }

    /// Node 1 leads, and the first entry of the change is committed.
    private mutating func begin(nodes: Int, founders: Int, wanted: [NodeID]) {
        cluster.build(nodes, founders: founders)
        cluster.timeOut(NodeID(1))
        cluster.run()
        cluster.change(at: NodeID(1), to: wanted)
        cluster.run()
    }

    /// Lets time pass until the node has appended a configuration of this phase, which no other node has yet.
    private mutating func advance(_ node: UInt64, to phase: Configuration.Phase) {
        for _ in 0..<200 where self[node].configuration.phase != phase {
            cluster.run()
            cluster.elapse(25)
        }
        #expect(self[node].configuration.phase == phase)
    }

    private mutating func pass(_ milliseconds: UInt64) {
        for _ in 0..<milliseconds / 25 {
            cluster.elapse(25)
            cluster.run()
        }
    }

    @Test(arguments: [[2, 3], [4, 5]] as [[UInt64]])
    mutating func `a joint commit and a joint read need both majorities`(silent: [UInt64]) {
        begin(nodes: 5, founders: 3, wanted: ids(1, 4, 5))
        advance(1, to: .joint)
        for node in silent { cluster.setCut(NodeID(node), true) }
        cluster.step(NodeID(1), .read(9))
        cluster.run()
        #expect(self[1].commit < self[1].configuration.index)
        #expect(!cluster.transcript.take().contains { $0.contains("may answer read") })
        for node in silent { cluster.setCut(NodeID(node), false) }
        pass(2000)
        #expect(cluster.transcript.take().contains { $0.contains("may answer read 9") })
        #expect(self[4].configuration.voters == ids(1, 4, 5) && self[4].configuration.removed == ids(2, 3))
    }

    @Test(arguments: [1, 2] as [UInt64]) mutating func `a change waits while log time would follow a wrong clock`(wrong: UInt64) {
        cluster.ahead[NodeID(wrong)] = 1 << 35
        begin(nodes: 3, founders: 3, wanted: ids(wrong))
        pass(2000)
        #expect(self[1].configuration.phase == .catchingUp && self[1].stamp() < 1 << 20)
        #expect(self[1].obstacles(to: ids(wrong)).map(\.node) == ids(wrong) && self[1].obstacles(to: ids(3)).isEmpty)
        #expect(self[1].clockOffsets.filter { $0.offset > 1 << 34 }.map(\.node) == ids(wrong))
    }

    @Test(arguments: [[1, 2, 4], [3]] as [[UInt64]])
    mutating func `a change proceeds once a clock that was behind is corrected`(voters: [UInt64]) {
        let wanted = voters.map { NodeID($0) }
        for node in ids(1, 2, 3, 4) where node != wanted.last { cluster.ahead[node] = 3_600_000 }
        begin(nodes: 4, founders: 3, wanted: wanted)
        pass(2000)
        #expect(self[1].configuration.phase == .catchingUp)
        cluster.ahead[wanted.last!] = 3_600_000
        pass(1000)
        #expect(self[voters.last!].configuration.voters == wanted)
    }

    @Test mutating func `clocks that jump ahead during a change don't take log time with them`() {
        begin(nodes: 5, founders: 3, wanted: ids(1, 2, 3, 4, 5))
        for node in ids(2, 3, 4, 5) { cluster.ahead[node] = 3_600_000 }
        pass(2000)
        #expect(self[1].configuration.phase == .catchingUp && self[1].stamp() < 10_000)
    }

    @Test mutating func `a leaving node stands if only its log can win`() {
        begin(nodes: 3, founders: 3, wanted: ids(2))
        advance(1, to: .leaving)
        // Node 2 is still joint, so it needs a vote of node 1, whose log is longer.
        cluster.sync(NodeID(1))
        for node in ids(1, 3) { cluster.crash(node) }
        cluster.start(NodeID(1))
        pass(5000)
        #expect(self[2].isLeader && self[2].configuration.phase == .stable && self[2].configuration.removed == ids(1, 3))
        #expect(cluster.halted.isEmpty)
    }

    @Test mutating func `a node that takes itself for a learner votes`() {
        begin(nodes: 4, founders: 3, wanted: ids(1, 2, 4))
        advance(1, to: .joint)
        cluster.drop { $0.to == NodeID(4) }
        cluster.setCut(NodeID(4), true)
        cluster.run()
        cluster.crash(NodeID(1))
        cluster.setCut(NodeID(4), false)
        #expect(self[4].configuration.phase == .catchingUp && self[2].configuration.phase == .joint)
        pass(5000)
        #expect(self[4].configuration.removed == ids(3))
    }

    @Test mutating func `a leaving leader hands over without waiting for a timeout`() {
        begin(nodes: 4, founders: 3, wanted: ids(2, 3, 4))
        advance(1, to: .leaving)
        pass(100)
        #expect(!self[1].isLeader && self[4].configuration.removed == ids(1))
        let term = self[2].term
        pass(5000)
        #expect(self[1].term == term && self[2].term == term)
    }

    @Test mutating func `a silent learner holds up the change but not the commits`() {
        begin(nodes: 3, founders: 1, wanted: ids(1, 2, 3))
        cluster.crash(NodeID(3))
        pass(2000)
        cluster.step(NodeID(1), .propose(kind: .commands, payload: [], commandCount: 1))
        cluster.sync(NodeID(1))
        #expect(self[1].commit == self[1].log.lastIndex && self[1].configuration.phase == .catchingUp)
        #expect(self[1].obstacles(to: ids(1, 2, 3)).map(\.trouble) == [.silent])
    }

    @Test mutating func `a truncation brings back the configuration before`() {
        begin(nodes: 4, founders: 3, wanted: ids(1, 2, 4))
        cluster.crash(NodeID(4))
        cluster.step(NodeID(1), .reconfigure(self[1].configuration.cancelled))
        cluster.setCut(NodeID(1), true)
        pass(3000)
        #expect(self[1].configuration.phase == .stable)
        cluster.setCut(NodeID(1), false)
        pass(1000)
        #expect(self[1].configuration == self[2].configuration && self[1].configuration.phase == .catchingUp)
    }

    @Test func `configurations survive their encoding, and other bytes are refused`() throws {
        var first = Configuration(voters: ids(1, 2, 3))
        first.index = 9
        first.format = .two
        first = first.changing(to: ids(1, 4, .max), learners: ids(4, .max).map { Configuration.Learner(id: $0, nonce: .max) })
        for configuration in sequence(first: first, next: \.nextStep) {
            let bytes = configuration.bytes
            #expect(Configuration(bytes: bytes[...]) == configuration && Configuration(bytes: (bytes + [0])[...]) == nil)
            for offset in bytes.indices {
                var changed = bytes
                changed[offset] ^= 0x82
                #expect(Configuration(bytes: bytes[..<offset]) == nil && Configuration(bytes: changed[...]) != configuration)
            }
        }
    }
}
