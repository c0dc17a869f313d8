import Foundation
import Jobboard
import TestSupport
import Testing
import WireFormat

/// A node that is started with the cluster file of other nodes does no harm.
@Suite(.long, .alone) struct WrongFilesTests {
    /// The cluster file with only these of its nodes, and with additional ones.
    private static func file(_ cluster: TestCluster, ids: [Int], adding more: [Int] = []) throws -> String {
        let data = try Data(contentsOf: cluster.folder.appending(path: "cluster.json"))
        var file = try #require(try JSONSerialization.jsonObject(with: data) as? [String: Any])
        let nodes = try #require(file["nodes"] as? [[String: Any]])
        file["nodes"] =
            nodes.filter { ids.contains($0["id"] as? Int ?? 0) }
            + more.map { ["id": $0, "host": "127.0.0.1", "peer_port": 22_900 + 2 * $0, "client_port": 22_901 + 2 * $0] }
        let path = cluster.folder.appending(path: "wrong-\(UUID().uuidString).json")
        try JSONSerialization.data(withJSONObject: file).write(to: path)
        return path.path
    }

    /// Three nodes in format 2, in which the log names the members.
    private static func finalized() async throws -> TestCluster {
        let cluster = try await TestCluster(nodes: 3, keepsLeader: true)
        let file = cluster.folder.appending(path: "cluster.json").path
        try await eventually("format 2") { try TestCluster.run(["upgrade", "finalize", "--yes", "--config", file]).status == 0 }
        return cluster
    }

    private static func serve(
        _ cluster: TestCluster, _ file: String, node: Int, _ options: [String] = []
    ) throws -> (status: Int32, output: String, errors: String) {
        try TestCluster.run(
            ["serve", "--config", file, "--node", "\(node)", "--data", cluster.dataFolder(node).path] + options)
    }

    @Test(.timeLimit(.minutes(3))) func `a node started alone by mistake does not lead, and rejoins later`()
        async throws
    {
        let cluster = try await Self.finalized()
        let client = try JobboardClient(nodes: cluster.addresses)
        for number in 0..<20 { _ = try await client.post(NewJob(name: "job-\(number)"), timeout: .seconds(30)) }
        try await client.awaitNode(cluster.addresses[2], withJobs: 20)
        #expect(cluster.stop(3) == 0)
        try cluster.start(3, file: try Self.file(cluster, ids: [3]))
        try await eventually("node 3 misses its peers") { cluster.words(of: 3).contains("the cluster file lacks members") }
        cluster.kill(3)
        try cluster.start(3)
        try await client.awaitNode(cluster.addresses[2], withJobs: 20)
        for node in 1...2 { #expect(cluster.process(of: node) != nil, "node \(node) has stopped") }
        await client.shutdown()
    }

    /// The node's folder is empty, so nothing on its disk contradicts the file.
    @Test(.timeLimit(.minutes(3))) func `a node of five among three takes the members from its peers`() async throws {
        let cluster = try await Self.finalized()
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.post(NewJob(name: "one"), timeout: .seconds(30))
        cluster.kill(3)
        try FileManager.default.removeItem(at: cluster.dataFolder(3))
        let file = try Self.file(cluster, ids: [1, 2, 3], adding: [4, 5])
        let checked = try Self.serve(cluster, file, node: 3, ["--check"])
        #expect(checked.output.contains("node 4 at 127.0.0.1:22908: no response"))
        try cluster.start(3, file: file)
        try await client.awaitNode(cluster.addresses[2], withJobs: 1)
        cluster.kill(3)
        _ = try await client.post(NewJob(name: "two"), timeout: .seconds(30))
        await client.shutdown()
    }

    @Test(.timeLimit(.minutes(3))) func `a data folder that is replaced under a running node ends it with one line`() async throws
    {
        let cluster = try await TestCluster(nodes: 3)
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.post(NewJob(name: "one"), timeout: .seconds(30))
        try await client.awaitNode(cluster.addresses[1], withJobs: 1)
        let folder = cluster.dataFolder(2)
        try FileManager.default.moveItem(at: folder, to: cluster.folder.appending(path: "moved"))
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try await eventually("node 2 ends") { cluster.process(of: 2) == nil }
        #expect(cluster.words(of: 2).contains("the data folder was removed or replaced while the node was running"))
        // Nothing was lost: the test puts the folder back.
        try FileManager.default.removeItem(at: folder)
        try FileManager.default.moveItem(at: cluster.folder.appending(path: "moved"), to: folder)
        try cluster.start(2)
        cluster.kill(1)
        _ = try await client.post(NewJob(name: "two"), timeout: .seconds(30))
        await client.shutdown()
    }

    @Test(.timeLimit(.minutes(3))) func `a check disturbs no running node`() async throws {
        let cluster = try await Self.finalized()
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.post(NewJob(name: "one"), timeout: .seconds(30))
        for address in cluster.addresses { try await client.awaitNode(address, withJobs: 1) }
        let right = cluster.folder.appending(path: "cluster.json").path
        let before = try await client.status(of: cluster.addresses[0], timeout: .seconds(10)).term
        // Streams broke at the start of the cluster and were dialled again, so only new disconnections count.
        let breaks = (1...3).map { cluster.words(of: $0).components(separatedBy: "disconnected").count }
        for node in 1...3 {
            try await eventually("node \(node) finds all right") {
                let checked = try Self.serve(cluster, right, node: node, ["--check"])
                return checked.status == 0
                    && checked.output.components(separatedBy: "has the same secret and lists this node").count == 3
                    && checked.output.contains("belongs to node \(node) of cluster \"test\"")
            }
        }
        #expect((1...3).map { cluster.words(of: $0).components(separatedBy: "disconnected").count } == breaks)
        #expect(try await client.status(of: cluster.addresses[0], timeout: .seconds(10)).term == before)
        await client.shutdown()
    }
}
