import Consensus
import DiskSimulation
import Testing

@testable import EventLog

/// Checksums protect only against accidental changes. Invalid values with a valid checksum must not crash the process either.
/// Fuzzing found each of these cases.
@Suite struct HostileLogTests {
    private static let largest = UInt64.max

    /// A folder whose first segment starts with these values and a valid checksum.
    private static func folder(
        incarnation: UInt32 = 1, sequence: UInt64 = 1, index: UInt64 = 0, term: UInt64 = 0, time: UInt64 = 0, next: UInt64 = 0,
        hardState: HardState = HardState(term: 0, vote: nil)
    ) throws -> SimulatedDisk {
        let disk = SimulatedDisk()
        try open(disk).0.close()
        let last = EntrySummary(
            kind: .commands, term: term, index: index, time: time, nextCommand: next, digest: .zero, byteCount: 0)
        let start = SegmentStart(segment: 1, cluster: tag, node: 1, hardState: hardState, last: last)
        let batch = BatchBuffer()
        let prefix = FramePrefix(
            kind: .segmentStart, payloadLength: UInt32(SegmentStart.byteCount), incarnation: incarnation, sequence: sequence,
            durable: 0, commit: 0)
        batch.add(prefix) { start.write(to: $0) }
        batch.pad()
        try disk.overwrite("segment-00000001", at: 0, Array(batch.bytes))
        return disk
    }

    private static func folder(superblock: Superblock) throws -> SimulatedDisk {
        let disk = SimulatedDisk()
        try open(disk).0.close()
        for slot: UInt64 in [0, 4096] { try disk.overwrite("superblock", at: slot, superblock.encoded()) }
        return disk
    }

    private static func superblock(
        sequence: UInt64 = 9, incarnation: UInt32 = 9, durable: UInt64 = 1, notes: SuperblockNotes = Self.notes()
    ) -> Superblock {
        Superblock(identity: me, sequence: sequence, incarnation: incarnation, durable: durable, notes: notes)
    }

    private static func notes(
        hardState: HardState = HardState(term: 0, vote: nil), last: LogIndex = 0, base: LogIndex = 0, first: UInt64 = 1,
        tail: UInt64 = 1, offset: UInt64 = 4096, bytes: UInt64 = 16 << 10, opened: UInt64 = 1
    ) -> SuperblockNotes {
        func summary(_ index: LogIndex) -> EntrySummary {
            EntrySummary(
                kind: .commands, term: 0, index: index, time: 0, nextCommand: 0,
                digest: index == 0 ? .zero : Digest(high: 1, low: index), byteCount: 0)
        }
        return SuperblockNotes(
            hardState: hardState, last: summary(last), base: summary(base), firstSegment: first, tailSegment: tail,
            tailOffset: offset, tailBytes: bytes, opened: opened)
    }

    /// Whether opening is refused and leaves the folder unchanged.
    private static func isRefused(_ disk: SimulatedDisk) -> Bool {
        let writes = disk.counters.writes
        let isDamaged = code { _ = try open(disk) } == .damaged && code { _ = try EventLog.scan(disk) { _ in true } } == .damaged
        return isDamaged && disk.counters.writes == writes
    }

    /// Compares the opened log with an offline scan, appends to it, and opens it again.
    private static func carryOn(_ disk: SimulatedDisk) throws -> EventLog.Recovery {
        let report = try EventLog.scan(disk) { _ in true }
        let (log, recovery) = try open(disk)
        #expect(report.damage == recovery.damage && report.last == recovery.last)
        let more = chain(after: recovery.last, 2, term: recovery.last.term)
        try log.append([write(more)])
        log.close()
        let (again, second) = try open(disk)
        again.close()
        #expect(second.last == more.last?.summary && second.incarnation == recovery.incarnation + 1)
        #expect(second.isEndLost == recovery.isEndLost && second.missing?.indexes == recovery.missing?.indexes)
        #expect(second.hardState == recovery.hardState)
        return recovery
    }

    /// The start of the segment is ignored, and the superblock knows of no missing entries.
    @Test func `a start beyond all numbers is not believed`() throws {
        for disk in try [
            Self.folder(index: Self.largest), Self.folder(term: Self.largest), Self.folder(time: Self.largest),
            Self.folder(next: Self.largest),
        ] {
            let recovery = try Self.carryOn(disk)
            #expect(recovery.last.index == 0 && recovery.missing == nil)
        }
    }

    /// The superblock is valid, but its numbers are larger than any real log can reach.
    @Test func `a log that has come impossibly far is damage`() throws {
        let far = UInt64(1) << 62 + 1
        for notes in [
            Self.notes(hardState: HardState(term: far, vote: nil)), Self.notes(last: far, base: far),
            Self.notes(first: 5, tail: 4),
            Self.notes(tail: .max), Self.notes(first: .max, tail: .max),
        ] {
            #expect(Self.isRefused(try Self.folder(superblock: Self.superblock(notes: notes))), "\(notes)")
        }
        #expect(Self.isRefused(try Self.folder(superblock: Self.superblock(durable: .max))))
        #expect(Self.isRefused(try Self.folder(superblock: Self.superblock(sequence: far))))
    }

    /// Each missing entry takes memory, so their number is limited to what lost files can have contained.
    @Test func `more entries than any files held are damage`() throws {
        let lost = try Self.carryOn(Self.folder(superblock: Self.superblock(notes: Self.notes(last: 1000))))
        #expect(lost.missing?.indexes.count == 1000 && lost.damage != nil)
        for last in [1 << 17, 1 << 40, 1 << 61] as [LogIndex] {
            #expect(Self.isRefused(try Self.folder(superblock: Self.superblock(notes: Self.notes(last: last)))), "\(last)")
        }
    }

    /// These numbers are only compared, so the log can be opened.
    @Test(arguments: [0, 1, 4095, 1 << 40, .max] as [UInt64])
    func `places that the superblock made up are harmless`(_ number: UInt64) throws {
        for notes in [Self.notes(offset: number), Self.notes(bytes: number), Self.notes(opened: number)] {
            for durable: UInt64 in [1, 7] {
                _ = try Self.carryOn(Self.folder(superblock: Self.superblock(durable: durable, notes: notes)))
            }
        }
    }

    @Test func `a last opening is not the one before`() throws {
        #expect(try open(Self.folder(superblock: Self.superblock(incarnation: 1000))).1.incarnation == 1001)
        #expect(Self.isRefused(try Self.folder(superblock: Self.superblock(incarnation: 1 << 30 + 1))))
        // Neither copy is valid, so the superblock is recreated from the segments.
        #expect(try Self.carryOn(Self.folder(superblock: Self.superblock(incarnation: .max))).incarnation == 1)
        #expect(try Self.carryOn(Self.folder(incarnation: .max)).incarnation == 2)
    }

    /// The superblock's only opening wrote no frame, so the next opening drops it.
    @Test func `a frame from before all known openings counts the same each time`() throws {
        let vote = HardState(term: 9, vote: NodeID(3))
        #expect(try Self.carryOn(Self.folder(incarnation: 2, hardState: vote)).hardState == vote)

        let disk = SimulatedDisk()
        let log = try open(disk).0
        try log.append([write(state: vote)])
        log.close()
        let forged = Self.superblock(incarnation: 0, durable: 2, notes: Self.notes(offset: 8192, opened: 2))
        for slot: UInt64 in [0, 4096] { try disk.overwrite("superblock", at: slot, forged.encoded()) }
        #expect(try Self.carryOn(disk).hardState == vote)
    }

    /// The superblock copy that recorded the second opening is corrupt, so the third opening must not reuse its number.
    @Test func `what a later opening wrote never counts again once it is cut off`() throws {
        let disk = SimulatedDisk()
        let first = chain(1)[0]
        let log = try open(disk).0
        try log.append([write([first])])
        log.close()
        let second = try open(disk).0
        // The first entry fills a page, so that the frame after it is not overwritten by the entry that replaces it.
        var random = SeededRandom(1)
        let torn = entry(after: first.summary, payload: random.bytes(4096 - FramePrefix.byteCount - BlockHeader.byteCount))
        try second.append([write([torn, entry(after: torn.summary, payload: [1])])])
        second.close()
        disk.flipBit(0, ofByte: 8192 + 20, in: "segment-00000001")
        try disk.overwrite("superblock", at: 4096, [UInt8](repeating: 0, count: 4096))
        let (third, recovery) = try open(disk)
        #expect(recovery.torn != nil && recovery.entries == [first.summary] && recovery.incarnation == 3)
        let next = entry(after: first.summary, payload: [2])
        try third.append([write([next])])
        third.close()
        let last = try open(disk).1
        #expect(last.entries == [first.summary, next.summary] && last.damage == nil)
    }

    /// The segment's start names another segment, so the file is skipped and reused. The vote after that start must not become
    /// valid then.
    @Test func `what a segment held that was passed over never counts once it is used again`() throws {
        let disk = SimulatedDisk()
        try open(disk).0.close()
        let start = SegmentStart(
            segment: 7, cluster: tag, node: 1, hardState: HardState(term: 0, vote: nil), last: .beforeFirst)
        let batch = BatchBuffer()
        batch.add(
            FramePrefix(
                kind: .segmentStart, payloadLength: UInt32(SegmentStart.byteCount), incarnation: 1, sequence: 5, durable: 4,
                commit: 0)
        ) { start.write(to: $0) }
        batch.pad()
        batch.add(
            FramePrefix(
                kind: .hardState, payloadLength: UInt32(HardState.encodedBytes), incarnation: 30, sequence: 9, durable: 8,
                commit: 0)
        ) { HardState(term: 9, vote: NodeID(3)).write(to: $0, at: 0) }
        batch.pad()
        disk.close(try disk.open("segment-00000002", create: true))
        try disk.overwrite("segment-00000002", at: 0, Array(batch.bytes) + [UInt8](repeating: 0, count: 8192))
        let (log, recovery) = try open(disk)
        #expect(recovery.incarnation == 31 && recovery.damage == nil)
        let entries = chain(4)
        for entry in entries { try log.append([write([entry])]) }
        log.close()
        let second = try open(disk).1
        #expect(second.entries == entries.map(\.summary) && second.hardState.vote == nil && second.damage == nil)
    }

    @Test func `a last superblock is made again`() throws {
        #expect(try Self.carryOn(Self.folder(superblock: Self.superblock(sequence: .max))).damage == nil)
    }

    /// With the cluster changed as well, the log would have overwritten the segment's own first frame.
    @Test func `a superblock that knows no frame is made again`() throws {
        #expect(try Self.carryOn(Self.folder(superblock: Self.superblock(durable: 0))).damage == nil)
        var other = Self.superblock(durable: 0)
        other.identity = LogIdentity(cluster: "", node: 0)
        #expect(try Self.carryOn(Self.folder(superblock: other)).last == .beforeFirst)
    }

    /// After a repair, the name would be too long for the superblock.
    @Test func `a cluster name that is no text is not believed`() throws {
        var slot = Self.superblock().encoded()
        slot[48] = 0xff
        slot.withUnsafeMutableBytes { $0.put(Hashing.digest($0.part(0..<4080)), at: 4080) }
        let disk = try Self.folder(superblock: Self.superblock())
        for offset: UInt64 in [0, 4096] { try disk.overwrite("superblock", at: offset, slot) }
        #expect(try Self.carryOn(disk).damage == nil)
    }

    /// Without a superblock, only the digest of the cluster's name is known.
    @Test func `a cluster that is called unknown gets no folder of another`() throws {
        let disk = SimulatedDisk()
        try open(disk).0.close()
        try disk.wipe("superblock")
        #expect(try EventLog.scan(disk) { _ in true }.identity.cluster == "(unknown)")
        let unknown = LogIdentity(cluster: "(unknown)", node: me.node)
        #expect(code { _ = try EventLog.open(on: disk, identity: unknown, options: small) } == .wrongIdentity)
        _ = try Self.carryOn(disk)
    }
}
