import BoardRules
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
        #expect(schedule.isDue(after: 100) && !schedule.isDue(after: 101))
        schedule.kept(storedBytes: 200)
        #expect(!schedule.isDue(after: 100))
        #expect(schedule.isDue(after: 6400, isShortOfDisk: true), "it comes sooner if disk space is short")
    }

    private static func events(_ kinds: JobEvent.Kind...) -> [JobEvent] {
        kinds.map { JobEvent(position: 1, kind: $0, time: JobTimestamp(milliseconds: 0), board: "b", job: nil, name: nil) }
    }

    /// Posts 100 blocks of 10,000 bytes, which add up to 2 MB of jobs.
    private static func backlog(block: Int = 10_000, events: [JobEvent] = events(.posted)) -> SnapshotSchedule {
        var schedule = SnapshotSchedule()
        for count in 1...1_000_000 / block {
            _ = schedule.applied(entry(.commands, bytes: block), events: events, jobBytes: 2 * block * count)
        }
        return schedule
    }

    @Test func `a large backlog that only grows is not copied into a snapshot, unless the disk is short`() {
        let schedule = Self.backlog()
        #expect(!schedule.isDue(after: 100_000) && schedule.isDue(after: 100_000, isShortOfDisk: true))
        #expect(schedule.deferredBytes(minimum: 100_000, largeBacklog: 1_000_000) == 900_000)
        #expect(schedule.deferredBytes(minimum: 1 << 40, largeBacklog: 1_000_000) == 0, "no snapshot would be due")
        #expect(schedule.isDue(minimum: 100_000, largeBacklog: 2_000_001, mayDefer: true, isShortOfDisk: false), "a small one is")
        #expect(schedule.isDue(minimum: 100_000, largeBacklog: 1_000_000, mayDefer: false, isShortOfDisk: false))
    }

    @Test func `room is kept for a backlog until a snapshot has it`() {
        var schedule = Self.backlog()
        func room() -> UInt64 { schedule.deferredBytes(minimum: 1000, largeBacklog: 1_000_000) }
        _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 2_000_000)
        schedule.ended()
        #expect(room() == 999_000, "the snapshot has failed")
        _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 2_000_000)
        _ = schedule.applied(Self.entry(.commands, bytes: 10_000), events: Self.events(.posted), jobBytes: 2_020_000)
        _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 2_020_000)
        schedule.ended()
        schedule.kept(storedBytes: 2000)
        #expect(room() == 8000, "the last mark was skipped")
    }

    @Test func `blocks that are small, or mostly about other things than posts, are no backlog`() {
        #expect(Self.backlog(block: 1000).isDue(after: 100_000))
        #expect(Self.backlog(events: Self.events(.posted, .claimed, .consumed)).isDue(after: 100_000))
    }

    @Test func `beside a backlog, a snapshot is due once as many bytes have passed through`() {
        var schedule = Self.backlog()
        for count in 1...100 {
            #expect(!schedule.isDue(after: 100_000))
            let jobBytes = 2_000_000 - 20_000 * (count % 2)
            _ = schedule.applied(Self.entry(.commands, bytes: 10_000), events: Self.events(.posted), jobBytes: jobBytes)
        }
        #expect(schedule.isDue(after: 100_000))
    }

    @Test func `one snapshot is due when a large backlog is nearly drained`() {
        var schedule = Self.backlog()
        _ = schedule.applied(Self.entry(.commands), jobBytes: 125_001)
        #expect(!schedule.isDue(after: 100_000))
        _ = schedule.applied(Self.entry(.commands), jobBytes: 125_000)
        #expect(schedule.isDue(after: 100_000) && !schedule.isDue(after: 1 << 40))
        _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 125_000)
        _ = schedule.applied(Self.entry(.commands), jobBytes: 0)
        #expect(!schedule.isDue(after: 100_000) && schedule.deferredBytes(minimum: 1, largeBacklog: 1_000_000) == 0)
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

extension SnapshotSchedule {
    fileprivate func isDue(after minimum: UInt64, isShortOfDisk: Bool = false) -> Bool {
        isDue(minimum: minimum, largeBacklog: 1_000_000, mayDefer: true, isShortOfDisk: isShortOfDisk)
    }
}
