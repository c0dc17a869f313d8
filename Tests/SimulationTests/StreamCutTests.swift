import Consensus
import NodeEngine
import TestSupport
import Testing

@testable import Simulation

/// A leader whose streams are cut while its datagrams get through: all followers get heartbeats, none gets entries.
@Suite(.proof) struct StreamCutTests {
    private struct Run {
        var cluster: SimulatedCluster
        let leader: Int

        /// A cluster with clients and a leader. Then the leader's streams are cut in both directions for the rest of the run.
        init(seed: UInt64, nodes: Int) throws {
            cluster = SimulatedCluster(seed: seed, nodes: nodes, plan: FaultPlan())
            for node in 0..<nodes {
                cluster.queue.plan(.start(node: node), at: UInt64(node))
                cluster.queue.plan(.tick(node: node), at: 1000 + UInt64(node))
            }
            for client in cluster.clients.indices { cluster.queue.plan(.clientTurn(client), at: 5000 + UInt64(client)) }
            try cluster.advance(until: 3_000_000)
            leader = try #require(cluster.nodes.firstIndex { $0.engine?.replica.isLeader == true })
            for other in 0..<nodes where other != leader {
                cluster.network.cutStreams.formUnion([cluster.link(leader, other), cluster.link(other, leader)])
            }
        }

        private func leads(_ node: Int) -> Bool {
            cluster.nodes[node].engine.map { $0.replica.isLeader && $0.replica.isTermStartCommitted } == true
        }

        /// Runs until the leader has an entry that it can't commit. While its clients only wait, it has no reason to step down.
        mutating func advanceUntilStuck() throws {
            let end = cluster.time + 60_000_000
            while let replica = cluster.nodes[leader].engine?.replica, replica.commit == replica.log.lastIndex {
                try #require(cluster.time < end, "no client writes")
                try cluster.advance(until: cluster.time + 10_000)
            }
        }

        /// Runs for 8 s. Returns after how many milliseconds another node led and had committed its first entry, and how often
        /// the old leader was elected again.
        mutating func watch() throws -> (successor: UInt64?, wins: Int) {
            let start = cluster.time
            var successor: UInt64? = nil
            var wins: Int = 0
            var wasLeader = true
            while cluster.time < start + 8_000_000 {
                try cluster.advance(until: cluster.time + 10_000)
                if successor == nil, cluster.nodes.indices.contains(where: { $0 != leader && leads($0) }) {
                    successor = (cluster.time - start) / 1000
                }
                let isLeader = cluster.nodes[leader].engine?.replica.isLeader == true
                if isLeader, !wasLeader { wins += 1 }
                wasLeader = isLeader
            }
            return (successor, wins)
        }
    }

    /// Under a tiny memory limit, all posts may be refused, and then nothing is written.
    static let seeds = (1...30 as ClosedRange<UInt64>).filter { Workload(seed: $0, plan: FaultPlan()).memoryScale == 0 }

    /// If pre-votes also used datagrams, the old leader would be elected again in some of these runs.
    @Test(arguments: [3, 5], seeds)
    func `a leader without streams gives way and does not come back`(nodes: Int, seed: UInt64) throws {
        var run = try Run(seed: seed, nodes: nodes)
        try run.advanceUntilStuck()
        let (successor, wins) = try run.watch()
        // The leader steps down 1 to 2 s after its last commit, and the others elect a leader within another second or two.
        #expect(wins == 0)
        #expect(successor.map { $0 < 4500 } == true, "another node led after \(successor ?? 0) ms")
    }
}
