import BoardState
import Consensus
import DiskSimulation
import EventLog
import FuzzTargets
import NodeEngine
import NodeStorage
import Testing
import WireFormat

/// Backups of the folder that `BackupMaker` writes. Its entries 2 to 4 have the positions 1 to 6, 7 to 9, and 10 and 11.
@Suite struct BackupTests {
    private static let generation = Generation(now: 1_800_000_000_000, mark: 5)

    private func replay(_ file: [UInt8], until: BackupReplay.Limit? = nil) throws -> BackupReplay.Contents {
        var replay = BackupReplay(until: until, settings: BackupMaker.settings)
        try replay.take(file)
        return try replay.finish()
    }

    private func refusal(_ file: [UInt8], until: BackupReplay.Limit? = nil) -> EventLogError? {
        #expect(throws: EventLogError.self) { try replay(file, until: until) }
    }

    private func header(of disk: SimulatedDisk, _ end: BackupSource.End) throws -> BackupHeader {
        let source = try BackupSource(on: disk, end: end, fromOldest: false, version: "", time: 2000) { _ in nil }
        return try replay(try source.read(maxBytes: .max)).header
    }

    @Test func `an archive is refused if it is cut, changed or continued at any byte`() throws {
        let file = BackupMaker.withArchive
        let backup = try replay(file)
        #expect(backup.bytes == file.count && backup.archive[.events]?.first == 1)
        for offset in Int(backup.header.fileBytes)..<file.count {
            var changed = file
            changed[offset] ^= 1
            #expect(refusal(changed)?.code == .damaged && refusal(Array(file[..<offset]))?.code == .damaged, "byte \(offset)")
        }
        #expect(refusal(file + [0])?.code == .damaged)
    }

    @Test func `large details are restored, and refused if they are cut or changed at any byte`() throws {
        let file = BackupMaker.withDetails
        let disk = SimulatedDisk()
        var replay = BackupReplay(settings: BackupMaker.settings, details: { disk })
        try replay.take(file)
        let backup = try replay.finish()
        let files = try DetailsService(on: disk, settings: BackupMaker.settings)
        #expect(backup.header.format == 3 && backup.lackingDetails == 0)
        #expect(try backup.state.machine.detailsReferences.map { try files.read($0)?.last } == Array("12".utf8))
        for offset in BackupHeader.byteCount..<file.count {
            var changed = file
            changed[offset] ^= 1
            #expect(refusal(changed)?.code == .damaged && refusal(Array(file[..<offset]))?.code == .damaged, "byte \(offset)")
        }
    }

    private func cluster() throws -> NewFolder {
        let backup = try replay(BackupMaker.withSnapshot)
        return try #require(
            NewFolder(restoring: backup, settings: BackupMaker.settings, voters: [1], generation: Self.generation))
    }

    private func write(_ cluster: NewFolder, on disk: SimulatedDisk) throws {
        try cluster.write(node: 1, on: disk, options: BackupMaker.options, chunkBytes: 256, chance: 0)
    }

    /// The fingerprint of the state that a node starts with.
    private func start(on disk: SimulatedDisk) throws -> UInt64? {
        try RestoreMarker.refuse(on: disk)
        let found = try NodeRecovery.open(
            on: disk, node: NodeID(1), voters: [NodeID(1)], settings: BackupMaker.settings, options: BackupMaker.options, seed: 1,
            now: Moment(monotonic: 0, wall: 0))
        guard case .whole(let node) = found, node.log.generation == Self.generation.number else { return nil }
        return Fingerprint.of(node.engine.state.machine)
    }

    // MARK: Files

    @Test func `a file that is cut or extended anywhere says so`() {
        let file = BackupMaker.withSnapshot
        #expect(refusal([])?.description == "the file is empty")
        for count in 1..<file.count {
            #expect(refusal(Array(file[..<count]))?.description.contains("truncated") == true, "\(count)")
        }
        #expect(refusal(file + [0])?.description.contains("continues after the end") == true)
    }

    @Test func `a change of any byte is damage`() {
        for offset in BackupMaker.withSnapshot.indices {
            var file = BackupMaker.withSnapshot
            file[offset] ^= 1 << (offset % 8)
            #expect(refusal(file)?.code == .damaged, "\(offset)")
        }
    }

    @Test func `a folder's backup ends at its last entry, its commit, or a given entry`() throws {
        let disk = try BackupMaker.folder()
        let all = try header(of: disk, .last)
        let committed = try header(of: disk, .commit)
        #expect([all.base.index, all.commit, all.last.index, committed.last.index] == [2, 3, 4, 3] && all.isFromFolder)
        #expect(try header(of: disk, .entry(committed.last)).last == committed.last)
        let other = EntrySummary(kind: .tick, term: 4, index: 3, time: 1002, nextCommand: 4, digest: .zero, byteCount: 112)
        #expect(throws: EventLogError.self) { try header(of: disk, .entry(other)) }
    }

    @Test func `a damaged snapshot is passed over, and a damaged entry only on request`() throws {
        let disk = try BackupMaker.folder()
        disk.flipBit(0, ofByte: 20, in: "snapshot-00000002")
        #expect(try header(of: disk, .last).base.index == 0)
        let third = try header(of: disk, .commit).last.digest
        let name = [third.high, third.low].flatMap { withUnsafeBytes(of: $0.bigEndian) { Array($0) } }
        let segment = try #require(
            try disk.list().first { disk.contents($0)?.firstRange(of: name) != nil && $0.hasPrefix("segment") })
        disk.flipBit(0, ofByte: UInt64(try #require(disk.contents(segment)?.firstRange(of: name)).upperBound), in: segment)
        #expect(#expect(throws: EventLogError.self) { try header(of: disk, .last) }?.code == .missing)
        #expect(try header(of: disk, .damage).last.index == 2)
    }

    // MARK: Limits

    /// The first post has 5 jobs and the claim 3, and neither can be split.
    @Test(arguments: zip(0...11 as ClosedRange<UInt64>, [0, 0, 0, 0, 0, 5, 6, 6, 6, 9, 10, 11] as [UInt64]))
    func `a position stops between two commands`(limit: UInt64, reached: UInt64) throws {
        #expect(try replay(BackupMaker.logOnly, until: .position(limit)).state.machine.lastPosition == reached)
    }

    @Test func `a time stops between two entries, and a limit outside the backup is refused`() throws {
        let file = BackupMaker.withSnapshot
        #expect(try [1001, 1002, 2000].map { try replay(file, until: .time($0)).state.index } == [2, 3, 4])
        for limit in [BackupReplay.Limit.time(1000), .time(2001), .position(5), .position(12)] {
            #expect(refusal(file, until: limit)?.code == .notInLog)
        }
        #expect(refusal(BackupMaker.logOnly, until: .time(999))?.code == .notInLog)
    }

    // MARK: Restores

    @Test func `a generation lies between the start and the end of its restore`() {
        for (now, mark) in [(0, 0), (999, 0), (0, 0xfffff), (999, 0xfffff)] as [(UInt64, UInt64)] {
            let generation = Generation(now: 1_800_000_000_000 + now, mark: mark)
            #expect(generation.number * 1000 > (1_800_000_000_000 + now) << 20 && generation.mark == mark)
            #expect(generation.number * 1000 < generation.time << 20)
        }
    }

    @Test func `a generation must be above the backup's counters`() throws {
        let backup = try replay(BackupMaker.withSnapshot)
        #expect(NewFolder(restoring: backup, settings: BackupMaker.settings, voters: [1], generation: Generation(11)) == nil)
    }

    @Test(arguments: [false, true]) func `a restore that ends at any call is complete or can be repeated`(losesPower: Bool) throws
    {
        let cluster = try cluster()
        var random = SplitMix64(seed: 1)
        for calls in 0... {
            let disk = SimulatedDisk()
            disk.callsUntilPowerLoss = calls
            let isDone = (try? write(cluster, on: disk)) != nil
            if losesPower { disk.crash(using: &random) } else { disk.kill() }
            if try RestoreMarker.isWritable(disk) {
                #expect(!isDone)
                if try !disk.list().isEmpty { #expect(throws: EventLogError.self) { try start(on: disk) } }
                try write(cluster, on: disk)
            }
            #expect(try start(on: disk) == Fingerprint.of(cluster.state.machine), "\(calls)")
            if isDone { return #expect(calls > 20) }
        }
    }

    @Test func `a restored folder keeps its generation when its superblock is lost`() throws {
        let cluster = try cluster()
        let disk = SimulatedDisk()
        try write(cluster, on: disk)
        try disk.remove("superblock")
        #expect(try start(on: disk) == Fingerprint.of(cluster.state.machine))
    }

    @Test func `a restore on a full disk frees the space and can be repeated`() throws {
        let cluster = try cluster()
        for capacity in stride(from: 0, to: 25_000 as UInt64, by: 331) {
            let disk = SimulatedDisk(capacity: capacity)
            #expect(#expect(throws: EventLogError.self) { try write(cluster, on: disk) }?.code == .noSpace)
            #expect(try disk.list() == ["restoring"])
            disk.capacity = .max
            try write(cluster, on: disk)
            #expect(try start(on: disk) == Fingerprint.of(cluster.state.machine))
        }
    }
}
