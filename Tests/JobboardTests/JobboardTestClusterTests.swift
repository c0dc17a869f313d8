import Jobboard
import JobboardTesting
import Testing

@Suite(.timeLimit(.minutes(10))) struct JobboardTestClusterTests {
    @Test func `three nodes in this process keep what every board promises`() async {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        await cluster.clock.passing {
            for check in JobBoardConformance.checks {
                do { try await check.run(client) } catch { Issue.record("\(check): \(error)") }
            }
            await client.close()
        }
    }

    @Test func `an acknowledged job survives the leader, and a worker goes on`() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        let worker = JobboardWorker(board: client, name: "w", clock: cluster.clock)
        worker.register("double", Int.self) { number, _ in number * 2 }
        let working = Task { try await worker.run() }
        try await cluster.clock.passing {
            var jobs = [try await client.post("double", details: 1).job.id]
            let killed = try #require(cluster.killLeader())
            jobs.append(try await client.post("double", details: 2).job.id)
            #expect(cluster.leader != killed)
            cluster.start(killed)
            for (index, id) in jobs.enumerated() {
                let job = try #require(try await client.finishedJob(id, within: .seconds(60)))
                #expect(try job.result(as: Int.self) == 2 * (index + 1))
            }
            working.cancel()
            try await working.value
            await client.shutdown()
        }
    }

    @Test func `a bulk operation goes on under the next leader, and changes each job once`() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        try await cluster.clock.passing {
            let jobs = (0..<2000).map { _ in NewJob(name: "a") }
            try await client.post(jobs)
            let request = BulkRequest(board: "default", filter: try JobFilter("name=a"), action: .trash)
            #expect(try await client.previewBulk(request).matched == 2000)
            let operation = try await client.startBulk(request)
            cluster.killLeader()
            while try await client.bulkOperation(operation.id).state == .running {
                try await cluster.clock.sleep(for: .milliseconds(100))
            }
            let end = try await client.finishedBulk(operation.id)
            #expect(end.changed == 2000 && end.skipped == 0)
            let events = try await client.history(of: jobs[1234].id).events.map(\.kind)
            #expect(events == [.posted, .trashed])
            #expect(try await client.cancelBulk(operation.id) == end, "it has ended already")
            await client.shutdown()
        }
    }

    @Test func `a session keeps its claims while it is heard, also by the next leader, and loses them when it is silent`()
        async throws
    {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        let other = cluster.makeClient()
        try await cluster.clock.passing {
            let id = try await client.post("a", details: 1).job.id
            let session = try await client.openSession(worker: "host", ttl: .seconds(30))
            try await client.register(NewEntity(kind: "worker", name: "w"), session: session)
            let job = try await client.claim(id, worker: "w", session: session)
            #expect(job.session == session.number && job.leaseUntil == nil)
            for round in 0..<8 {
                if round == 3 { cluster.killLeader() }
                try await cluster.clock.sleep(for: .seconds(5))
                try await client.sendHeartbeat(of: session)
            }
            #expect(try await other.job(id).fence == job.fence)
            #expect(try await other.sessions().map(\.claims) == [1])
            #expect(try await other.entities(board: "default").map(\.content.name) == ["w"])
            let next = try await other.claimNext(worker: "v", wait: .seconds(120)).first
            #expect(next?.id == id && next?.lostClaims == 1)
            let error = await #expect(throws: JobboardError.self) { try await client.sendHeartbeat(of: session) }
            #expect(error?.code == .sessionExpired)
            #expect(try await other.entities().isEmpty)
            await client.shutdown()
            await other.shutdown()
        }
    }

    @Test func `a client that is cut off can't post, and can once it is connected again`() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        try await cluster.clock.passing {
            try await client.post("a", details: 1)
            cluster.cutOff(client)
            let error = await #expect(throws: JobboardError.self) { try await client.post("a", details: 2) }
            #expect(error?.code == .unavailable && error?.isRetriable == true)
            cluster.reconnect(client)
            try await client.post("a", details: 3)
            await client.shutdown()
        }
    }
}
