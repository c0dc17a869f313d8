import Foundation
import Jobboard
import TestSupport
import Testing
import WireFormat

/// Real workers whose sessions own their claims, on a real cluster.
@Suite(.long, .alone, .timeLimit(.minutes(5))) struct WorkerSessionTests {
    private static let workers = 4
    private static let jobs = 20

    /// Starts workers that hold their jobs forever, and kills them when the file exists.
    private static let script = """
        for i in 1 2 3 4; do "$0" work --nodes $1 --who w$i -n 5 --lease 12s -- sleep 1000 & done
        until [ -e "$2" ]; do sleep 0.1; done
        kill -KILL $(jobs -p); wait
        """

    @Test func `killed workers' claims come back, and a killed leader costs no live worker its claims`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        let client = try JobboardClient(nodes: cluster.addresses)
        try await client.post((0..<Self.jobs).map { _ in NewJob(name: "n") }, timeout: .seconds(60))
        let end = cluster.folder.appending(path: "end")
        let arguments = [TestCluster.command.path, cluster.addresses.joined(separator: ","), end.path]
        let working = Task.detached {
            try await withCheckedThrowingContinuation { continuation in
                Thread.detachNewThread {
                    continuation.resume(with: Result { try TestCluster.run(shell: Self.script, arguments) })
                }
            }
        }
        defer { try? Data().write(to: end) }
        try await eventually("all jobs are claimed") { try await client.count(state: .unclaimed) == 0 }
        let before = try await fences(client)
        #expect(before.count == Self.jobs && Set(before.values).count == Self.jobs)
        #expect(try await client.sessions().map(\.claims) == Array(repeating: 5, count: Self.workers))

        let leader = try await client.awaitLeader()
        cluster.kill(Int(leader))
        // The board's own clock says when a silent session would have ended.
        let killed = try await client.post(NewJob(name: "clock"), board: "clock", timeout: .seconds(60)).job.createdOn
        try await eventually("more than twice the sessions' time to live has passed") {
            let now = try await client.post(NewJob(name: "clock"), board: "clock").job.createdOn
            return now.milliseconds > killed.milliseconds + 25_000
        }
        #expect(try await fences(client) == before, "the same claims")

        try Data().write(to: end)
        try await eventually("all claims are back") {
            var lost = 0
            for try await job in client.jobs(states: [.unclaimed]) where job.lostClaims == 1 { lost += 1 }
            return lost == Self.jobs
        }
        #expect(try await client.sessions().isEmpty)
        #expect(try await client.entities().isEmpty)
        _ = try await working.value
        await client.shutdown()
    }

    private func fences(_ client: JobboardClient) async throws -> [JobID: UInt64] {
        var fences: [JobID: UInt64] = [:]
        for try await job in client.jobs(states: [.claimed]) { fences[job.id] = job.fence }
        return fences
    }
}
