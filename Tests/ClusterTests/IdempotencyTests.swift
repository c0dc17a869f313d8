import Foundation
import Jobboard
import TestSupport
import Testing
import WireFormat

/// Idempotency keys on real processes.
@Suite(.alone) struct IdempotencyTests {
    @Test(.timeLimit(.minutes(3)))
    func `a post that is repeated on another node after the leader was killed adds no second job`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let first = try JobboardClient(nodes: cluster.addresses)
        let posted = try await first.withIdempotencyKey("order-4711").post(NewJob("invoice"), timeout: .seconds(30))
        let leader = Int(try await first.awaitLeader())
        cluster.kill(leader)
        await first.shutdown()

        let others = (1...3).filter { $0 != leader }.map { cluster.addresses[$0 - 1] }
        let second = try JobboardClient(nodes: [others[0]])
        let again = try await second.withIdempotencyKey("order-4711").post(NewJob("invoice"), timeout: .seconds(30))
        #expect(again == posted)
        // The command line makes the same request.
        let options = ["--idempotency-key", "order-4711", "--nodes", others[1], "--timeout", "30s"]
        let third = try TestCluster.run(["post", "invoice", "-o", "id"] + options)
        #expect(third.status == 0 && third.output == "\(posted.job.id)\n", "\(third.errors)")
        let other = try TestCluster.run(["post", "reminder"] + options)
        #expect(other.status == 4 && other.errors.contains("idempotency_key_reused"), "\(other.errors)")
        #expect(try await second.count() == 1)
        await second.shutdown()
    }

    @Test(.timeLimit(.minutes(3)))
    func `a client and a watch that were given only the leader go on when it is killed`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let all = try JobboardClient(nodes: cluster.addresses)
        let leader = Int(try await all.awaitLeader())
        await all.shutdown()
        let client = try JobboardClient(nodes: [cluster.addresses[leader - 1]])
        let first = try await client.post(NewJob("first"), timeout: .seconds(30)).job
        var events = client.watch(from: first.position).makeAsyncIterator()
        #expect(try await events.next()?.job == first.id)
        cluster.kill(leader)
        let second = try await client.post(NewJob("second"), timeout: .seconds(30)).job
        #expect(try await events.next()?.job == second.id)
        await client.shutdown()
    }
}
