import Foundation
import Jobboard
import TestSupport
import Testing
import WireFormat

/// One node of three accepts connections and says nothing.
@Suite(.alone, .serialized, .timeLimit(.minutes(3))) struct FrozenNodeTests {
    @Test func `a client and a command get past a frozen leader long before their timeouts for it`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.post(NewJob(name: "before"), timeout: .seconds(30))
        let leader = Int(try await client.awaitLeader())
        // These would wait for a handshake for longer than the test may take.
        var configuration = client.configuration
        configuration.timeouts.connect = .seconds(600)
        let fresh = try (0..<12).map { _ in try JobboardClient(configuration) }
        let frozen = try #require(cluster.process(of: leader))
        kill(frozen, SIGSTOP)
        defer { kill(frozen, SIGCONT) }
        _ = try await client.post(NewJob(name: "after"), timeout: .seconds(30))
        for client in fresh {
            if (try? await client.post(NewJob(name: "first"), timeout: .milliseconds(300))) == nil {
                _ = try await client.post(NewJob(name: "second"), timeout: .seconds(10))
            }
            await client.shutdown()
        }
        await client.shutdown()
        // The timeout is below that of a handshake. The second list has names that the nodes don't use.
        let nodes = cluster.addresses.joined(separator: ",")
        for list in [nodes, nodes.replacing("127.0.0.1", with: "localhost")] {
            for _ in 0..<6 {
                let result = try TestCluster.run(["post", "command", "--nodes", list, "--timeout", "1400ms"])
                #expect(result.status == 0, "\(result.errors)")
            }
        }
    }
}
