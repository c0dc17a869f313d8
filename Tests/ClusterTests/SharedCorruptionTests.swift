import Foundation
import Jobboard
import TestSupport
import Testing
import WireFormat

/// The same blocks are corrupt on every node, in different bytes.
@Suite(.alone) struct SharedCorruptionTests {
    private struct Dice: RandomNumberGenerator {
        var state: UInt64

        mutating func next() -> UInt64 {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return state ^ state >> 33
        }
    }

    /// Flips bits in the written part of a segment, except its first page and its end.
    private static func turnBits(_ count: Int, in file: URL, _ dice: inout Dice) throws {
        var bytes = try Data(contentsOf: file)
        let end = try #require(bytes.lastIndex { $0 != 0 })
        try #require(end > 1 << 18)
        for _ in 0..<count {
            let offset = Int.random(in: 4096..<end - 4096, using: &dice)
            bytes[offset] ^= 1 << UInt8.random(in: 0..<8, using: &dice)
        }
        try bytes.write(to: file)
    }

    private static func isWhole(_ folder: URL) throws -> Bool {
        try TestCluster.run(["log", "verify", folder.path]).status == 0
    }

    @Test(.timeLimit(.minutes(5))) func `a cluster whose nodes all have corrupt blocks gets every job back`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let lines = (0..<20_000).map { #"{"name":"job-\#($0)","details":["\#($0 * 7919 % 10_007) \#($0 * 104_729 % 99_991)"]}"# }
        let file = cluster.folder.appending(path: "jobs")
        try lines.joined(separator: "\n").write(to: file, atomically: true, encoding: .utf8)
        let nodes = cluster.addresses.joined(separator: ",")
        let posted = try TestCluster.run(["post", "--nodes", nodes, "--timeout", "60s", "--batch", "500", "--from", file.path])
        try #require(posted.status == 0, "\(posted.errors)")
        let client = try JobboardClient(nodes: cluster.addresses)
        for (address, node) in zip(cluster.addresses, 1...) {
            try await eventually("node \(node) has all jobs") {
                try await client.status(of: address, timeout: .seconds(5)).unclaimed == 20_000
            }
        }
        for node in 1...3 { #expect(cluster.stop(node) == 0) }
        var dice = Dice(state: 1)
        for node in 1...3 {
            try Self.turnBits(20, in: cluster.dataFolder(node).appending(path: "segment-00000001"), &dice)
            #expect(try !Self.isWhole(cluster.dataFolder(node)))
        }
        for node in 1...3 { try cluster.start(node) }
        try await eventually("all jobs are back") {
            try await client.count(state: .unclaimed, timeout: .seconds(5)) == 20_000
        }
        for (address, node) in zip(cluster.addresses, 1...) {
            try await eventually("node \(node) is repaired") {
                let status = try await client.status(of: address, timeout: .seconds(5))
                return status.unclaimed == 20_000 && status.repair.missingBlocks == 0
            }
        }
        await client.shutdown()
        for node in 1...3 {
            #expect(cluster.stop(node) == 0)
            #expect(try Self.isWhole(cluster.dataFolder(node)), "node \(node)")
        }
    }
}
