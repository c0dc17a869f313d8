import Consensus
import DiskSimulation
import EventLog
import BoardRules
import NodeEngine
import NodeStorage
import PeerProtocol
import Testing
import WireFormat

/// A peer requests chunks of a snapshot that has become corrupt.
@Suite struct CorruptSnapshotTests {
    private let disk = SimulatedDisk()
    private let snapshotService: SnapshotService
    private let snapshot: SnapshotReference
    private let file: String

    init() throws {
        let settings = EngineSettings(cluster: "three", clientAddresses: [:])
        var state = AppliedState(limits: settings.limits, rememberedEvents: settings.rememberedEvents)
        let mark = BlockCodec.seal(
            EntryDraft(
                kind: .snapshotMark, term: 1, index: 1, time: 1_700_000_000_000, firstCommand: 0, commandCount: 0,
                parent: EntrySummary.beforeFirst.digest, payload: []), cluster: BlockCodec.clusterTag("three"))
        state.begin(mark)
        _ = state.end(mark)
        snapshotService = SnapshotService(on: disk, settings: settings)
        guard case .snapshotTaken(let taken?, _) = try snapshotService.write(state, upTo: mark.summary) else {
            throw EventLogError(.missing, "no snapshot was taken")
        }
        snapshot = taken
        file = try #require(try disk.list().first { $0.hasPrefix("snapshot-") })
    }

    private func chunk() throws -> (stored: [UInt8]?, corruption: SnapshotCorruption?) {
        let (answer, corruption) = try #require(snapshotService.answer(.askChunk(snapshot, number: 0)))
        switch answer {
        case .chunk(snapshot, 0, let stored): return (stored, corruption)
        case .noSnapshot(snapshot): return (nil, corruption)
        default: throw EventLogError(.damaged, "\(answer)")
        }
    }

    private func isNamed(_ corruption: SnapshotCorruption?, _ name: SnapshotReference?) -> Bool {
        guard case .snapshotCorrupted(1, let found)? = corruption?.input, corruption?.faults.count == 1 else { return false }
        return found == name
    }

    @Test func `a peer that is asked for a corrupt piece says so`() throws {
        let whole = try chunk()
        #expect(whole.stored != nil && whole.corruption == nil)
        disk.flipBit(3, ofByte: 0, in: file)
        let corrupt = try chunk()
        #expect(corrupt.stored == nil && isNamed(corrupt.corruption, snapshot))
        disk.flipBit(3, ofByte: 0, in: file)
        let again = try chunk()
        #expect(again.stored == whole.stored && again.corruption == nil)
    }

    @Test func `where the table is corrupt there is no name`() throws {
        disk.flipBit(0, ofByte: UInt64(try #require(disk.contents(file)).count) - 1, in: file)
        let corrupt = try chunk()
        #expect(corrupt.stored == nil && isNamed(corrupt.corruption, nil))
    }

    @Test func `what is not there is not corrupt`() throws {
        let other = SnapshotReference(last: snapshot.last, digest: Digest(high: 1, low: 2))
        for question in [Transfer.askContentsAt(7), .askContents(other), .askChunk(snapshot, number: 1)] {
            let (answer, corruption) = try #require(snapshotService.answer(question))
            guard case .noSnapshot = answer else { throw EventLogError(.damaged, "\(answer)") }
            #expect(corruption == nil)
        }
    }

    /// The service keeps the file open for peers. After a repair it must read the new file, not the old one.
    @Test func `a repaired snapshot is given at once`() throws {
        guard case .contents(_, let table)? = snapshotService.answer(.askContents(snapshot))?.answer else {
            throw EventLogError(.missing, "no table")
        }
        let piece = try #require(try chunk().stored)
        disk.flipBit(3, ofByte: 0, in: file)
        #expect(try chunk().stored == nil)
        guard case .snapshotOpened(snapshot, [0], 1) = try snapshotService.open(snapshot, table: table),
            case .chunkStored(snapshot, 0, true) = try snapshotService.put(snapshot, number: 0, piece)
        else { throw EventLogError(.damaged, "it can't be repaired") }
        _ = snapshotService.answer(.askContents(snapshot))
        guard case .snapshotRepaired(snapshot) = try snapshotService.finish(snapshot, readingState: false) else {
            throw EventLogError(.damaged, "it was not repaired")
        }
        let repaired = try chunk()
        #expect(repaired.stored == piece && repaired.corruption == nil)
    }
}
