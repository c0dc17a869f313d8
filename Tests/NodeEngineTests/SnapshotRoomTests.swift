import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

/// The room that disks keep for snapshots follows the state, and the leader frees the space of a backlog that has shrunk.
@Suite struct SnapshotRoomTests {
    /// Three nodes with ten results, and then a backlog of 800 KB that is only in the log.
    private func backlog() throws -> ArchiveCluster {
        var cluster = try ArchiveCluster(Array(repeating: JournalOptions(maxBytes: 4 << 20, freeBytes: 100 << 10), count: 3)) {
            $0.limits.largeDetailsBytes = .max
            $0.snapshotBytes = 100 << 10
            $0.backlog.bytes = 50 << 10
        }
        try cluster.finish(0..<10)
        for number in 100..<140 {
            var random = SplitMix64(seed: UInt64(number))
            try cluster.post(number) { $0.details = [34] + (0..<20_000).map { _ in UInt8(97 + random.below(26)) } + [34] }
        }
        try cluster.pass(5000)
        return cluster
    }

    private func shrinkToATenth(_ cluster: inout ArchiveCluster) throws {
        for id in (100..<136).map(ArchiveCluster.id) {
            try cluster.write(.claim(board: "default", job: id, who: "w", leaseMilliseconds: nil))
            try cluster.write(.consume(ClaimCredential(board: "default", job: id, who: "w"), result: [49], followUps: []))
        }
        try cluster.pass(500)
        try #require(cluster.nodes.flatMap(\.snapshots).isEmpty)
    }

    /// The archives of these nodes learn of the room, find this much free space, and store another result.
    private func limit(_ cluster: inout ArchiveCluster, _ nodes: [Int], toFree bytes: UInt64) throws {
        for node in nodes.map({ cluster.nodes[$0] }) {
            node.service.leave(node.engine.snapshotRoom)
            node.files.capacity = node.files.usedSpace + bytes
        }
        try cluster.finish(10..<11)
        try cluster.pass(50)
        for node in cluster.nodes { node.service.finished?.flush(isThorough: true) }
        try cluster.pass(2000)
    }

    private func tellLeader(_ cluster: inout ArchiveCluster, freeBytes: UInt64) throws {
        var report = DiskReport()
        report.freeBytes = freeBytes
        try cluster.give(.diskReport(report), to: try #require(cluster.leader))
    }

    @Test func `no result is deleted for snapshots of a backlog that has shrunk`() throws {
        var cluster = try backlog()
        try shrinkToATenth(&cluster)
        try limit(&cluster, [0, 1, 2], toFree: 1 << 20)
        for node in 0..<3 { #expect(try cluster.stored(0..<11, at: node) == Array(0..<11)) }
        #expect(cluster.nodes.flatMap(\.snapshots).isEmpty, "that needs no help from the leader, which may be of 0.5.0")
    }

    @Test func `a disk that suddenly gets tight waits for the snapshots that release the log of a shrunk backlog`() throws {
        var cluster = try backlog()
        try shrinkToATenth(&cluster)
        try limit(&cluster, [0, 1, 2], toFree: cluster.nodes[0].engine.snapshotRoom.deferredBytes * 3 + (80 << 10))
        for node in 0..<3 { #expect(try cluster.stored(0..<11, at: node) == Array(0..<11)) }
    }

    @Test func `no result is deleted for large details that take little space once they are compressed`() throws {
        var cluster = try ArchiveCluster(Array(repeating: JournalOptions(maxBytes: 4 << 20, freeBytes: 100 << 10), count: 3))
        try cluster.finish(0..<10)
        for number in 100..<140 { try cluster.post(number) { $0.details = [34] + Array(repeating: 97, count: 20_000) + [34] } }
        try limit(&cluster, [0, 1, 2], toFree: 1 << 20)
        #expect(cluster.nodes[0].engine.state.machine.largeDetailsBytes > 800_000)
        for node in 0..<3 { #expect(try cluster.stored(0..<11, at: node) == Array(0..<11)) }
    }

    @Test func `results still give way to the snapshots of a backlog that is there`() throws {
        var cluster = try backlog()
        try limit(&cluster, [0, 1, 2], toFree: 1 << 20)
        for node in 0..<3 { #expect(try cluster.stored(0..<10, at: node).isEmpty) }
    }

    @Test func `snapshots resume before a node that keeps room for the former backlog runs short`() {
        let room = SnapshotRoom(jobBytes: 29 << 20, stateBytes: 30 << 20, backlogBytes: 226 << 20)
        #expect(!room.isAmple(freeBytes: 1160 << 20) && room.isAmple(freeBytes: 2 << 30))
        #expect(room.deferredBytes == 30 << 20, "the log keeps room only for what is left")
        let saved = SnapshotRoom(jobBytes: 29 << 20, stateBytes: 30 << 20, newestBytes: 400 << 20)
        #expect(!saved.isAmple(freeBytes: 1300 << 20))
    }

    @Test func `a leader whose disk gets tight takes the two snapshots that release a shrunk backlog`() throws {
        var cluster = try backlog()
        try tellLeader(&cluster, freeBytes: 2 << 30)
        try shrinkToATenth(&cluster)
        try tellLeader(&cluster, freeBytes: 1 << 29)
        try cluster.pass(12_000)
        #expect(cluster.nodes.map(\.snapshots.count) == [2, 2, 2])
    }

    @Test func `a leader with room takes a snapshot of a shrunk backlog for a follower whose archive is short`() throws {
        var cluster = try backlog()
        try tellLeader(&cluster, freeBytes: 2 << 30)
        try shrinkToATenth(&cluster)
        try limit(&cluster, [cluster.followers[0]], toFree: 200 << 10)
        #expect(cluster.nodes.map(\.snapshots.count) == [1, 1, 1])
    }
}
