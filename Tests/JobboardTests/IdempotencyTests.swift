import BoardRules
import Jobboard
import JobboardTesting
import Testing
import WireFormat

@Suite struct IdempotencyTests {
    private static let key = IdempotencyKey("k", for: .closeSession)
    private static let expired = Response.failed(JobboardError(.sessionExpired, "gone"))

    /// Without a key, such a command ends as unknown.
    @Test func `a command whose answer was lost with the session is sent again in a new one`() throws {
        let harness = ClientHarness()
        let first = try harness.open(1, .post("x"), key: Self.key, seconds: 3600)
        #expect(first.command?.key == Self.key)
        harness.disconnect()
        let retry = try #require(harness.greet(leader: harness.node).sends.first)
        let opening = try #require(harness.answer(retry.number, Self.expired).sends.first)
        let again = try #require(harness.answer(opening.number, .outcome(.sessionOpened(71))).sends.first)
        #expect(again.command.map { [$0.session, $0.sequence] } == [2, 1] && again.command?.key == Self.key)
        let answer = Response.replayed(.posted([], duplicates: []))
        #expect(harness.answer(again.number, answer).response(for: 1) == answer)
    }

    @Test func `it is not sent again when the cluster may have forgotten the key`() throws {
        let harness = ClientHarness { $0.keyTime = .milliseconds(1000) }
        _ = try harness.open(1, .post("x"), key: Self.key, seconds: 3600)
        harness.disconnect()
        harness.wait(milliseconds: 1000)
        let retry = try #require(harness.greet(leader: harness.node).sends.first)
        let error = harness.answer(retry.number, Self.expired).error(for: 1)
        #expect(error?.code == .sessionExpired && error?.outcome == .unknown)
    }

    /// The caller can claim again under the same key.
    @Test func `a claim with a key is not given back when its caller has gone`() throws {
        let harness = ClientHarness()
        let claim = try harness.open(1, .next(wait: 5000), key: Self.key, ticket: 9)
        let gone = harness.play { $0.cancel(tickets: [9], now: $1, actions: &$2) }
        #expect(gone.error(for: 1)?.code == .cancelled)
        #expect(harness.answer(claim.number, .outcome(.claimed([claimedJob()]))).sends.isEmpty)
    }

    @Test func `one key has one effect, from any client and after a fail-over`() async throws {
        let cluster = JobboardTestCluster()
        let first = cluster.makeClient(board: "b")
        let second = cluster.makeClient(board: "b")
        try await cluster.clock.passing {
            let posted = try await first.withIdempotencyKey("order-1").post(NewJob("invoice"))
            cluster.killLeader()
            let keyed = second.withIdempotencyKey("order-1")
            #expect(try await keyed.post(NewJob("invoice")) == posted)
            await #expect(throws: JobboardError.self) { try await keyed.post(NewJob("other")) }
            // Another kind of write has keys of its own.
            let claimed = try await keyed.claimNext(worker: "w")
            #expect(claimed.map(\.id) == [posted.job.id])
            #expect(try await first.withIdempotencyKey("order-1").claimNext(worker: "w").map(\.fence) == claimed.map(\.fence))
            #expect(try await keyed.count() == 1)
            await first.shutdown()
            await second.shutdown()
        }
    }

    @Test func `a claim under a key can be repeated for its session, and is refused for another one`() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient(board: "b")
        try await cluster.clock.passing {
            let job = try await client.post(NewJob("invoice")).job
            _ = try await client.post(NewJob("mail"))
            let keyed = client.withIdempotencyKey("k")
            let old = try await client.openSession(worker: "host", ttl: .seconds(86_400))
            for _ in 0..<2 {
                let certain = try await keyed.claim(job.id, worker: "w", session: old)
                let next = try await keyed.claimNext(worker: "w", session: old)
                #expect(certain.fence == 1 && next.first?.fence == 2)
            }
            try await client.closeSession(old)
            let new = try await client.openSession(worker: "host", ttl: .seconds(86_400))
            let certain = await #expect(throws: JobboardError.self) { try await keyed.claim(job.id, worker: "w", session: new) }
            let next = await #expect(throws: JobboardError.self) { try await keyed.claimNext(worker: "w", session: new) }
            #expect(certain?.code == .idempotencyKeyReused && next?.code == .idempotencyKeyReused)
            await client.shutdown()
        }
    }

    /// A script that is run again must not stumble over what it has done before.
    @Test func `what is done to a job for good can be repeated under a key, and the answer says that it is gone`() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient(board: "b")
        try await cluster.clock.passing {
            let job = try await client.post(NewJob("invoice")).job
            let keyed = client.withIdempotencyKey("clean-up")
            func cleanUp() async throws -> [Job] {
                [try await keyed.trash(job.id, worker: "w", reason: "paid"), try await keyed.purge(job.id)]
            }
            #expect(try await cleanUp().map(\.isGone) == [false, false])
            let again = try await cleanUp()
            #expect(again.map(\.isGone) == [true, true] && again.map(\.id) == [job.id, job.id])
            #expect(again.map(\.state) == [.trashed, .trashed])
            await #expect(throws: JobboardError.self) { try await client.purge(job.id) }
            await client.shutdown()
        }
    }

    @Test func `a consume names its follow-ups, also when it is repeated under its fence`() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient(board: "b")
        try await cluster.clock.passing {
            let job = try await client.post(NewJob("invoice")).job
            let fence = try await client.claim(job.id, worker: "w").fence
            let next = [NewJob("mail"), NewJob("archive")]
            for _ in 0..<2 {
                let consumed = try await client.consume(job.id, worker: "w", fence: fence, followUps: next)
                #expect(consumed.followUps == next.map(\.id))
            }
            #expect(try await client.count() == 2)
            #expect(try await client.job(job.id).followUps == next.map(\.id))
            await client.shutdown()
        }
    }

    @Test func `a key that is none is refused before anything is sent`() async throws {
        let client = try JobboardClient(nodes: ["127.0.0.1:1"])
        for key in ["", "ü", String(repeating: "k", count: 129)] {
            let error = await #expect(throws: JobboardError.self) { try await client.withIdempotencyKey(key).post(NewJob("a")) }
            #expect(error?.code == .invalidArgument && error?.outcome == .notApplied)
        }
        await client.shutdown()
    }
}
