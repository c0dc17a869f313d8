import Consensus
import DiskSimulation
import EventLog
import BoardRules
import NodeEngine
import NodeStorage
import PeerProtocol
import Testing
import WireFormat

/// A node that has lost all records of where its log began, in a cluster without snapshots. First its first segment was lost and
/// repaired by peers, then both copies of the superblock became corrupt.
@Suite struct ReachingBackTests {
    private static let peers = [NodeID(2), NodeID(3)]
    private static let tag = BlockCodec.clusterTag("three")
    private static let options = EventLogOptions(segmentBytes: 16 << 10)

    private let disk = SimulatedDisk()
    private var entries: [Entry] = []

    init() throws {
        let log = try EventLog.open(on: disk, identity: LogIdentity(cluster: "three", node: 1), options: Self.options).0
        for _ in 0..<8 {
            let last = entries.last?.summary ?? .beforeFirst
            let next = Self.entry(after: last)
            let vote = entries.isEmpty ? HardState(term: 1, vote: nil) : nil
            try log.append([LogWrite(number: 1, hardState: vote, truncateFrom: nil, entries: [next], commit: last.index)])
            entries.append(next)
        }
        log.close()
        try disk.remove("segment-00000001")
        try disk.syncFolder()
    }

    private static func entry(after last: EntrySummary) -> Entry {
        BlockCodec.seal(
            EntryDraft(
                kind: .termStart, term: 1, index: last.index + 1, time: last.time + 1, firstCommand: last.nextCommand,
                commandCount: 0, parent: last.digest, payload: []), cluster: tag)
    }

    /// Overwrites both copies with zeros.
    private func wipeSuperblock() throws {
        let file = try disk.open("superblock", create: false)
        defer { disk.close(file) }
        try [UInt8](repeating: 0, count: 8192).withUnsafeBytes { try disk.write(file, at: 0, $0) }
        try disk.sync(file)
    }

    private func start() throws -> NodeRecovery.Found {
        try NodeRecovery.open(
            on: disk, node: NodeID(1), voters: [NodeID(1)] + Self.peers,
            settings: EngineSettings(cluster: "three", clientAddresses: [:]), options: Self.options, seed: 1,
            now: Moment(monotonic: 0, wall: 1_700_000_000_000))
    }

    private func repair() throws -> FolderRepair {
        guard case .damaged(let repair) = try start() else { throw EventLogError(.damaged, "nothing is missing") }
        return repair
    }

    /// The recovery of a node that lacks nothing.
    private func whole() throws -> EventLog.Recovery {
        guard case .whole(let node) = try start() else { throw EventLogError(.damaged, "something is missing") }
        node.log.close()
        return node.recovery
    }

    /// Answers the node's requests for blocks, as a peer with the whole log would, until there are no more.
    private func answer(_ repair: FolderRepair) throws {
        var asked: [Transfer] = []
        try repair.tick(now: 1000) { asked.append($1) }
        while let question = asked.popLast(), !repair.state.isDone {
            guard case .askBlock(let index, let digest) = question else { continue }
            let entry = entries[Int(index) - 1]
            #expect(entry.digest == digest)
            let block = Transfer.block(index: index, digest: digest, bytes: entry.block)
            try repair.receive(block, from: NodeID(2), now: 1000) { asked.append($1) }
        }
    }

    @Test func `where no peer has a snapshot the blocks are fetched`() throws {
        try wipeSuperblock()
        let first = try repair()
        #expect(first.state.missingCount == 0 && first.state.reason.hasSuffix("no snapshot covers the entries before it"))
        try first.receive(.noSnapshot(nil), from: NodeID(2), now: 0) { _, _ in }
        #expect(!first.state.isDone, "the other peer may have one")
        try first.receive(.noSnapshot(nil), from: NodeID(3), now: 0) { _, _ in }
        #expect(first.state.isDone)
        first.close()

        let second = try repair()
        #expect(second.state.missingCount > 0)
        try answer(second)
        #expect(second.state.isDone)
        second.close()

        let found = try whole()
        #expect(found.base == .beforeFirst && found.entries == entries.map(\.summary))
    }

    @Test func `a snapshot that ends with the missing last entry still fits after an append`() throws {
        let identity = LogIdentity(cluster: "three", node: 1)
        var state = AppliedState()
        let ninth = Self.entry(after: entries[7].summary)
        let tenth = Self.entry(after: ninth.summary)
        for entry in entries + [ninth] { _ = try state.replay(entry, blockDecoder: BlockDecoder { _ in [] }) }
        let log = try EventLog.open(on: disk, identity: identity, options: Self.options).0
        try log.adopt(end: ninth.summary, hardState: HardState(term: 1, vote: nil))
        log.close()
        let snapshots = SnapshotService(on: disk, settings: EngineSettings(cluster: "three", clientAddresses: [:]))
        _ = try snapshots.write(state, upTo: ninth.summary)
        guard case .whole(let node) = try start() else { throw EventLogError(.damaged, "something is missing") }
        try node.log.append([LogWrite(number: 1, hardState: nil, truncateFrom: nil, entries: [tenth], commit: 9)])
        node.log.close()
        #expect(try whole().last == tenth.summary)
    }

    /// Blocks that were repaired before are found in the patch file.
    @Test func `what is in patches is not fetched again`() throws {
        let healing = try repair()
        try answer(healing)
        #expect(healing.state.isDone)
        healing.close()
        _ = try whole()

        try wipeSuperblock()
        let first = try repair()
        for peer in Self.peers { try first.receive(.noSnapshot(nil), from: peer, now: 0) { _, _ in } }
        #expect(first.state.isDone)
        first.close()
        #expect(try whole().entries == entries.map(\.summary))
    }

    /// One peer has compacted the block and the other one is down. After a while the node asks the first peer for a snapshot
    /// instead.
    @Test func `a snapshot is asked for when the peer that may have the block is silent`() throws {
        let repair = try repair()
        var asked: [Transfer] = []
        try repair.tick(now: 1000) { asked.append($1) }
        let question = try #require(asked.first)
        guard case .askBlock(let index, let digest) = question else { throw EventLogError(.damaged, "\(question)") }
        for (moment, isAskedFor) in [(1000, false), (2900, false), (4000, true)] as [(UInt64, Bool)] {
            try repair.receive(.noBlock(index: index, digest: digest, neverHad: false), from: NodeID(2), now: moment) { _, _ in }
            asked = []
            try repair.tick(now: moment) { asked.append($1) }
            #expect(asked.contains(.askContents(nil)) == isAskedFor, "at \(moment) ms")
        }
        repair.close()
    }
}
