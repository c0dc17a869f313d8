import BoardRules
import Consensus
import DataUpgrade
import DiskSimulation
import EventLog
import NodeEngine
import Testing
import WireFormat

/// Telling data folders of 8e58e42 from later ones, also when they are damaged.
@Suite struct LegacyDataFolderTests {
    private static let cluster = BlockCodec.clusterTag("c")
    /// 8e58e42 opens a session of 60 s.
    private static let oldCommand: [UInt8] = [1, 0, 0, 0, 0xe0, 0xd4, 0x03]
    /// The start of a snapshot of 8e58e42.
    private static let oldState = Array("jsnp".utf8) + [1, 0, 0, 0, 6, 0, 0, 0, 0, 1, 2, 3, 4, 5]

    /// A current command that opens a session.
    private static func command(acknowledgedBelow: UInt64 = 0) -> [UInt8] {
        let open = Command.openSession(SessionKey(high: 1, low: 2), ttlMilliseconds: 60_000)
        return CommandCodec.encode([SessionCommand(session: 0, sequence: 0, acknowledgedBelow: acknowledgedBelow, command: open)])
    }

    private static var state: [UInt8] {
        var bytes: [UInt8] = []
        SnapshotEncoder.encode(AppliedState()) { bytes += $0 }
        return bytes
    }

    /// A folder with one batch for each payload; the first block is in the segment's second page.
    private static func folder(_ payloads: [[UInt8]], snapshot: [UInt8]? = nil) throws -> SimulatedDisk {
        let disk = SimulatedDisk()
        let identity = LogIdentity(cluster: "c", node: 1)
        let log = try EventLog.open(on: disk, identity: identity, options: EventLogOptions(segmentBytes: 64 << 10)).0
        var last = EntrySummary.beforeFirst
        for payload in payloads {
            let draft = EntryDraft(
                kind: .commands, term: 1, index: last.index + 1, time: 5, firstCommand: last.nextCommand, commandCount: 1,
                parent: last.digest, payload: payload)
            let entry = BlockCodec.seal(draft, cluster: cluster)
            try log.append([LogWrite(number: 1, hardState: nil, truncateFrom: nil, entries: [entry], commit: 0)])
            last = entry.summary
        }
        if let snapshot {
            let store = SnapshotStore(on: disk, cluster: cluster, chunkBytes: SnapshotContents.usualChunkBytes)
            let writer = try store.write(upTo: last)
            try writer.add(snapshot)
            _ = try writer.finish()
        }
        return disk
    }

    @Test func `the first commands decide`() throws {
        #expect(LegacyDataFolder.isLegacy(try Self.folder([Self.oldCommand])))
        #expect(LegacyDataFolder.isLegacy(try Self.folder([Self.oldCommand, Self.command()])))
        #expect(!LegacyDataFolder.isLegacy(try Self.folder([Self.command()])))
        #expect(!LegacyDataFolder.isLegacy(try Self.folder([])))
        #expect(!LegacyDataFolder.isLegacy(SimulatedDisk()))
    }

    @Test func `a current command that starts like an old one is not old, nor is an unknown command`() throws {
        let similar = Self.command(acknowledgedBelow: 0 &- 60_000)
        try #require(Array(similar.prefix(7)) == Self.oldCommand)
        #expect(!LegacyDataFolder.isLegacy(try Self.folder([similar])))
        #expect(!LegacyDataFolder.isLegacy(try Self.folder([[99, 0, 0, 0, 0]])))
    }

    @Test func `a snapshot decides before the log`() throws {
        #expect(LegacyDataFolder.isLegacy(try Self.folder([[2, 1, 1, 0]], snapshot: Self.oldState)))
        #expect(!LegacyDataFolder.isLegacy(try Self.folder([Self.oldCommand], snapshot: Self.state)))
    }

    @Test func `an old folder is recognised past a damaged superblock, snapshot and first block`() throws {
        let disk = try Self.folder([Self.oldCommand, Self.oldCommand], snapshot: Self.oldState)
        for offset in [16, 4096 + 16] { disk.flipBit(0, ofByte: UInt64(offset), in: "superblock") }
        disk.flipBit(0, ofByte: 2, in: "snapshot-00000002")
        disk.flipBit(0, ofByte: 4096, in: "segment-00000001")
        #expect(LegacyDataFolder.isLegacy(disk))
    }

    @Test func `no flipped bit in the first block makes a current folder look old`() throws {
        let disk = try Self.folder([Self.command(acknowledgedBelow: 0 &- 60_000), Self.command()])
        for offset in 4096..<4096 + 200 {
            for bit in [0, 7] {
                disk.flipBit(bit, ofByte: UInt64(offset), in: "segment-00000001")
                #expect(!LegacyDataFolder.isLegacy(disk), "byte \(offset)")
                disk.flipBit(bit, ofByte: UInt64(offset), in: "segment-00000001")
            }
        }
    }
}
