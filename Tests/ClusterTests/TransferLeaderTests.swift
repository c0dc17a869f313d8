import Foundation
import Jobboard
import TestSupport
import Testing
import WireFormat

/// `jobboard transfer-leader` with real nodes.
@Suite(.alone, .timeLimit(.minutes(3))) struct TransferLeaderTests {
    @Test func `the wanted node becomes the leader, and a node that can't is refused`() async throws {
        let cluster = try await TestCluster(nodes: 3, keepsLeader: true)
        let client = try JobboardClient(nodes: cluster.addresses)
        func transfer(_ words: String...) throws -> (status: Int32, output: String, errors: String) {
            try TestCluster.run(["transfer-leader", "--nodes", cluster.addresses[0], "--timeout", "30s"] + words)
        }
        for node in [1, 2, 3, 1] {
            try await eventually("the leader reaches all nodes") {
                guard let leader = try await client.status().leader else { return false }
                return try await client.status(of: cluster.addresses[Int(leader) - 1]).members.allSatisfy(\.reachable)
            }
            let result = try transfer("\(node)", "-o", "id")
            #expect(result.status == 0 && result.output == "\(node)\n", "\(result.errors)")
            #expect(try await client.status(of: cluster.addresses[node - 1]).role == .leader)
        }
        #expect(try transfer("1").output == "node 1 is already the leader\n")
        #expect(try transfer("4").errors == "jobboard: usage: node 4 is not in cluster \"test\"; its ids are 1, 2, 3\n")
        cluster.kill(3)
        try await eventually("the leader misses node 3") {
            try await client.status(of: cluster.addresses[0]).members.contains { $0.node == 3 && !$0.reachable }
        }
        let refused = try transfer("3")
        #expect(refused.status == 5 && refused.errors.contains("can't reach node 3"), "\(refused.errors)")
        #expect(try transfer().output.hasPrefix("leadership moved from node 1 to node 2; the gap was "))
        await client.shutdown()
    }

    /// The benchmark ends with an error if one does.
    @Test func `no call fails during transfers under load`() throws {
        let result = try TestCluster.run(["bench", "--local-nodes", "3", "--failover", "6", "--graceful", "--concurrency", "16"])
        #expect(result.status == 0 && result.output.contains("TRANSFERS"), "\(result.errors)")
    }
}
