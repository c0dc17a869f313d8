import Jobboard
import TestSupport
import Testing
import WireFormat

/// Bulk operations on real processes.
@Suite(.alone) struct BulkTests {
    @Test(.timeLimit(.minutes(5)))
    func `an operation whose leader is killed halfway changes each job once`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let client = try JobboardClient(nodes: cluster.addresses)
        let count = 40_000
        for _ in 0..<10 {
            try await client.post((0..<count / 10).map { _ in NewJob("invoice") }, timeout: .seconds(60))
        }
        let options = ["--nodes", cluster.addresses.joined(separator: ","), "--timeout", "60s"]
        // At full speed it would end within about a second, perhaps before the kill.
        let begun = try TestCluster.run(["bulk", "trash", "name=invoice", "--rate", "4000", "--yes", "-o", "id"] + options)
        let id = try #require(UInt64(begun.output.dropLast()), "\(begun.errors)")
        try await eventually("the operation has begun to change jobs") { try await client.bulkOperation(id).changed > 0 }
        let leader = Int(try await client.awaitLeader())
        #expect(try await client.bulkOperation(id).state == .running, "it must be interrupted for this test")
        cluster.kill(leader)
        let end = try await client.finishedBulk(id, timeout: .seconds(60))
        #expect(end.state == .done && end.changed == count && end.skipped == 0)

        var trashed: [JobID: Int] = [:]
        for try await event in client.watch(from: id) {
            if event.kind == .bulkDone { break }
            if event.kind == .trashed, event.bulk == id, let job = event.job { trashed[job, default: 0] += 1 }
        }
        #expect(trashed.count == count && trashed.values.allSatisfy { $0 == 1 })
        #expect(try await client.count() == 0)
        await client.shutdown()
    }

    @Test(.timeLimit(.minutes(5)))
    func `trash and restore change the jobs that --where names, and a dry run none`() async throws {
        let cluster = try await TestCluster(nodes: 1)
        let client = try JobboardClient(nodes: cluster.addresses)
        try await client.post([NewJob("a"), NewJob("a"), NewJob("b")], timeout: .seconds(60))
        let options = ["--nodes", cluster.addresses.joined(separator: ","), "--timeout", "60s", "-o", "id"]
        let other = try String(TestCluster.run(["list", "name=b"] + options).output.dropLast())
        let steps: [(typed: [String], left: Int)] = [
            (["trash", other, "--who", "w", "--dry-run"], 3), (["trash", "--where", "name=a", "--dry-run"], 3),
            (["trash", "--where", "name=a", "--yes", "--wait"], 1),
            (["restore", "--where", "name=a", "--limit", "1", "--yes", "--wait"], 2), (["trash", other, "--who", "w"], 1),
        ]
        for step in steps {
            let ended = try TestCluster.run(step.typed + options)
            #expect(!ended.output.isEmpty, "\(step.typed): \(ended.errors)")
            #expect(try await client.count() == step.left, "\(step.typed)")
        }
        await client.shutdown()
        withExtendedLifetime(cluster) {}
    }
}
