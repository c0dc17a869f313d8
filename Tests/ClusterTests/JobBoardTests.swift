import Jobboard
import JobboardTesting
import TestSupport
import Testing
import WireFormat

@Suite(.alone, .timeLimit(.minutes(10))) struct JobBoardTests {
    @Test func `a real node keeps what every board promises`() async throws {
        let cluster = try await TestCluster(nodes: 1)
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.awaitLeader()
        try await client.connect()
        #expect(client.isConnected)
        for check in JobBoardConformance.checks {
            do { try await check.run(client) } catch { Issue.record("\(check): \(error)") }
        }
        await client.close()
    }
}
