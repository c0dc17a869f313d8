import Foundation
import Jobboard
import TestSupport
import Testing
import WireFormat

/// Real processes on disks that fill up and are emptied again.
@Suite(.long, .alone, .enabled(if: TestDisk.canMount, "a tmpfs can't be mounted")) struct FullDiskTests {
    /// Posts incompressible jobs until `isEnough` returns true, and throws if that takes too many. Returns the jobs that were
    /// acknowledged, and the error of the last post if it was refused.
    private func postLarge(
        _ client: JobboardClient, until isEnough: () async throws -> Bool
    ) async throws -> (posted: [JobID], refusal: JobboardError?) {
        var posted: [JobID] = []
        for number in 0..<600 {
            let digits = (0..<3750).map { _ in String(UInt64.random(in: (1 << 60)...(.max)), radix: 16) }.joined()
            do throws(JobboardError) {
                let job = NewJob(name: "large-\(number)", details: Array("\"\(digits)\"".utf8))
                posted.append(try await client.post(job, timeout: .seconds(30)).job.id)
            } catch {
                return (posted, error)
            }
            if try await isEnough() { return (posted, nil) }
        }
        throw TestCluster.Failure(description: "600 large jobs were posted on disks that should be full")
    }

    /// Fills the disks until posts are refused, then frees them. No node needs a restart; one is restarted only to show that it
    /// starts on a full disk.
    @Test(.timeLimit(.minutes(5))) func `a full cluster refuses posts works jobs off and recovers by itself`() async throws {
        var disks: [TestDisk] = []
        // Once emptied, a disk must have room for new spares even if a snapshot of all jobs is written first.
        let cluster = try await TestCluster(nodes: 3) { disks.append(try TestDisk(at: $0, mebibytes: 128)) }
        defer { withExtendedLifetime(cluster) { disks.forEach { $0.remove() } } }
        let client = try JobboardClient(nodes: cluster.addresses)
        var acknowledged = [try await client.post(NewJob(name: "first"), timeout: .seconds(30)).job.id]
        try await eventually("the spares are made") { disks.allSatisfy { $0.spares == 2 } }
        let processes = (1...3).map { cluster.process(of: $0) }

        // One disk is full: another node takes over, and clients notice nothing.
        let first = try await client.awaitLeader()
        try disks[Int(first) - 1].fill()
        let before = try await postLarge(client) { try await client.status().leader.map { $0 != first } ?? false }
        #expect(before.refusal == nil, "\(before.refusal.map { "\($0)" } ?? "")")
        acknowledged += before.posted

        // All disks are full: posts are refused, and jobs can still be consumed.
        for node in 1...3 where node != Int(first) { try disks[node - 1].fill() }
        let after = try await postLarge(client) { false }
        #expect(after.refusal?.code == .readOnly, "\(after.refusal.map { "\($0)" } ?? "")")
        acknowledged += after.posted
        var consumed: Set<JobID> = []
        for _ in 0..<5 {
            let job = try #require(try await client.claimNext(worker: "w", timeout: .seconds(30)).first)
            let done = try await client.consume(job.id, worker: "w", fence: job.fence, timeout: .seconds(30))
            #expect(done.state == .complete)
            consumed.insert(job.id)
        }
        let nodes = cluster.addresses.joined(separator: ",")
        try await eventually("the commands report the refusal") {
            // Snapshots have released some of the log, which makes room for further posts.
            acknowledged += try await postLarge(client) { false }.posted
            let refused = try TestCluster.run(["post", "late", "--nodes", nodes])
            let table = try TestCluster.run(["status", "--nodes", nodes, "-o", "table"]).output
            return refused.status == 5 && refused.errors.contains("read_only") && table.contains("read-only")
        }

        // A node starts on a full disk.
        let leader = try await client.awaitLeader()
        let follower = (1...3).first { $0 != Int(leader) }!
        #expect(cluster.stop(follower) == 0)
        try cluster.start(follower)
        let address = cluster.addresses[follower - 1]
        try await eventually("node \(follower) starts on its full disk") {
            try await client.status(of: address, timeout: .seconds(1)).leader != nil
        }

        // There is space again.
        try disks.forEach { try $0.empty() }
        try await eventually("posts are taken again") {
            acknowledged.append(try await client.post(NewJob(name: "last"), timeout: .seconds(5)).job.id)
            return true
        }
        for node in 1...3 where node != follower {
            #expect(cluster.process(of: node) == processes[node - 1], "node \(node) never ended:\n\(cluster.words(of: node))")
        }
        for line in ["the disk is full", "refusing posts", "the disk has space again"] {
            try await eventually("a node logs \"\(line)\"") { (1...3).contains { cluster.words(of: $0).contains(line) } }
        }
        await client.shutdown()
        try await expect(Set(acknowledged).subtracting(consumed), at: cluster)
    }

    /// The blocks that are fetched for a damaged log need space, too.
    @Test(.timeLimit(.minutes(3))) func `a repair waits for room`() async throws {
        var disks: [TestDisk] = []
        let cluster = try await TestCluster(nodes: 3) { disks.append(try TestDisk(at: $0, mebibytes: 64)) }
        defer { withExtendedLifetime(cluster) { disks.forEach { $0.remove() } } }
        let client = try JobboardClient(nodes: cluster.addresses)
        for number in 0..<100 { _ = try await client.post(NewJob(name: "job-\(number)"), timeout: .seconds(30)) }
        try await client.awaitNode(cluster.addresses[2], withJobs: 100)
        try await eventually("the spares are made") { disks.allSatisfy { $0.spares == 2 } }
        #expect(cluster.stop(3) == 0)
        let segment = try FileHandle(forUpdating: cluster.dataFolder(3).appending(path: "segment-00000001"))
        try segment.seek(toOffset: 40 << 10)
        try segment.write(contentsOf: [UInt8](repeating: 0xa5, count: 64 << 10))
        try segment.close()
        try disks[2].fill()
        try cluster.start(3)
        try await eventually("it waits for space") {
            let status = try await client.status(of: cluster.addresses[2], timeout: .seconds(1))
            let table = try TestCluster.run(["status", "--nodes", cluster.addresses[2], "-o", "jsonl"]).output
            return status.role == .repairing && status.repair.missingBlocks > 0 && table.contains(#""headroom":"exhausted""#)
        }
        let process = cluster.process(of: 3)
        try await eventually("it says so") { cluster.words(of: 3).contains("repair is waiting for space") }
        try disks[2].empty()
        try await client.awaitNode(cluster.addresses[2], withJobs: 100)
        #expect(cluster.process(of: 3) == process && process != nil, "\(cluster.words(of: 3))")
        await client.shutdown()
    }

    /// Waits until every node has all of these jobs.
    private func expect(_ jobs: Set<JobID>, at cluster: TestCluster) async throws {
        for address in cluster.addresses {
            let client = try JobboardClient(nodes: [address])
            try await eventually("\(address) has all jobs") {
                var here: Set<JobID> = []
                for try await job in client.jobs(matching: JobsQuery(board: "default", limit: 100), consistency: .stale) {
                    here.insert(job.id)
                }
                return jobs.isSubset(of: here)
            }
            await client.shutdown()
        }
    }
}
