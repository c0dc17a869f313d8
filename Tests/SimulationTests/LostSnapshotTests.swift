import Consensus
import EventLog
import BoardRules
import NodeEngine
import PeerProtocol
import Testing
import WireFormat

/// A node must not be left without a snapshot, even if its only one is corrupt and no peer has a copy.
@Suite struct LostSnapshotTests {
    private static let peers = [NodeID(2), NodeID(3)]
    private static let tag = BlockCodec.clusterTag("three")

    private var engine: Engine
    private let snapshot: SnapshotReference
    private var time: UInt64 = 0
    private var isDiskStalled = false

    init() throws { try self.init(isReleased: false) }

    /// `isReleased`: the log begins after the snapshot's entry.
    private init(isReleased: Bool) throws {
        let entry = BlockCodec.seal(
            EntryDraft(
                kind: .snapshotMark, term: 1, index: 1, time: 1_700_000_000_000, firstCommand: 0, commandCount: 0,
                parent: EntrySummary.beforeFirst.digest, payload: []), cluster: Self.tag)
        var settings = EngineSettings(cluster: "three", clientAddresses: [:])
        // So the leader logs no entry for a new format.
        settings.oldestFormat = .one
        let blockDecoder = BlockDecoder { try? BlockCodec.payload(of: $0) }
        var state = AppliedState(limits: settings.limits, rememberedEvents: settings.rememberedEvents)
        _ = try state.replay(entry, blockDecoder: blockDecoder)
        snapshot = SnapshotReference(last: entry.summary, digest: Digest(high: 1, low: 0))
        engine = try Engine.recover(
            id: NodeID(1), voters: [NodeID(1)] + Self.peers, settings: settings,
            log: RecoveredLog(
                hardState: HardState(term: 1, vote: nil), commit: 1, base: isReleased ? entry.summary : .beforeFirst,
                entries: isReleased ? [] : [entry.summary]),
            snapshot: RecoveredSnapshot(snapshot: snapshot, state: state, storedBytes: 100),
            blockEncoder: BlockEncoder { BlockCodec.seal($0, cluster: Self.tag) }, blockDecoder: blockDecoder, seed: 1,
            now: Moment(monotonic: 0, wall: 1_700_000_000_000)
        ) { _, _ in [entry] }
    }

    /// Runs one turn, and further turns for its writes, which complete at once unless the disk is stalled.
    private mutating func step(_ inputs: EngineInput..., after milliseconds: UInt64 = 0) -> [EngineEffect] {
        time += milliseconds
        var all: [EngineEffect] = []
        var next = inputs
        while !next.isEmpty {
            var effects: [EngineEffect] = []
            engine.step(next, at: Moment(monotonic: time, wall: 1_700_000_000_000 + time), into: &effects)
            next = effects.compactMap { if case .persist(let write) = $0 { .persisted(upTo: write.number) } else { nil } }
            all += effects
            if isDiskStalled { break }
        }
        return all
    }

    private func from(_ peer: NodeID, _ message: Message) -> EngineInput {
        .peer(PeerFrame(from: peer, hearsDatagrams: false, message: message), via: .stream)
    }

    /// Node 2 has the whole log on its disk.
    private var agreed: EngineInput {
        from(NodeID(2), .appendEntriesReply(AppendEntriesReply(term: 2, result: .durable(engine.replica.log.lastIndex))))
    }

    private mutating func lead() {
        _ = step(.tick, after: 2000)
        _ = step(from(NodeID(2), .preVoteReply(PreVoteReply(term: 1, askedTerm: 2, granted: true))))
        _ = step(from(NodeID(2), .requestVoteReply(RequestVoteReply(term: 2, granted: true, wall: 1_700_000_000_000 + time))))
        _ = step(agreed)
    }

    private func marks(_ effects: [EngineEffect]) -> Int {
        effects.reduce(0) { count, effect in
            guard case .persist(let write) = effect else { return count }
            return count + write.entries.count { $0.kind == .snapshotMark }
        }
    }

    private func isLost(_ effects: [EngineEffect]) -> Bool {
        effects.contains { if case .notice(.snapshotLost(1)) = $0 { true } else { false } }
    }

    private func asked(_ effects: [EngineEffect]) -> NodeID? {
        for case .transfer(let peer, .askContents(snapshot)) in effects { return peer }
        return nil
    }

    /// Reports the corruption, and lets every peer that is asked answer that it has no copy.
    private mutating func loseSnapshot() -> [EngineEffect] {
        var effects = step(.snapshotCorrupted(1, snapshot))
        var all = effects
        while let peer = asked(effects) {
            effects = step(.transfer(from: peer, .noSnapshot(snapshot)))
            all += effects
        }
        return all
    }

    @Test mutating func `a leader logs one mark`() throws {
        lead()
        #expect(engine.replica.isLeader && engine.replica.commit == 2)
        #expect(marks(step(.tick, after: 10)) == 0)
        let lost = loseSnapshot()
        #expect(isLost(lost))
        let marked = step(.tick, after: 10)
        #expect(marks(marked) == 1)
        let committed = step(agreed)
        #expect(committed.contains { if case .takeSnapshot(_, let last) = $0 { last.index == 3 } else { false } })
        // The disk fails to write the new snapshot, while peers keep asking for the old one.
        var effects = step(.snapshotTaken(nil, storedBytes: 0))
        for _ in 0..<49 {
            effects += step(.tick, .snapshotCorrupted(1, snapshot), agreed, after: 100)
        }
        #expect(engine.replica.isLeader)
        #expect(asked(effects) == nil && marks(effects) == 0, "there is a pause")
        effects = step(.tick, agreed, after: 100) + loseSnapshot() + step(.tick, after: 10)
        #expect(asked(effects) != nil && marks(effects) == 1)
    }

    @Test mutating func `who follows logs none`() {
        let lost = loseSnapshot()
        #expect(isLost(lost))
        #expect(marks(step(.tick, after: 10)) == 0)
        lead()
        #expect(marks(step(.tick, after: 10)) == 1, "as a leader it would have to offer that snapshot")
    }

    @Test mutating func `a failure of our own disk is no loss`() throws {
        lead()
        #expect(asked(step(.snapshotCorrupted(1, snapshot))) == NodeID(2))
        #expect(!isLost(step(.snapshotFailed(snapshot))))
        #expect(marks(step(.tick, agreed, after: 100)) == 0)
        #expect(asked(step(.snapshotCorrupted(1, snapshot))) == nil, "there is a pause")
        #expect(asked(step(.snapshotCorrupted(1, snapshot), agreed, after: 5000)) == NodeID(2))
    }

    /// A follower applies committed entries before its own disk has them. After a crash, its log must still reach a snapshot.
    @Test(arguments: [false, true])
    func `the log is released only up to a snapshot that the durable log reaches`(isDiskStalled: Bool) throws {
        var node = try Self(isReleased: false)
        node.isDiskStalled = isDiskStalled
        var last = node.snapshot.last
        var released: [LogIndex] = []
        for index in 2...3 as ClosedRange<LogIndex> {
            let mark = BlockCodec.seal(
                EntryDraft(
                    kind: .snapshotMark, term: 1, index: index, time: last.time, firstCommand: 0, commandCount: 0,
                    parent: last.digest, payload: []), cluster: Self.tag)
            let append = AppendEntries(
                term: 1, previousIndex: last.index, previousTerm: 1, previousDigest: last.digest, commit: index, entries: [mark])
            _ = node.step(node.from(NodeID(2), .appendEntries(append)))
            try #require(node.engine.state.index == index)
            last = mark.summary
            let taken = SnapshotReference(last: last, digest: Digest(high: index, low: 0))
            for case .release(let through) in node.step(.snapshotTaken(taken, storedBytes: 100)) { released.append(through) }
        }
        #expect(released == (isDiskStalled ? [1, 1] : [1, 2]))
    }

    @Test(arguments: [false, true])
    func `a leader that is asked for corrupt copies logs a mark if it has released the block`(isReleased: Bool) throws {
        var node = try Self(isReleased: isReleased)
        node.lead()
        let question = Transfer.askCorruptBlock(index: 1, digest: snapshot.last.digest)
        let effects = node.step(.transfer(from: NodeID(3), question), .tick, after: 10)
        #expect(marks(effects) == (isReleased ? 1 : 0))
    }
}
