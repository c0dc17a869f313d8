import BoardRules
import CommandSupport
import Foundation
import Jobboard
import ProcessHarness
import WireFormat

/// Thousands of readers of events and of waiting claims over HTTP, on three nodes: what they cost, whether one post wakes one
/// claim, and whether all go on when the leader is killed.
struct HTTPCrowdRun: Sendable {
    /// How long to wait after each post for claims that were woken needlessly.
    private static let listening: Duration = .milliseconds(20)
    private static let timeout: Duration = .seconds(120)

    var readers: Int
    var claims: Int
    /// Jobs posted before the leader is killed, and again as many afterwards.
    var posts: Int

    struct Ending: Sendable {
        var memoryBefore: [UInt64] = []
        var memoryAfter: [UInt64] = []
        /// From the post to the answer of the claim that it wakes.
        var wakes = Latencies()
        /// From the death of the leader until a job posted after it was claimed.
        var gap: Duration = .zero
        /// Until all readers had seen all events.
        var caughtUp: Duration = .zero
        var reading = HTTPCrowd.Reading()
    }

    func run(on cluster: TemporaryCluster, _ notes: ChaosNotes) async throws -> Ending {
        for node in 1...cluster.nodeCount { try cluster.start(node) }
        let client = try cluster.makeClient(board: HTTPCrowd.board, timeout: .seconds(60))
        let result: Result<Ending, any Error>
        do {
            result = .success(try await run(cluster, client, notes))
        } catch {
            result = .failure(error)
        }
        await client.shutdown()
        return try result.get()
    }

    private func run(_ cluster: TemporaryCluster, _ client: JobboardClient, _ notes: ChaosNotes) async throws -> Ending {
        let status = try await cluster.waitForLeader(asking: client, within: .seconds(60))
        let ports = cluster.description.nodes.compactMap(\.httpPort)
        let crowd = HTTPCrowd(ports: ports, readers: readers, claims: claims, after: status.position)
        var ending = Ending()
        // Caches and buffers that the first requests need.
        try await Task.sleep(for: .seconds(2))
        ending.memoryBefore = Self.memory(of: cluster)
        let running = Task { await crowd.run() }
        let result: Result<Void, any Error>
        do {
            try await settle(crowd, client, cluster)
            notes.tell("\(readers) readers and \(claims) waiting claims are connected")
            try await Task.sleep(for: .seconds(2))
            ending.memoryAfter = Self.memory(of: cluster)
            for _ in 0..<posts { try await wakeOne(crowd, client, &ending) }
            notes.tell("\(posts) sequential posts done; killing the leader, node \(status.node)")
            try await killLeader(status.node, crowd, client, cluster, &ending)
            result = .success(())
        } catch {
            result = .failure(error)
        }
        ending.reading = crowd.reading
        crowd.end()
        await running.value
        try result.get()
        judge(ending.reading, notes)
        return ending
    }

    private func settle(_ crowd: HTTPCrowd, _ client: JobboardClient, _ cluster: TemporaryCluster) async throws {
        try await wait("\(readers) readers and \(claims) waiting claims", cluster) {
            let explanation = try await client.explainClaim(worker: "probe")
            return crowd.reading.following == readers && explanation.waitingClaims >= claims
        }
    }

    private func wakeOne(_ crowd: HTTPCrowd, _ client: JobboardClient, _ ending: inout Ending) async throws {
        let start = ContinuousClock.now
        let before = crowd.reading.claimed.count
        let job = try await client.post(NewJob("wake")).job.id
        while crowd.reading.claimed[job] == nil {
            guard .now - start < Self.timeout else { throw CommandFailure.failed("a post woke no claim") }
            try await Task.sleep(for: .milliseconds(1))
        }
        if let end = crowd.reading.claimed[job] { ending.wakes.add(nanoseconds: UInt64((end - start).inSeconds * 1e9)) }
        try await Task.sleep(for: Self.listening)
        guard crowd.reading.claimed.count == before + 1 else { throw CommandFailure.failed("a post woke several claims") }
    }

    private func killLeader(
        _ leader: UInt64, _ crowd: HTTPCrowd, _ client: JobboardClient, _ cluster: TemporaryCluster, _ ending: inout Ending
    ) async throws {
        let start = ContinuousClock.now
        await cluster.kill([Int(leader)])
        for offset in 0..<posts {
            let job = try await client.post(NewJob("wake")).job.id
            guard offset == 0 else { continue }
            try await wait("the first claim after the leader was killed", cluster) { crowd.reading.claimed[job] != nil }
            ending.gap = .now - start
        }
        try await wait("all jobs to be claimed", cluster) { crowd.reading.claimed.count == 2 * posts }
        // Each job was posted and claimed.
        try await wait("all events to be read", cluster) { crowd.reading.events.lowerBound >= 4 * posts }
        ending.caughtUp = .now - start
    }

    private func wait(_ what: String, _ cluster: TemporaryCluster, _ isSo: () async throws -> Bool) async throws {
        let end = ContinuousClock.now + Self.timeout
        while try await !isSo() {
            try cluster.checkNodes()
            guard .now < end else {
                throw CommandFailure.failed("timed out after \(Int(Self.timeout.inSeconds)) s waiting for \(what)")
            }
            try await Task.sleep(for: .milliseconds(20))
        }
    }

    private func judge(_ reading: HTTPCrowd.Reading, _ notes: ChaosNotes) {
        if reading.events.upperBound != 4 * posts {
            notes.find("a reader saw \(reading.events.upperBound) events, expected \(4 * posts)")
        }
        if reading.repeated > 0 { notes.find("\(reading.repeated) events were repeated") }
        if reading.digests.count > 1 { notes.find("readers saw different events") }
        if reading.claimedTwice > 0 { notes.find("\(reading.claimedTwice) jobs were given to two clients") }
    }

    private static func memory(of cluster: TemporaryCluster) -> [UInt64] {
        (1...cluster.nodeCount).map { cluster.process(of: $0).map { ProcMemory.residentBytes(of: $0.pid) } ?? 0 }
    }
}
