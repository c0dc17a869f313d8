import Consensus
import NodeStorage
import PeerProtocol
import Testing
import WireFormat

/// What a damaged node requests and writes, without a disk and without peers.
@Suite struct NodeRepairTests {
    private static let peers = [NodeID(2), NodeID(3)]
    private static let table: [UInt8] = [1]

    private static func entry(_ index: LogIndex, term: Term = 1) -> EntrySummary {
        EntrySummary(
            kind: .commands, term: term, index: index, time: index, nextCommand: index, digest: Digest(high: index, low: term),
            byteCount: 100)
    }

    private static func snapshot(_ index: LogIndex) -> SnapshotReference {
        SnapshotReference(last: entry(index), digest: Digest(high: index, low: 99))
    }

    /// A log of five entries of term 1.
    private static func log(missing indexes: [LogIndex] = [], base: EntrySummary = .beforeFirst) -> DamagedLog {
        var missing = MissingBlocks.whole(base: base, digests: (base.index + 1...5).map { entry($0).digest })
        for index in indexes { missing.markMissing(index) }
        return DamagedLog(
            base: base, last: entry(5), hardState: HardState(term: 1, vote: NodeID(2)), missing: indexes.isEmpty ? nil : missing)
    }

    private static func repair(
        _ log: DamagedLog, lacksState: Bool = false, isUnexplained: Bool = false, isClusterNew: Bool = false
    ) -> NodeRepair {
        NodeRepair(
            log, of: NodeID(1), founders: [NodeID(1)] + peers, peers: peers, reason: "a test", lacksState: lacksState,
            isUnexplained: isUnexplained, isClusterNew: isClusterNew, seed: 1)
    }

    private static func nonce(_ actions: [NodeRepair.Action]) -> UInt32? {
        actions.lazy.compactMap { if case .send(_, .askLogEnd(let nonce)) = $0 { nonce } else { nil } }.first
    }

    private static let block = Transfer.askBlock(index: 3, digest: entry(3).digest)

    @Test func `a missing block is requested from one peer after another`() {
        var repair = Self.repair(Self.log(missing: [3]))
        #expect(!repair.isDone && repair.missingCount == 1)
        #expect(repair.tick(now: 0) == [.send(NodeID(2), Self.block)])
        #expect(repair.tick(now: 299) == [])
        #expect(repair.tick(now: 300) == [.send(NodeID(3), Self.block)])
        let answer = Transfer.block(index: 3, digest: Self.entry(3).digest, bytes: [7])
        #expect(repair.received(answer, from: NodeID(3), now: 310) == [.storeBlock([7])])
        repair.log = Self.log()
        #expect(repair.stored(.taken, now: 310) == [])
        #expect(repair.isDone && repair.status.repairedBlocks == 1)
    }

    @Test func `a block that did not fit on the disk is requested again`() {
        var repair = Self.repair(Self.log(missing: [3]))
        _ = repair.tick(now: 0)
        #expect(repair.stored(.lacksSpace, now: 10) == [])
        #expect(!repair.isDone && repair.status.repairedBlocks == 0)
        #expect(repair.tick(now: 300) == [.send(NodeID(3), Self.block)])
    }

    @Test func `where no peer ever had the last entry the log ends with theirs`() throws {
        var repair = Self.repair(Self.log(missing: [5]))
        _ = repair.tick(now: 0)
        for peer in Self.peers {
            let refusal = Transfer.noBlock(index: 5, digest: Self.entry(5).digest, neverHad: true)
            #expect(repair.received(refusal, from: peer, now: 10) == [])
        }
        let nonce = try #require(Self.nonce(repair.tick(now: 50)))
        let ends = [Self.entry(4), Self.entry(3)].map { Transfer.logEnd(nonce: nonce, term: 1, last: $0) }
        #expect(repair.received(ends[1], from: NodeID(3), now: 60) == [], "the other peer may know more")
        let vote = HardState(term: 1, vote: NodeID(2))
        #expect(repair.received(ends[0], from: NodeID(2), now: 60) == [.adopt(end: Self.entry(4), vote)])
        #expect(repair.adoptingEnd == Self.entry(4) && !repair.isDone, "it is not durable yet")
        repair.endAdopted()
        #expect(repair.isDone && repair.adoptedEnd == Self.entry(4))
    }

    /// The log has an entry of term 1, and the record of that term is lost.
    @Test func `a node that lost its vote abstains for many terms`() throws {
        var log = Self.log()
        log.hardState = HardState(term: 0, vote: nil)
        var repair = Self.repair(log)
        #expect(repair.isVoteLost && repair.awaitedPeers == Self.peers)
        let nonce = try #require(Self.nonce(repair.tick(now: 0)))
        let end = Transfer.logEnd(nonce: nonce, term: 7, last: Self.entry(5))
        #expect(repair.received(.logEnd(nonce: nonce &+ 1, term: 9, last: nil), from: NodeID(3), now: 0) == [])
        #expect(repair.received(end, from: NodeID(2), now: 0) == [] && repair.awaitedPeers == [NodeID(3)])
        guard case .adopt(Self.entry(5), let hardState)? = repair.received(end, from: NodeID(3), now: 0).first else {
            Issue.record("both peers have answered")
            return
        }
        #expect(hardState.term == 7 && hardState.vote == nil && hardState.abstainsThrough >= 1007)
    }

    private static let empty = DamagedLog(base: .beforeFirst, last: .beforeFirst, hardState: HardState(term: 0, vote: nil))

    @Test func `a node with an empty log asks all others whether the cluster is new`() throws {
        for term in [0, 3] as [Term] {
            var repair = Self.repair(Self.empty, isUnexplained: true)
            let nonce = try #require(Self.nonce(repair.tick(now: 0)))
            let answer = repair.received(.askLogEnd(nonce: 7), from: NodeID(2), now: 0)
            #expect(answer == [.send(NodeID(2), .logEnd(nonce: 7, term: 0, last: nil))], "it may have lost its log")
            #expect(repair.received(.logEnd(nonce: nonce, term: 0, last: nil), from: NodeID(2), now: 0) == [])
            let last = repair.received(.logEnd(nonce: nonce, term: term, last: .beforeFirst), from: NodeID(3), now: 0)
            #expect(last == [term == 0 ? .noteNewCluster : .declareLost])
            #expect(!repair.isDone && !repair.isBeginning)
        }
    }

    /// Otherwise two nodes could elect a leader before the third knows, and that one would find a term that it has no record of.
    @Test func `a node of a new cluster begins when all others know that it is new`() throws {
        var repair = Self.repair(Self.empty, isUnexplained: true)
        let nonce = try #require(Self.nonce(repair.tick(now: 0)))
        for peer in Self.peers { _ = repair.received(.logEnd(nonce: nonce, term: 0, last: nil), from: peer, now: 0) }
        #expect(repair.notedNewCluster() == [] && !repair.isDone && repair.awaitedPeers == Self.peers)
        let answer = repair.received(.askLogEnd(nonce: 7), from: NodeID(2), now: 0)
        #expect(answer == [.send(NodeID(2), .logEnd(nonce: 7, term: 0, last: .beforeFirst))])
        #expect(repair.received(.logEnd(nonce: nonce, term: 0, last: .beforeFirst), from: NodeID(3), now: 0) == [])
        #expect(!repair.isDone && repair.awaitedPeers == [NodeID(2)])
        #expect(repair.received(.logEnd(nonce: nonce, term: 0, last: .beforeFirst), from: NodeID(2), now: 0) == [])
        #expect(repair.isDone && repair.isBeginning)
    }

    @Test func `a node that was down while its new cluster began has lost nothing`() throws {
        var repair = Self.repair(Self.empty, isUnexplained: true, isClusterNew: true)
        let nonce = try #require(Self.nonce(repair.tick(now: 0)))
        #expect(!repair.isDone)
        #expect(repair.received(.logEnd(nonce: nonce, term: 3, last: Self.entry(5)), from: NodeID(2), now: 0) == [])
        #expect(repair.isDone && repair.isBeginning, "the other peer may be gone for good")
    }

    // MARK: Snapshots

    /// Begins to fetch the snapshot up to entry 9, of six chunks.
    private static func fetching() -> NodeRepair {
        var repair = Self.repair(log(base: entry(2)), lacksState: true)
        #expect(repair.tick(now: 0) == [.send(NodeID(2), .askContents(nil))])
        #expect(
            repair.received(.contents(snapshot(9), table: table), from: NodeID(3), now: 10) == [
                .openSnapshot(snapshot(9), table: table)
            ])
        #expect(
            repair.opened(missing: [0, 1, 2, 3, 4, 5], of: 6, now: 10)
                == (0..<4).map { .send(NodeID(3), .askChunk(snapshot(9), number: $0)) })
        return repair
    }

    @Test func `the log continues after a snapshot that reaches beyond it`() {
        var repair = Self.fetching()
        for number in 0..<6 as Range<UInt32> {
            let chunk = Transfer.chunk(Self.snapshot(9), number: number, stored: [8])
            #expect(
                repair.received(chunk, from: NodeID(3), now: 20) == [.storeChunk(Self.snapshot(9), number: number, [8])],
                "what is requested next depends on the result")
            let next: [NodeRepair.Action] =
                switch number {
                case 0, 1: [.send(NodeID(3), .askChunk(Self.snapshot(9), number: number + 4))]
                case 5: [.finishSnapshot(Self.snapshot(9))]
                default: []
                }
            #expect(repair.storedChunk(number, isRight: true, now: 20) == next)
        }
        let write = LogWrite(number: 0, hardState: nil, truncateFrom: nil, reset: Self.entry(9), entries: [], commit: 9)
        #expect(repair.finished(Self.snapshot(9)) == [.continueLog(after: Self.snapshot(9), write)])
        #expect(!repair.isDone, "the log was not written yet")
        repair.log = DamagedLog(base: Self.entry(9), last: Self.entry(9), hardState: HardState(term: 1, vote: nil))
        #expect(repair.continues(after: Self.snapshot(9)) == [])
        #expect(repair.isDone && repair.status.repairedSnapshots == 1)
    }

    @Test func `after a wrong chunk everything is requested from the next peer`() {
        var repair = Self.fetching()
        _ = repair.received(.chunk(Self.snapshot(9), number: 0, stored: [8]), from: NodeID(3), now: 20)
        let again = repair.storedChunk(0, isRight: false, now: 20)
        #expect(again.dropLast().allSatisfy { if case .send(NodeID(2), .askChunk) = $0 { true } else { false } })
        #expect(again.last == .send(NodeID(3), .askChunk(Self.snapshot(9), number: 4)), "it was due before the result was known")
    }

    @Test func `a fetch that the disk has no space for begins again after a pause`() {
        var repair = Self.fetching()
        repair.wait(now: 1000)
        #expect(repair.tick(now: 2999) == [])
        #expect(repair.tick(now: 3000) == [.send(NodeID(3), .askContents(nil))])
    }

    @Test func `where no peer has a snapshot the log begins with the first entry again`() {
        var repair = Self.repair(Self.log(base: Self.entry(2)), lacksState: true)
        #expect(repair.received(.noSnapshot(nil), from: NodeID(2), now: 0) == [])
        #expect(repair.received(.noSnapshot(nil), from: NodeID(3), now: 0) == [.rebaseToFirstEntry])
        repair.rebased(isPossible: false)
        #expect(!repair.isDone)
        repair.rebased(isPossible: true)
        #expect(repair.isDone)
    }

    @Test func `a snapshot of another history is of no use`() {
        var repair = Self.repair(Self.log(base: Self.entry(2)), lacksState: true)
        let offer = Transfer.contents(Self.snapshot(4), table: Self.table)
        #expect(repair.received(offer, from: NodeID(2), isInLog: false, now: 0) == [])
        #expect(
            repair.received(offer, from: NodeID(2), isInLog: true, now: 0) == [.openSnapshot(Self.snapshot(4), table: Self.table)]
        )
    }
}
