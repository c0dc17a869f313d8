import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import BoardState
@testable import NodeEngine

/// Results leave a memory of 100 KB for the archive, and clients can't tell.
@Suite struct MovedResultsTests {
    private func cluster(
        archive: ArchiveOptions? = ArchiveOptions(maxBytes: 8 << 20)
    ) throws -> ArchiveCluster {
        try ArchiveCluster(Array(repeating: archive, count: 3)) { settings in
            settings.replica.memoryBytes = 100_000
            settings.limits.completedJobs = 1000
            settings.limits.largeDetailsBytes = .max
        }
    }

    /// Thirty results of 10 KB.
    private func crowded() throws -> ArchiveCluster {
        var cluster = try cluster()
        try cluster.finish(0..<30, padding: 10_000)
        try cluster.pass(200)
        let first = try machine(cluster).job(ArchiveCluster.id(0), on: "default")
        try #require(first?.hasMovedResult == true)
        return cluster
    }

    private func machine(_ cluster: ArchiveCluster) throws -> BoardMachine {
        cluster.nodes[try #require(cluster.leader)].engine.state.machine
    }

    private func jobs(in response: Response) -> [Job] {
        var jobs: [Job] = []
        response.forEachJob { jobs.append($0) }
        return jobs
    }

    private func postAgain(_ number: Int, _ cluster: inout ArchiveCluster) throws -> Job {
        let job = NewJob(id: ArchiveCluster.id(number), name: "work", details: Array("{}".utf8))
        let outcome = try cluster.write(.post(board: "default", jobs: [job]))
        guard case .posted(let jobs, [true]) = outcome else { throw JobboardError(.unavailable, "\(outcome)") }
        return jobs[0]
    }

    private func loseArchives(_ cluster: inout ArchiveCluster) throws {
        for node in cluster.nodes {
            node.service.finished?.flush(isThorough: true)
            for name in try node.files.list() where name.hasPrefix("finished-0") {
                for byte in stride(from: 70, to: node.files.contents(name)?.count ?? 0, by: 500) {
                    node.files.corrupt(1, ofByte: UInt64(byte), in: name)
                }
            }
        }
    }

    @Test func `results of three times the limit are taken, and every node serves them`() throws {
        var cluster = try crowded()
        #expect(try machine(cluster).accountedBytes < 90_000 && machine(cluster).jobCount == 30)
        #expect(try cluster.read(0..<30) == ["first"])
        for node in cluster.nodes { try InvariantChecker(node.engine.state.machine).check() }
    }

    @Test func `without an archive, a full memory refuses results`() throws {
        var cluster = try cluster(archive: nil)
        let error = #expect(throws: JobboardError.self) { try cluster.finish(0..<30, padding: 10_000) }
        #expect(try error?.code == .readOnly && machine(cluster).movedResultBytes == 0)
    }

    @Test func `lists, waits, previews and repeated posts have the results`() throws {
        var cluster = try crowded()
        let follower = cluster.followers[0]
        let first = ArchiveCluster.id(0)
        let complete = JobFilter([.state([.complete])])
        let page = try cluster.ask(follower, .read(.jobs(JobsQuery(board: "default", filter: complete, limit: 100)), fresh: true))
        #expect(jobs(in: page).count == 30 && jobs(in: page).allSatisfy { $0.result?.count ?? 0 > 10_000 && !$0.isPartial })
        let ended = try cluster.ask(follower, .waitForEnd(board: "default", job: first, milliseconds: 1000))
        #expect(jobs(in: ended) == [jobs(in: page)[0]])
        #expect(try postAgain(0, &cluster) == jobs(in: page)[0])
        let purge = BulkRequest(board: "default", filter: complete, action: .purge)
        let preview = try cluster.ask(follower, .read(.bulkPreview(purge, from: nil), fresh: true))
        #expect(!jobs(in: preview).isEmpty && !jobs(in: preview).contains(where: \.hasMovedResult))
    }

    @Test func `a job that is posted after one whose result has moved gets that result`() throws {
        var cluster = try crowded()
        try cluster.post(50) { $0.after = [ArchiveCluster.id(0)] }
        let query = Query.flow(board: "default", .parents(ArchiveCluster.id(50), from: "", limit: 10))
        let parents = jobs(in: try cluster.ask(cluster.followers[0], .read(query, fresh: true)))
        #expect(parents.map { $0.result?.starts(with: "\"first 0 ".utf8) } == [true])
    }

    @Test func `a result that a dependant waits for stays in memory`() throws {
        var cluster = try cluster()
        try cluster.finish(0..<1, padding: 10_000)
        try cluster.post(50) { $0.after = [ArchiveCluster.id(0)] }
        try cluster.finish(1..<30, padding: 10_000)
        #expect(try machine(cluster).job(ArchiveCluster.id(0), on: "default")?.result != nil)
        #expect(try machine(cluster).job(ArchiveCluster.id(1), on: "default")?.hasMovedResult == true)
    }

    @Test func `a purge of such a job hides it, and frees its count`() throws {
        var cluster = try crowded()
        let before = try machine(cluster).movedResultBytes
        try cluster.write(.purge(board: "default", job: ArchiveCluster.id(0)))
        #expect(try cluster.read([0]) == ["not_found"] && machine(cluster).movedResultBytes < before - 10_000)
        try InvariantChecker(try machine(cluster)).check()
    }

    @Test func `a job is never served as if it had no result`() throws {
        var cluster = try crowded()
        try loseArchives(&cluster)
        let error = #expect(throws: JobboardError.self) { try postAgain(0, &cluster) }
        #expect(error?.code == .unavailable && error?.outcome == .unknown)
        #expect(try cluster.read([0]).isSubset(of: ["archive", "forgotten"]))
        try cluster.wait { $0.plan(.finished)?.lost.isEmpty == false }
        #expect(try cluster.read([0]) == ["forgotten"])
        #expect(try postAgain(0, &cluster).isGone)
    }

    @Test func `the leader says what it refuses, and which board takes the memory`() throws {
        var cluster = try cluster(archive: nil)
        func status() throws -> MemoryStatus {
            let leader = try #require(cluster.leader)
            return try #require(cluster.nodes[leader].engine.status.memory)
        }
        #expect(try status().refused == .nothing)
        for number in 8..<10 { try cluster.post(number) }
        for number in 0..<8 { try cluster.post(number) { $0.details = [34] + Array(repeating: 97, count: 9900) + [34] } }
        try cluster.consume(8, padding: 11_000)
        #expect(throws: JobboardError.self) { try cluster.consume(9, padding: 10_000) }
        #expect(try status().refused == .work && status().use.largest == .unfinished && status().use.largestBoard == "default")
        #expect(try status().use.total == UInt64(machine(cluster).accountedBytes))
        for number in 0..<8 { try cluster.write(.cancel(board: "default", job: ArchiveCluster.id(number))) }
        #expect(try status().remedy.contains("'jobboard bulk purge --all --board default'"))
        for number in 0..<9 { try cluster.write(.purge(board: "default", job: ArchiveCluster.id(number))) }
        try cluster.pass(100)
        #expect(try status().refused == .nothing)
    }
}
