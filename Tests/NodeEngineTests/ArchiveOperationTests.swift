import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct ArchiveOperationTests {
    @Test func `a node reports what it has yet to copy, until it has it`() throws {
        var cluster = try ArchiveCluster()
        try cluster.without([0]) { try $0.finish(0..<10) }
        try cluster.finish(10..<11)
        try cluster.pass(500)
        #expect(cluster.nodes.map { $0.engine.status.archive[.finished].missing } == [30, 0, 0])
        try cluster.fillHoles()
        #expect(cluster.nodes[0].engine.status.archive[.finished].missing == 0)
        #expect(cluster.nodes[0].notices.last == .missing(0) && cluster.nodes[1].notices.isEmpty)
    }

    @Test func `an operator can declare lost what only a silent node has, until that returns`() throws {
        var cluster = try ArchiveCluster()
        let leader = try #require(cluster.leader)
        let holder = cluster.followers[0]
        try cluster.without([0, 1, 2].filter { $0 != holder }) { try $0.finish(0..<5) }
        try cluster.finish(5..<10)
        cluster.nodes[holder].isDown = true
        try cluster.pass(1000)
        #expect(cluster.nodes[leader].engine.status.archive[.finished].unavailable == 15)
        for _ in 0..<100 where try cluster.ask(leader, .read(.maintenance(.declareLost), fresh: false)) != .ready(true) {
            try cluster.pass(50)
        }
        #expect(try cluster.read([1]) == ["forgotten"] && cluster.read([6]) == ["first"])
        try cluster.pass(200)
        #expect(cluster.nodes[leader].notices.contains(.lost(15)))
        cluster.nodes[holder].isDown = false
        try cluster.fillHoles()
        #expect(try cluster.read([1]) == ["first"] && cluster.nodes[leader].engine.status.archive[.finished].lost == 0)
    }

    @Test func `posts and consumes wait while most disks are behind, and claims don't`() throws {
        var cluster = try ArchiveCluster { $0.archiveQueueBytes = 16 << 10 }
        let first = cluster.followers[0]
        let second = cluster.followers[1]
        let consume = Command.consume(
            ClaimCredential(board: "default", job: ArchiveCluster.id(1), who: "w"), result: nil, followUps: [])
        cluster.nodes[first].stalledWork = []
        try cluster.finish(10..<11, padding: 10_000)
        try cluster.pass(100)
        try cluster.post(1)
        cluster.nodes[second].stalledWork = []
        try cluster.finish(11..<12, padding: 10_000)
        try cluster.pass(300)
        #expect(#expect(throws: JobboardError.self) { try cluster.post(2) }?.code == .overloaded)
        try cluster.write(.claim(board: "default", job: ArchiveCluster.id(1), who: "w", leaseMilliseconds: nil))
        #expect(#expect(throws: JobboardError.self) { try cluster.write(consume) }?.code == .overloaded)
        #expect(
            cluster.nodes[first].notices.contains(.backlog(true)) && cluster.nodes[first].notices.contains(.refusesWrites(true))
        )
        try cluster.resume(first)
        try cluster.write(consume)
    }

    /// The boards have room for two tombstones, so the third purge leaves a floor.
    @Test func `finalizing erases what format 3 has only hidden, also from what a node copies later`() throws {
        var cluster = try ArchiveCluster(format: .three)
        let follower = cluster.followers[0]
        for number in 0..<20 {
            try cluster.without(number == 9 ? [follower] : []) { try $0.finish(number..<number + 1) }
        }
        for number in [2, 9, 12] { try cluster.write(.purge(board: "default", job: ArchiveCluster.id(number))) }
        #expect(try cluster.stored(0..<20, at: cluster.followers[1]) == Array(0..<20))
        try cluster.raise(to: .four)
        try cluster.awaitPlans()
        try cluster.fillHoles()
        let kept = (3..<20).filter { $0 != 9 && $0 != 12 }
        let stored = try (0..<3).map { try cluster.stored(0..<20, at: $0) }
        #expect(stored == [kept, kept, kept])
        #expect(try cluster.read(kept) == ["first"] && cluster.erase(at: 0))
    }

    @Test func `an erasure is not done on a node that has missed the purge`() throws {
        var cluster = try ArchiveCluster(format: .four)
        try cluster.finish(0..<10)
        try cluster.without([2]) { try $0.write(.purge(board: "default", job: ArchiveCluster.id(3))) }
        #expect(try cluster.erase(at: 0) && !cluster.erase(at: 2) && cluster.stored(3..<4, at: 2) == [3])
        cluster.nodes[2].losesCopies = false
        #expect(try cluster.erase(at: 2) && cluster.stored(2..<5, at: 2) == [2, 4])
    }

    @Test func `an erasure also takes the jobs that a board's settings hide`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions()])
        var settings = BoardSettings()
        settings.keepCompleteFor = .seconds(60)
        try cluster.write(.configure(board: "default", settings, resets: false))
        try cluster.finish(0..<5)
        try cluster.pass(61_000)
        try cluster.finish(5..<10)
        try cluster.pass(3000)
        #expect(try cluster.stored(0..<10, at: 0) == Array(0..<10))
        #expect(try cluster.erase(at: 0) && cluster.stored(0..<10, at: 0) == Array(5..<10))
    }

    @Test func `an erasure drops a damaged block that no node can replace`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions()])
        let files = cluster.nodes[0].files
        let service = cluster.nodes[0].service
        for numbers in [0..<5, 5..<10] {
            try cluster.finish(numbers)
            try cluster.pass(200)
            service.finished?.flush()
        }
        let name = "finished-00000001"
        let damaged = try #require(files.contents(name))[120..<150]
        files.flipBit(0, ofByte: 115, in: name)
        try cluster.wait { $0.plan(.finished)?.lost.isEmpty == false }
        #expect(try cluster.erase(at: 0) && cluster.read(5..<10) == ["first"])
        #expect(try !files.list().contains { files.contents($0)?.firstRange(of: damaged) != nil })
    }

    @Test func `a purge by filter waits for the first plan instead of skipping the archive`() throws {
        var cluster = try ArchiveCluster(format: .three)
        let holder = cluster.followers[0]
        try cluster.without([0, 1, 2].filter { $0 != holder }) { try $0.finish(0..<5) }
        try cluster.finish(5..<10)
        cluster.nodes[holder].isDown = true
        try cluster.raise(to: .four)
        try cluster.pass(1000)
        let want = BulkRequest(board: "default", filter: try JobFilter("state=complete name=work"), action: .purge)
        #expect(#expect(throws: JobboardError.self) { try cluster.write(.startBulk(want)) }?.code == .unavailable)
        cluster.nodes[holder].isDown = false
        try cluster.awaitPlans()
        try cluster.write(.startBulk(want))
        try cluster.fillHoles()
        #expect(try cluster.read(0..<10) == ["not_found"])
    }
}
