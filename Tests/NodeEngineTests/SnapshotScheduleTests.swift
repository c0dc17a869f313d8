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

    private static func schedule(minimum: UInt64 = 100_000, largeBacklog: Int = 1_000_000) -> SnapshotSchedule {
        var settings = EngineSettings(cluster: "c", clientAddresses: [:])
        settings.snapshotBytes = minimum
        settings.backlog.bytes = largeBacklog
        return SnapshotSchedule(settings)
    }

    @Test func `a mark is due when the log has grown by the minimum and by the newest snapshot's size`() {
        var schedule = Self.schedule(minimum: 200)
        let takesSnapshot = schedule.applied(Self.entry(.commands, bytes: 199))
        #expect(!takesSnapshot && !schedule.isDue(mayDefer: true))
        _ = schedule.applied(Self.entry(.commands, bytes: 1))
        #expect(schedule.isDue(mayDefer: true))
        schedule.kept(storedBytes: 201)
        #expect(!schedule.isDue(mayDefer: true))
        #expect(schedule.isDueForSpace(now: 0), "it comes sooner if disk space is short")
    }

    private static func events(_ kinds: JobEvent.Kind...) -> [JobEvent] {
        kinds.map { JobEvent(position: 1, kind: $0, time: JobTimestamp(milliseconds: 0), board: "b", job: nil, name: nil) }
    }

    /// Posts 100 blocks of 10,000 bytes, which add up to 2 MB of jobs.
    private static func backlog(
        on schedule: SnapshotSchedule = schedule(), block: Int = 10_000, events: [JobEvent] = events(.posted)
    ) -> SnapshotSchedule {
        var schedule = schedule
        for count in 1...1_000_000 / block {
            _ = schedule.applied(entry(.commands, bytes: block), events: events, jobBytes: 2 * block * count)
        }
        return schedule
    }

    @Test func `a large backlog that only grows is not copied into a snapshot, unless the disk is short`() {
        let schedule = Self.backlog()
        #expect(!schedule.isDue(mayDefer: true) && schedule.isDue(mayDefer: false) && schedule.isDueForSpace(now: 0))
        #expect(schedule.deferredBytes == 900_000)
        #expect(Self.backlog(on: Self.schedule(minimum: 1 << 40)).deferredBytes == 0, "no snapshot would be due")
        #expect(Self.backlog(on: Self.schedule(largeBacklog: 2_000_001)).isDue(mayDefer: true), "a small one is")
    }

    @Test func `room is kept for a backlog until a snapshot has it`() {
        var schedule = Self.backlog()
        _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 2_000_000)
        schedule.ended()
        #expect(schedule.deferredBytes == 900_000, "the snapshot has failed")
        _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 2_000_000)
        schedule.ended()
        schedule.kept(storedBytes: 1_000_000)
        #expect(schedule.deferredBytes == 0)
    }

    @Test func `no room is kept if the marks come on time, even if posts outrun the snapshots and those fail`() {
        var schedule = Self.schedule(largeBacklog: 1)
        for count in 1...300 {
            _ = schedule.applied(Self.entry(.commands, bytes: 10_000), events: Self.events(.posted), jobBytes: 20_000 * count)
            if count == 10 || count % 50 == 0 { _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 20_000 * count) }
            #expect(schedule.deferredBytes == 0)
        }
        schedule.ended()
        #expect(schedule.deferredBytes == 0)
    }

    @Test func `blocks that are small, or mostly about other things than posts, are no backlog`() {
        #expect(Self.backlog(block: 1000).isDue(mayDefer: true))
        #expect(Self.backlog(events: Self.events(.posted, .claimed, .consumed)).isDue(mayDefer: true))
    }

    @Test func `beside a backlog, a snapshot is due once as many bytes have passed through`() {
        var schedule = Self.backlog()
        for count in 1...100 {
            #expect(!schedule.isDue(mayDefer: true))
            let jobBytes = 2_000_000 - 20_000 * (count % 2)
            _ = schedule.applied(Self.entry(.commands, bytes: 10_000), events: Self.events(.posted), jobBytes: jobBytes)
        }
        #expect(schedule.isDue(mayDefer: true))
    }

    @Test func `one snapshot is due when a large backlog is nearly drained`() {
        var schedule = Self.backlog()
        _ = schedule.applied(Self.entry(.commands), jobBytes: 125_001)
        #expect(!schedule.isBacklogDrained)
        _ = schedule.applied(Self.entry(.commands), jobBytes: 125_000)
        #expect(schedule.isBacklogDrained)
        _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 125_000)
        _ = schedule.applied(Self.entry(.commands), jobBytes: 0)
        #expect(!schedule.isBacklogDrained && !schedule.isDue(mayDefer: true))
    }

    @Test func `a purge of a backlog that a snapshot has releases no log`() {
        var schedule = Self.backlog()
        _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 2_000_000)
        _ = schedule.applied(Self.entry(.commands), events: Self.events(.purged), jobBytes: 0)
        #expect(!schedule.isBacklogDrained && !schedule.isDue(mayDefer: true))
    }

    @Test func `two snapshots would make room once three quarters of a large backlog are finished`() {
        var schedule = Self.backlog()
        _ = schedule.applied(Self.entry(.commands), events: Self.events(.consumed), jobBytes: 500_001)
        #expect(!schedule.wouldMakeRoom(now: 100_000))
        _ = schedule.applied(Self.entry(.commands), events: Self.events(.consumed), jobBytes: 500_000)
        let marks = stride(from: UInt64(100_000), to: 160_000, by: 1000).filter { now in
            guard schedule.wouldMakeRoom(now: now) else { return false }
            schedule.markProposed(at: 0, now: now)
            _ = schedule.applied(Self.entry(.snapshotMark), jobBytes: 500_000)
            return true
        }
        #expect(marks == [100_000, 105_000])
    }

    @Test func `no snapshot is brought forward for a purged backlog, or a small one`() {
        var purged = Self.backlog()
        _ = purged.applied(Self.entry(.commands), events: Self.events(.purged), jobBytes: 200_000)
        var small = Self.backlog(on: Self.schedule(largeBacklog: 2_000_001))
        _ = small.applied(Self.entry(.commands), events: Self.events(.consumed), jobBytes: 200_000)
        #expect(!purged.wouldMakeRoom(now: 100_000) && !small.wouldMakeRoom(now: 100_000))
    }

    /// The times at which an idle leader with a full disk logs marks.
    private static func marks(_ schedule: inout SnapshotSchedule, from start: UInt64, jobBytes: Int) -> [UInt64] {
        stride(from: start, to: start + 60_000, by: 1000).filter { now in
            guard schedule.isDueForSpace(now: now) else { return false }
            schedule.markProposed(at: 0, now: now)
            _ = schedule.applied(entry(.snapshotMark), jobBytes: jobBytes)
            schedule.ended()
            return true
        }
    }

    @Test func `a full disk gets two snapshots when its jobs are done, one after a start, and no more`() {
        var schedule = Self.schedule()
        #expect(Self.marks(&schedule, from: 100_000, jobBytes: 0) == [100_000])
        schedule = Self.backlog(on: schedule)
        #expect(Self.marks(&schedule, from: 200_000, jobBytes: 2_000_000) == [200_000, 205_000])
        _ = schedule.applied(Self.entry(.commands), jobBytes: 0)
        #expect(Self.marks(&schedule, from: 300_000, jobBytes: 0) == [300_000, 305_000])
    }

    @Test func `on a full disk, small entries count as the pages that they take`() {
        var schedule = Self.schedule(minimum: 64 << 20)
        for _ in 0..<2047 { _ = schedule.applied(Self.entry(.commands)) }
        #expect(!schedule.isDueForSpace(now: 0))
        _ = schedule.applied(Self.entry(.commands))
        #expect(schedule.isDueForSpace(now: 0))
    }

    @Test func `one snapshot is taken at a time, and no mark is proposed meanwhile`() {
        var schedule = Self.schedule()
        schedule.markProposed(at: 5, now: 0)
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
        let leader = try #require(cluster.leader)
        let peer = cluster.nodes[cluster.followers[0]].engine.replica.id
        try cluster.give(.transfer(from: peer, .corruptBlock(index: 1, digest: .zero, nil)), to: leader)
        try cluster.wait { $0.nodes.allSatisfy { $0.snapshots.count == 1 } }
    }

    @Test func `a mark can be asked for once in five seconds`() {
        var schedule = Self.schedule()
        schedule.wantMark(now: 100)
        #expect(schedule.isMarkWanted)
        schedule.markProposed(at: 5, now: 0)
        schedule.wantMark(now: 5099)
        #expect(!schedule.isMarkWanted)
        schedule.wantMark(now: 5100)
        #expect(schedule.isMarkWanted)
    }
}
