import Foundation
import Jobboard
import TestSupport
import Testing
import WireFormat

/// Real processes that are killed.
@Suite(.alone) struct CrashTests {
    /// How often all nodes are killed at once; CRASH_ROUNDS overrides it.
    private static let rounds = ProcessInfo.processInfo.environment["CRASH_ROUNDS"].flatMap { Int($0) } ?? 3

    @Test func `the demo ends well`() throws {
        let result = try TestCluster.run(["demo", "--jobs", "1000", "--workers", "4"])
        #expect(result.status == 0, "\(result.output)\n\(result.errors)")
        #expect((result.output + result.errors).contains("GOOD"))
    }

    @Test(.timeLimit(.minutes(30))) func `what was acknowledged survives the death of all nodes at once`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        var acknowledged: Set<JobID> = []
        for round in 1...Self.rounds {
            let client = try JobboardClient(nodes: cluster.addresses)
            _ = try await client.post(NewJob(name: "round-\(round)"), timeout: .seconds(30))
            // Many posts are pending when all nodes are killed.
            await withTaskGroup(of: JobID?.self) { group in
                for number in 0..<200 {
                    group.addTask {
                        let posted = try? await client.post(NewJob(name: "job-\(round)-\(number)"), timeout: .seconds(60))
                        return posted?.job.id
                    }
                }
                var answered = 0
                for await id in group {
                    if let id { acknowledged.insert(id) }
                    answered += 1
                    guard answered == 50 else { continue }
                    for node in 1...3 { cluster.kill(node) }
                    group.cancelAll()
                }
            }
            await client.shutdown()
            for node in 1...3 { try cluster.start(node) }
        }
        #expect(acknowledged.count >= 50 * Self.rounds)
        try await expectEverywhere(acknowledged, in: cluster)
        for node in 1...3 { #expect(cluster.stop(node) == 0, "SIGTERM is a graceful stop") }
    }

    @Test(.timeLimit(.minutes(2))) func `a cluster of one works the same way`() async throws {
        let cluster = try await TestCluster(nodes: 1)
        let client = try JobboardClient(nodes: cluster.addresses)
        let posted = try await client.post(NewJob(name: "alone"), timeout: .seconds(30)).job
        let claimed = try await client.claim(posted.id, worker: "w1")
        cluster.kill(1)
        try cluster.start(1)
        let fence = try #require(claimed.fence)
        let done = try await client.consume(posted.id, worker: "w1", fence: fence, timeout: .seconds(30))
        #expect(done.state == .complete)
        await client.shutdown()
    }

    @Test(.timeLimit(.minutes(2))) func `a client rides out the death of the leader`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.post(NewJob(name: "first"), timeout: .seconds(30))
        let status = try await client.status()
        let leader = try #require(status.leader)
        cluster.kill(Int(leader))
        let posted = try await client.post(NewJob(name: "second"), timeout: .seconds(30))
        #expect(!posted.duplicate)
        #expect(try await client.count() == 2)
        await client.shutdown()
    }

    @Test(.timeLimit(.minutes(5))) func `a post whose response dies with the leader creates one job`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let observer = try JobboardClient(nodes: cluster.addresses)
        _ = try await observer.post(NewJob(name: "first"), board: "other", timeout: .seconds(30))
        let leader = Int(try await observer.awaitLeader())
        // The poster knows only the proxy, which acts as a load balancer in front of the leader.
        let proxy = try await TamperingProxy()
        proxy.pass(to: cluster.clientPorts[leader - 1])
        var configuration = JobboardClient.Configuration(endpoints: [.hostname("127.0.0.1", port: proxy.port)])
        configuration.followsLeader = false
        configuration.learnsNodes = false
        let poster = try JobboardClient(configuration)
        _ = try await poster.post(NewJob(name: "opens the session"), board: "other", timeout: .seconds(30))

        proxy.dropReplies(true)
        let connections = proxy.counts.connections
        async let retried = poster.post(NewJob(name: "once"), timeout: .seconds(120))
        try await eventually("the post is applied") { try await observer.count() == 1 }
        cluster.kill(leader)
        var successor = leader
        try await eventually("another node leads") {
            successor = try await observer.status().leader.map { Int($0) } ?? leader
            return successor != leader
        }
        proxy.dropReplies(false)
        proxy.pass(to: cluster.clientPorts[successor - 1])

        let posted = try await retried
        #expect(proxy.counts.connections > connections, "the response must come from the retry")
        #expect(!posted.duplicate, "a retry gets the original response, unlike a second post of the same job")
        var jobs: [JobID] = []
        for try await job in observer.jobs(matching: JobsQuery(board: "default", limit: 10)) { jobs.append(job.id) }
        #expect(jobs == [posted.job.id])
        await poster.shutdown()
        await observer.shutdown()
    }

    @Test(.timeLimit(.minutes(2))) func `a leader that is stopped hands over before it ends`() async throws {
        let cluster = try await TestCluster(nodes: 3, keepsLeader: true)
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.post(NewJob(name: "first"), timeout: .seconds(30))
        let leader = try await client.awaitLeader()
        #expect(cluster.stop(Int(leader)) == 0)
        // Before its end, the old leader has logged that another node leads.
        let words = cluster.words(of: Int(leader)).split(separator: "\n")
        let end = try #require(words.lastIndex { $0.contains("node stopped") })
        let last = try #require(words[..<end].last { $0.contains("leader known") })
        #expect(!last.contains("raft.leader=\(leader)") && last.contains("raft.leader="), "\(last)")
        #expect(try await client.post(NewJob(name: "second"), timeout: .seconds(30)).duplicate == false)
        await client.shutdown()
    }

    @Test(.timeLimit(.minutes(10))) func `a node whose disk fails ends and names the file`() async throws {
        let cluster = try await TestCluster(nodes: 1)
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.post(NewJob(name: "before"), timeout: .seconds(30))
        await client.shutdown()
        cluster.stop(1)
        // The limit on file sizes makes all writes beyond the first pages fail.
        let result = try TestCluster.run(
            shell: "trap '' XFSZ; ulimit -f 8; exec \"$0\" serve --config \"$1\" --node 1 --data \"$2\"",
            [TestCluster.command.path, cluster.folder.appending(path: "cluster.json").path, cluster.dataFolder(1).path])
        #expect(result.status == 1, "\(result.errors)")
        #expect(result.errors.contains("the disk failed") && result.errors.contains("segment-"), "\(result.errors)")
    }

    /// Waits until every node has the same list of jobs in its own state, and checks that all of these are in it.
    private func expectEverywhere(_ jobs: Set<JobID>, in cluster: TestCluster) async throws {
        var lists: [[JobID]] = []
        let fresh = try JobboardClient(nodes: cluster.addresses)
        var ids: [JobID] = []
        for try await job in fresh.jobs(matching: JobsQuery(board: "default", limit: 1000)) { ids.append(job.id) }
        await fresh.shutdown()
        for address in cluster.addresses {
            let client = try JobboardClient(nodes: [address])
            let expected = ids
            try await eventually("\(address) has all jobs") {
                var here: [JobID] = []
                for try await job in client.jobs(matching: JobsQuery(board: "default", limit: 1000), consistency: .stale) {
                    here.append(job.id)
                }
                return here == expected
            }
            lists.append(ids)
            await client.shutdown()
        }
        #expect(jobs.subtracting(ids).isEmpty, "acknowledged and missing: \(jobs.subtracting(ids).count)")
    }
}
