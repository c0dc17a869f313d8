import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

/// Purges and retention delete what they should, and nothing else.
@Suite struct ArchivePurgeTests {
    private static let small = ArchiveOptions(maxBytes: 32 << 10)
    private static let large = ArchiveOptions(maxBytes: 1 << 20)
    private static let day: UInt64 = 86_400_000

    private func purge(_ numbers: some Sequence<Int>, _ cluster: inout ArchiveCluster) throws {
        for number in numbers { try cluster.write(.purge(board: "default", job: ArchiveCluster.id(number))) }
    }

    /// Jobs 0 to 5 are purged while the generous third node is away, and the others drop the marks. It never sees them.
    private func clusterWithLostMarks(listing count: Int) throws -> ArchiveCluster {
        var cluster = try ArchiveCluster([Self.small, Self.small, Self.large]) { $0.limits.listedPurges = count }
        try cluster.finish(0..<10)
        try cluster.pass(200)
        cluster.nodes[2].isDown = true
        cluster.nodes[2].dropsPages = true
        try cluster.pass(2000)
        try purge(0..<6, &cluster)
        try cluster.finish(10..<100, padding: 1000)
        try cluster.pass(3000)
        cluster.nodes[2].isDown = false
        try cluster.wait { $0.nodes[2].engine.state.index == $0.nodes[0].engine.state.index && $0.leader != nil }
        try cluster.pass(200)
        cluster.nodes[2].dropsPages = false
        try cluster.wait { $0.plan(.finished)?.lost.contains(31) == true }
        try cluster.pass(200)
        return cluster
    }

    @Test func `a purge holds on a node that returns after all others have dropped its mark`() throws {
        var cluster = try clusterWithLostMarks(listing: 100)
        #expect(try cluster.read(0..<6).isSubset(of: ["not_found", "forgotten"]) && cluster.read(6..<10) == ["first"])
        #expect(try cluster.erase(at: 2) && cluster.stored(0..<10, at: 2) == Array(6..<10))
        try cluster.wait { !$0.nodes[2].engine.state.machine.purges.has(before: .max) }
        #expect(try cluster.read(0..<6) == ["forgotten"])
    }

    @Test func `what may have been purged is withheld, and erased only after the loss is acknowledged`() throws {
        var cluster = try clusterWithLostMarks(listing: 2)
        #expect(try cluster.read(0..<10).isSubset(of: ["not_found", "forgotten"]))
        try cluster.pass(5000)
        #expect(try Set(cluster.stored(0..<10, at: 2)).isSuperset(of: 6..<10))
        #expect(#expect(throws: JobboardError.self) { try cluster.erase(at: 2) }?.code == MaintenanceStep.refused)
        let lost = try #require(cluster.plan(.finished)).lost
        let leader = try #require(cluster.leader)
        #expect(try cluster.maintain(.acknowledgeLoss(.finished, lost), at: leader))
        try cluster.pass(200)
        #expect(try cluster.erase(at: 2) && cluster.stored(0..<10, at: 2).isEmpty)
    }

    @Test func `steady purges rewrite a file once in the stated time, and an operator's request at once`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions()]) { $0.erasurePause = 60_000 }
        try cluster.finish(0..<60, padding: 1000)
        let files = try #require(cluster.nodes[0].service.files(of: .finished))
        for number in 0..<40 {
            try purge([number], &cluster)
            try cluster.pass(1000)
        }
        #expect((50_000..<70_000).contains(files.rewrittenBytes))
        #expect(try cluster.read(0..<40) == ["not_found"] && cluster.stored(0..<60, at: 0).contains(39))
        #expect(try cluster.erase(at: 0) && cluster.stored(0..<60, at: 0) == Array(40..<60))
        try purge([40], &cluster)
        try cluster.pass(63_000)
        #expect(try cluster.stored(0..<60, at: 0) == Array(41..<60))
    }

    @Test func `a purge by filter spares a run that ends while the leader looks for the earlier one`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions()])
        try cluster.finish(0..<5, group: "old")
        try cluster.finish(5..<10)
        try cluster.pass(200)
        try cluster.write(
            .startBulk(BulkRequest(board: "default", filter: try JobFilter("state=complete group=old"), action: .purge)))
        cluster.nodes[0].stallsAtLookup = true
        try cluster.wait { $0.nodes[0].stalledWork != nil }
        try cluster.finish(1..<2, run: "second")
        try cluster.finish(10..<15)
        try cluster.resume(0)
        try cluster.wait { $0.nodes[0].engine.state.machine.runningBulkOperations == 0 }
        #expect(try cluster.read([1]) == ["second"] && cluster.read([0, 2, 3, 4]) == ["not_found"])
    }

    @Test func `an erasure takes the bytes behind a damaged header at the end of a file`() throws {
        let disk = SimulatedDisk()
        let archive = ArchiveFiles(on: disk, cluster: 1, options: ArchiveOptions())
        let secret = (0..<64).map { UInt8(truncatingIfNeeded: $0 * 37) }
        try archive.append(ArchiveBlock(first: 1, count: 5, time: 1, payload: [1]))
        let end = UInt64(try #require(disk.contents("events-00000001")).count)
        try archive.append(ArchiveBlock(first: 6, count: 5, time: 1, payload: secret))
        disk.kill()
        disk.flipBit(0, ofByte: end, in: "events-00000001")
        let again = ArchiveFiles(on: disk, cluster: 1, options: ArchiveOptions())
        try again.open()
        #expect(again.hasSurplus && disk.contents("events-00000001")?.firstRange(of: secret) != nil)
        #expect(try again.dropDamage(in: RangeSet()) && !again.hasSurplus && again.readable == RangeSet(1..<6))
        #expect(disk.contents("events-00000001")?.firstRange(of: secret) == nil)
    }

    @Test(arguments: [true, false]) func `one clock that is ahead makes no node forget a young result`(leads: Bool) throws {
        var cluster = try ArchiveCluster()
        var settings = BoardSettings()
        settings.keepCompleteFor = .seconds(20)
        try cluster.write(.configure(board: "default", settings, resets: false))
        let node = leads ? try #require(cluster.leader) : cluster.followers[0]
        cluster.nodes[node].clockOffset = 30 * Self.day
        try cluster.pass(1000)
        var limits = BoardSettings()
        limits.keepComplete = 1
        try cluster.write(.configure(board: "default", limits, resets: false))
        try cluster.finish(0..<5)
        try cluster.pass(1000)
        #expect(try cluster.read(0..<5) == ["first"])
        try cluster.pass(20_000)
        #expect(try cluster.read(0..<4) == ["forgotten"])
    }

    @Test func `old jobs expire after a long pause, although new ones follow them`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions(maxAge: Self.day)])
        try cluster.finish(0..<10)
        try cluster.pass(100)
        cluster.nodes[0].isDown = true
        cluster.skip(40 * Self.day)
        cluster.nodes[0].isDown = false
        try cluster.finish(10..<20)
        try cluster.pass(1000)
        #expect(try cluster.read(0..<10) == ["not_found"] && cluster.read(10..<20) == ["first"])
    }

    @Test func `an unknown id is simply not found if no node stores jobs, also while one is down`() throws {
        var cluster = try ArchiveCluster([nil, nil, nil])
        try cluster.finish(0..<10)
        cluster.nodes[cluster.followers[0]].isDown = true
        try cluster.pass(1000)
        #expect(try cluster.read([0, 99]) == ["not_found"])
    }
}
