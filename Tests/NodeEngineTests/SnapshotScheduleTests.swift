import Consensus
import PeerProtocol
import Testing

@testable import NodeEngine

@Suite struct SnapshotScheduleTests {
    private static func entry(_ kind: EntryKind, bytes: Int = 100) -> Entry {
        Entry(
            kind: kind, term: 1, index: 1, time: 0, firstCommand: 0, commandCount: 0, parent: .zero, digest: .zero,
            block: Array(repeating: 0, count: bytes))
    }

    @Test func `a mark is due when the log has grown by the minimum and by the newest snapshot's size`() {
        var schedule = SnapshotSchedule()
        let takesSnapshot = schedule.applied(Self.entry(.commands))
        #expect(!takesSnapshot)
        #expect(schedule.hasGrown(minimum: 100, isShortOfDisk: false) && !schedule.hasGrown(minimum: 101, isShortOfDisk: false))
        schedule.kept(storedBytes: 200)
        #expect(!schedule.hasGrown(minimum: 100, isShortOfDisk: false))
        #expect(schedule.hasGrown(minimum: 6400, isShortOfDisk: true), "it comes sooner if disk space is short")
    }

    @Test func `one snapshot is taken at a time, and no mark is proposed meanwhile`() {
        var schedule = SnapshotSchedule()
        schedule.markProposed(at: 5)
        #expect(!schedule.allowsMark(applied: 4) && schedule.allowsMark(applied: 5))
        let first = schedule.applied(Self.entry(.snapshotMark))
        #expect(first && !schedule.allowsMark(applied: 5))
        let second = schedule.applied(Self.entry(.snapshotMark))
        schedule.ended()
        #expect(!second && schedule.allowsMark(applied: 5))
        let third = schedule.applied(Self.entry(.snapshotMark))
        #expect(third)
    }

    @Test func `an idle cluster takes a snapshot if the leader lacks a block that a peer has released`() throws {
        var cluster = try ArchiveCluster()
        try cluster.pass(1000)
        #expect(cluster.nodes.flatMap(\.snapshots).isEmpty)
        let (leader, peer) = (try #require(cluster.leader), cluster.nodes[cluster.followers[0]].engine.replica.id)
        try cluster.give(.transfer(from: peer, .corruptBlock(index: 1, digest: .zero, nil)), to: leader)
        try cluster.wait { $0.nodes.allSatisfy { $0.snapshots.count == 1 } }
    }

    @Test func `a mark can be asked for once in five seconds`() {
        var schedule = SnapshotSchedule()
        schedule.wantMark(now: 100)
        #expect(schedule.isMarkWanted)
        schedule.markProposed(at: 5)
        schedule.wantMark(now: 5099)
        #expect(!schedule.isMarkWanted)
        schedule.wantMark(now: 5100)
        #expect(schedule.isMarkWanted)
    }
}
