import Foundation
import Jobboard
import TestSupport
import Testing
import WireFormat

/// Nodes that have lost their data folder.
@Suite(.long, .alone) struct RejoinTests {
    @Test(.timeLimit(.minutes(3))) func `a node that lost its folder comes back with everything`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let client = try JobboardClient(nodes: cluster.addresses)
        for number in 0..<50 { _ = try await client.post(NewJob(name: "job-\(number)"), timeout: .seconds(30)) }
        try await client.awaitNode(cluster.addresses[0], withJobs: 50)
        // One of the other nodes is down, and the repair needs its answer.
        cluster.kill(2)
        cluster.kill(3)
        try FileManager.default.removeItem(at: cluster.dataFolder(3))
        try cluster.start(3, options: ["--rejoin"])
        let log = cluster.folder.appending(path: "node-3.log")
        try await eventually("it says whom it waits for") {
            try String(contentsOf: log, encoding: .utf8).split(separator: "\n").contains {
                $0.contains("still damaged") && $0.contains("peers.awaiting=2")
            }
        }
        // The node serves no requests, and sends clients to another node.
        let waiting = try await client.status(of: cluster.addresses[2], timeout: .seconds(10))
        #expect(waiting.role == .repairing && waiting.repair.waitsFor == [2] && waiting.repair.reason != nil)
        let table = try TestCluster.run(["status", "--nodes", cluster.addresses[2], "-o", "table"])
        #expect(table.output.contains("repairing") && table.output.contains("waiting for node 2"), "\(table.output)")
        let other = try JobboardClient(nodes: [cluster.addresses[2], cluster.addresses[0]])
        #expect(try await other.count(consistency: .stale, timeout: .seconds(10)) == 50)
        await other.shutdown()
        try cluster.start(2)
        try await client.awaitNode(cluster.addresses[2], withJobs: 50)
        try await eventually("it says what it fetched") {
            try await client.status(of: cluster.addresses[2], timeout: .seconds(1)).repair.repairedBlocks > 0
        }
        let metrics = try TestCluster.run(["status", "--nodes", cluster.addresses[2], "--metrics"]).output
        #expect(metrics.contains("jobboard_repairing{address=\"\(cluster.addresses[2])\",cluster=\"test\",node=\"3\"} 0\n"))
        // The node counts towards the majority again: it is needed while another one is down.
        cluster.kill(1)
        _ = try await client.post(NewJob(name: "afterwards"), timeout: .seconds(30))
        await client.shutdown()
        for node in 2...3 { #expect(cluster.stop(node) == 0) }
        let verdict = try TestCluster.run(["log", "verify", cluster.dataFolder(3).path])
        #expect(verdict.status == 0, "\(verdict.output)\(verdict.errors)")
    }

    /// The operator does not say that the log was lost. The node finds out, and does not vote as if it had never voted.
    @Test(.timeLimit(.minutes(3))) func `a node whose folder vanished finds out by itself`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let client = try JobboardClient(nodes: cluster.addresses)
        for number in 0..<20 { _ = try await client.post(NewJob(name: "job-\(number)"), timeout: .seconds(30)) }
        try await client.awaitNode(cluster.addresses[0], withJobs: 20)
        cluster.kill(2)
        cluster.kill(3)
        try FileManager.default.removeItem(at: cluster.dataFolder(3))
        try cluster.start(3)
        let log = cluster.folder.appending(path: "node-3.log")
        try await eventually("it says that it has lost its log") {
            try String(contentsOf: log, encoding: .utf8).contains(/has lost its log|log is lost/)
        }
        // Node 1 gets no majority with its help.
        try await eventually("it waits for node 2 alone") {
            let waiting = try await client.status(of: cluster.addresses[2], timeout: .seconds(1))
            return waiting.role == .repairing && waiting.repair.waitsFor == [2]
        }
        try cluster.start(2)
        try await client.awaitNode(cluster.addresses[2], withJobs: 20)
        await client.shutdown()
        for node in 1...3 { #expect(cluster.stop(node) == 0) }
    }

    @Test(.timeLimit(.minutes(3))) func `a node with an old copy of its folder is told so, and repaired`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let client = try JobboardClient(nodes: cluster.addresses)
        for number in 0..<10 { _ = try await client.post(NewJob(name: "job-\(number)"), timeout: .seconds(30)) }
        try await client.awaitNode(cluster.addresses[2], withJobs: 10)
        #expect(cluster.stop(3) == 0)
        let copy = cluster.folder.appending(path: "copy")
        try FileManager.default.copyItem(at: cluster.dataFolder(3), to: copy)
        try cluster.start(3)
        // What is acknowledged from now on is only on the disks of nodes 1 and 3.
        try await client.awaitNode(cluster.addresses[2], withJobs: 10)
        cluster.kill(2)
        for number in 10..<20 { _ = try await client.post(NewJob(name: "job-\(number)"), timeout: .seconds(30)) }
        cluster.kill(3)
        try FileManager.default.removeItem(at: cluster.dataFolder(3))
        try FileManager.default.moveItem(at: copy, to: cluster.dataFolder(3))
        try cluster.start(3)
        try await eventually("it is told") { cluster.words(of: 3).contains("data folder is an old copy") }
        // The repair needs the answers of both other nodes.
        try cluster.start(2)
        try await client.awaitNode(cluster.addresses[2], withJobs: 20)
        // The node counts towards the majority again.
        cluster.kill(1)
        _ = try await client.post(NewJob(name: "afterwards"), timeout: .seconds(30))
        await client.shutdown()
    }

    /// Two nodes could elect a leader before the third knew that the cluster is new.
    @Test(.timeLimit(.minutes(5))) func `no node of a new cluster takes itself for one that has lost its log`() async throws {
        for _ in 0..<5 {
            let cluster = try await TestCluster(nodes: 3)
            let client = try JobboardClient(nodes: cluster.addresses)
            _ = try await client.post(NewJob(name: "first"), timeout: .seconds(30))
            try await eventually("every node has the job") {
                for address in cluster.addresses {
                    guard try await client.status(of: address, timeout: .seconds(1)).unclaimed == 1 else { return false }
                }
                return true
            }
            await client.shutdown()
            for node in 1...3 {
                #expect(!cluster.words(of: node).contains(/has lost its log|log is lost/), "\(cluster.words(of: node))")
            }
        }
    }

    /// Only all nodes together can tell that there is no log to lose; otherwise the operator has to say so.
    @Test(.timeLimit(.minutes(3))) func `a cluster begins when all its nodes are there or it is told to`() async throws {
        let cluster = try await TestCluster(nodes: 3, starting: [1, 2])
        let client = try JobboardClient(nodes: cluster.addresses)
        try await eventually("both wait for node 3") {
            for address in cluster.addresses[..<2] {
                guard try await client.status(of: address, timeout: .seconds(1)).repair.waitsFor == [3] else { return false }
            }
            return true
        }
        for node in 1...2 { #expect(cluster.stop(node) == 0) }
        for node in 1...2 { try cluster.start(node, options: ["--bootstrap"]) }
        _ = try await client.post(NewJob(name: "first"), timeout: .seconds(30))
        // The third node starts late.
        try cluster.start(3)
        try await client.awaitNode(cluster.addresses[2], withJobs: 1)
        await client.shutdown()
        for node in 1...3 { #expect(cluster.stop(node) == 0) }
    }

    @Test func `a node that is alone has no cluster to rejoin`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        let result = try TestCluster.run(["serve", "--data", folder.path, "--rejoin"])
        #expect(result.status == 2 && result.errors.contains("the only node of cluster"), "\(result.errors)")
    }
}
