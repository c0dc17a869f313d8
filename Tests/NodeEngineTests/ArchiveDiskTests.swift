import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

/// Slow, failing and full disks cost no result that another node could keep.
@Suite struct ArchiveDiskTests {
    private static let roomy = ArchiveOptions(maxBytes: 1 << 20)

    private func snapshot(_ cluster: inout ArchiveCluster) throws {
        #expect(try cluster.maintain(.snapshot, at: try #require(cluster.leader)))
        try cluster.pass(1500)
    }

    @Test func `a burst far beyond the queue is kept while all disks hang`() throws {
        var cluster = try ArchiveCluster {
            $0.archiveQueueBytes = 1000
            $0.archiveOverflowBytes = 8000
        }
        for number in 0..<40 {
            try cluster.post(number) { $0.details = Array("\"\(String(repeating: "x", count: 5000))\"".utf8) }
        }
        try cluster.write(.claimNext(ClaimNext(board: "default", who: "w", count: 40)))
        try cluster.pass(200)
        for node in 0..<3 { cluster.nodes[node].stalledWork = [] }
        let ends = (0..<40).map { number in
            Command.consume(
                ClaimCredential(board: "default", job: ArchiveCluster.id(number), who: "w"),
                result: Array("\"first \(number) \"".utf8),
                followUps: [])
        }
        try cluster.write(.exchange(ends))
        try cluster.pass(2000)
        for node in 0..<3 { try cluster.resume(node) }
        try cluster.pass(1000)
        for node in 0..<3 { #expect(try cluster.stored(0..<40, at: node) == Array(0..<40)) }
    }

    @Test func `a node whose disk hangs drops only what a majority has synced, and delays no write`() throws {
        var cluster = try ArchiveCluster { $0.archiveQueueBytes = 4000 }
        let slow = cluster.followers[0]
        cluster.nodes[slow].stalledWork = []
        for number in 0..<40 {
            try cluster.finish(number..<number + 1, padding: 500)
            try cluster.pass(50)
        }
        try cluster.pass(500)
        let queue = cluster.nodes[slow].engine.archive.queueReading
        #expect(queue.refused > 0 && queue.used <= 3 * queue.limit)
        try cluster.resume(slow)
        try cluster.pass(2000)
        #expect(try cluster.stored(0..<40, at: slow) == Array(0..<40) && cluster.plan(.finished)?.lost.isEmpty == true)
    }

    @Test(arguments: [1, 2, 3]) func `a snapshot waits for this node's sync or a majority's`(failing: Int) throws {
        var cluster = try ArchiveCluster()
        try cluster.pass(500)
        for node in 0..<failing { cluster.nodes[node].failsToSync = true }
        try cluster.finish(0..<10)
        try snapshot(&cluster)
        #expect(cluster.nodes.map(\.snapshots.count) == (0..<3).map { failing == 1 || $0 >= failing ? 1 : 0 })
        for node in 0..<3 { cluster.nodes[node].failsToSync = false }
        try cluster.pass(500)
        try snapshot(&cluster)
        for node in 0..<3 {
            #expect(cluster.nodes[node].snapshots.last == cluster.nodes[node].engine.state.index)
            cluster.nodes[node].files.crash { _ in .old }
            #expect(try cluster.storedInFiles(0..<10, at: node) == Array(0..<10))
        }
    }

    @Test func `the log is kept for the archive, however short of space it is`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions()])
        cluster.nodes[0].failsToSync = true
        try cluster.finish(0..<10)
        try snapshot(&cluster)
        #expect(cluster.nodes[0].snapshots.isEmpty)
        try cluster.give(.headroom(.reserve), to: 0)
        try snapshot(&cluster)
        #expect(cluster.nodes[0].snapshots.isEmpty)
        cluster.nodes[0].failsToSync = false
        try cluster.pass(500)
        try snapshot(&cluster)
        #expect(!cluster.nodes[0].snapshots.isEmpty)
    }

    @Test func `jobs that a disk fails to write are served from memory, and written later`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions()])
        try cluster.finish(0..<10)
        try cluster.pass(50)
        cluster.nodes[0].files.failNext(.write)
        cluster.nodes[0].service.finished?.flush()
        let readable = cluster.nodes[0].service.readable(.finished)
        let search = FinishedSearch(board: nil, keys: [.job(.init(id: ArchiveCluster.id(3)))])
        guard case .finished(let found, _, _) = cluster.nodes[0].service.answer(.finished(search, SearchRange(1..<31))) else {
            throw JobboardError(.notFound, "the node holds only \(readable)")
        }
        #expect(try found[0] != nil && cluster.storedInFiles(0..<10, at: 0).isEmpty)
        try cluster.pass(200)
        #expect(try cluster.storedInFiles(0..<10, at: 0) == Array(0..<10))
    }

    @Test(arguments: [1, 2]) func `a node with room keeps everything while others are short`(short: Int) throws {
        var cluster = try ArchiveCluster(Array(repeating: Self.roomy, count: 3))
        for node in 0..<short { cluster.nodes[node].files.capacity = 160 << 10 }
        for start in stride(from: 0, to: 100, by: 10) {
            try cluster.finish(start..<start + 10, padding: 1000)
            try cluster.pass(500)
        }
        #expect(try cluster.read([0, 50, 90]) == ["first"] && cluster.stored(0..<100, at: 2) == Array(0..<100))
        #expect(cluster.plan(.finished)?.first == 1 && cluster.plan(.finished)?.lost.isEmpty == true)
        // Files go only as far as they must, and only if a majority has them.
        #expect(try cluster.stored(0..<100, at: 0).contains(0) == (short == 2))
        #expect(try short == 2 || cluster.stored(0..<100, at: 0).contains(80))
        let status = cluster.nodes[2].engine.status.archive[.finished]
        #expect(!status.isClusterShort && (status.diagnostics?.underReplicated ?? 0 > 0) == (short == 2))
        for node in 0..<short { cluster.nodes[node].files.capacity = .max }
        try cluster.pass(3000)
        #expect(try cluster.stored(0..<100, at: 0) == Array(0..<100))
        #expect(cluster.nodes[2].engine.status.archive[.finished].diagnostics?.underReplicated == 0)
    }

    @Test(arguments: [1, 3]) func `if no node has room, results draw on the reserve and none is lost`(count: Int) throws {
        var cluster = try ArchiveCluster(Array(repeating: Self.roomy, count: count))
        for node in 0..<count { cluster.nodes[node].files.capacity = 160 << 10 }
        for start in stride(from: 0, to: 150, by: 10) {
            try cluster.finish(start..<start + 10, padding: 1000)
            try cluster.pass(500)
        }
        try cluster.pass(1000)
        #expect(try cluster.read([0, 140]) == ["first"] && cluster.nodes[0].files.usedSpace > 130 << 10)
        let leader = try #require(cluster.leader)
        let status = cluster.nodes[leader].engine.status.archive[.finished]
        #expect(status.isClusterShort && status.lost == 0 && cluster.nodes[leader].notices.contains(.clusterShortage))
    }

    @Test func `writes go on when the only node with room has retired what the others can't write`() throws {
        var cluster = try ArchiveCluster([Self.roomy, Self.roomy, ArchiveOptions(maxBytes: 32 << 10)]) {
            $0.archiveQueueBytes = 40_000
        }
        for node in 0..<2 { cluster.nodes[node].files.capacity = 0 }
        try cluster.finish(0..<60, padding: 1000)
        try cluster.pass(2000)
        try cluster.finish(60..<70)
        #expect(cluster.nodes.allSatisfy { !$0.engine.archive.refusesWrites })
    }

    @Test func `a node without any space finishes an erasure while jobs keep ending`() throws {
        var cluster = try ArchiveCluster(Array(repeating: Self.roomy, count: 3))
        cluster.nodes[0].files.capacity = 0
        try cluster.finish(0..<10)
        try cluster.write(.purge(board: "default", job: ArchiveCluster.id(9)))
        let step = MaintenanceStep.eraseArchive(through: cluster.nodes[1].engine.state.machine.lastPosition)
        var number = 10
        while number < 100, try cluster.ask(0, .read(.maintenance(step), fresh: false)) != .ready(true) {
            try cluster.finish(number..<number + 1)
            try cluster.pass(100)
            cluster.nodes[0].service.finished?.flush()
            number += 1
        }
        #expect(number < 100)
    }

    @Test func `a loss is reported again if it grows after it was acknowledged`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions()])
        for round in 0..<2 {
            try cluster.finish(10 * round..<10 * round + 5)
            try cluster.without([0]) { try $0.finish(10 * round + 5..<10 * round + 10) }
            try cluster.wait { $0.nodes[0].engine.status.archive[.finished].unacknowledged == 15 }
            #expect(try cluster.maintain(.acknowledgeLoss(.finished, try #require(cluster.plan(.finished)).lost), at: 0))
            #expect(cluster.nodes[0].engine.status.archive[.finished].unacknowledged == 0)
        }
        #expect(cluster.plan(.finished)?.lost.size == 30)
    }

    @Test func `the node with room is not removed while the others have none`() throws {
        var cluster = try ArchiveCluster(Array(repeating: Self.roomy, count: 3))
        let leader = try #require(cluster.leader)
        cluster.nodes[leader].files.capacity = 130 << 10
        for start in stride(from: 0, to: 60, by: 10) {
            try cluster.finish(start..<start + 10, padding: 1000)
            try cluster.pass(500)
        }
        let change = MemberChange(voters: [UInt64(leader + 1)], seen: cluster.nodes[leader].engine.replica.configuration.index)
        #expect(try cluster.ask(leader, .changeMembers(change)) == .ready(true))
        try cluster.pass(3000)
        #expect(cluster.nodes[leader].engine.status.membership?.waitsFor?.contains("has no disk space for the archive") == true)
        cluster.nodes[leader].files.capacity = .max
        try cluster.wait { $0.nodes[leader].engine.replica.configuration.members.count == 1 }
        #expect(try cluster.stored(0..<60, at: leader) == Array(0..<60))
    }
}
