import Foundation
import Jobboard
import TestSupport
import Testing

/// Old events of real nodes, beyond those in memory.
@Suite(.alone) struct JournalTests {
    /// More than a node keeps in memory.
    private static let posts = 30
    private static let jobsInPost = 4096

    @Test(.timeLimit(.minutes(5))) func `a node that was killed still has every event once`() async throws {
        let cluster = try await TestCluster(nodes: 1)
        let client = try JobboardClient(nodes: cluster.addresses)
        var first: JobID?
        for post in 0..<Self.posts {
            let posted = try await client.post(
                (0..<Self.jobsInPost).map { NewJob(name: "\(post)-\($0)") }, timeout: .seconds(30))
            first = first ?? posted[0].job.id
        }
        let job = try #require(first)
        _ = try await client.claim(job, worker: "w", lease: .seconds(600), timeout: .seconds(30))
        cluster.kill(1)
        try cluster.start(1)
        _ = try await client.consume(job, worker: "w", timeout: .seconds(30))

        let last = UInt64(Self.posts * Self.jobsInPost + 2)
        for start in [0, 1] as [UInt64] {
            var next: UInt64 = 1
            for try await event in client.watchAllBoards(from: start) {
                guard event.position == next else {
                    throw TestCluster.Failure(description: "event \(event.position) came in place of \(next)")
                }
                next += 1
                if event.position == last { break }
            }
            #expect(next == last + 1)
        }
        let history = try await client.history(of: job)
        #expect(history.isComplete && history.events.map(\.kind) == [.posted, .claimed, .consumed])
        await client.shutdown()

        let table = try TestCluster.run(["history", "\(job)", "--nodes", cluster.addresses[0], "-o", "table"])
        #expect(table.status == 0 && table.output.contains("CONSUMED") && table.errors.isEmpty, "\(table)")
    }

    @Test(.timeLimit(.minutes(3))) func `a damaged journal is logged and rebuilt, and a folder in its place is left alone`()
        async throws
    {
        let cluster = try await TestCluster(nodes: 1)
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.post((0..<1000).map { NewJob(name: "\($0)") }, timeout: .seconds(30))
        let folder = cluster.dataFolder(1)
        try await eventually("the journal has a file") { try !Self.journal(in: folder).isEmpty }
        #expect(cluster.stop(1) == 0)
        for file in try Self.journal(in: folder) { try Data(repeating: 7, count: 5000).write(to: file) }
        let other = folder.appending(path: "events-00000900")
        try FileManager.default.createDirectory(at: other, withIntermediateDirectories: true)
        try cluster.start(1)
        var next: UInt64 = 1
        for try await event in client.watchAllBoards(from: 0) {
            #expect(event.position == next)
            next += 1
            if next > 1000 { break }
        }
        try await eventually("the journal is rebuilt") {
            try Self.journal(in: folder).contains {
                try $0.lastPathComponent != other.lastPathComponent && Data(contentsOf: $0).prefix(4) == Data("evts".utf8)
            }
        }
        let lines = cluster.words(of: 1).split(separator: "\n").filter { $0.contains("found an invalid event journal file") }
        #expect(lines.count == 2, "\(lines)")
        await client.shutdown()
    }

    private static func journal(in folder: URL) throws -> [URL] {
        try FileManager.default.contentsOfDirectory(at: folder, includingPropertiesForKeys: nil)
            .filter { $0.lastPathComponent.hasPrefix("events-") }
    }
}
