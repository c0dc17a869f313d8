package import Consensus
import DequeModule
package import PeerProtocol
import WireFormat

/// Fetches one snapshot from the peers, chunk by chunk. A value without I/O: it receives answers and the time, and returns what
/// to request, store or give up.
package struct SnapshotFetch: Sendable {
    package enum Action: Sendable, Equatable {
        case ask(NodeID, Transfer)
        /// Prepare to store the chunks that this table of contents lists; `opened` answers.
        case open(table: [UInt8])
        /// `stored` answers.
        case store(number: UInt32, bytes: [UInt8])
        /// All chunks are stored: complete the snapshot.
        case finish
        /// No peer has the snapshot.
        case giveUp
    }

    private enum Stage: Sendable {
        case askingContents(at: UInt64)
        case opening
        case chunks
        case finishing
    }

    private struct Question: Sendable {
        var number: UInt32
        var askedAt: UInt64
    }

    /// Requests at a time. Few, because on a stream their answers delay live blocks.
    private static let window = 4
    /// Milliseconds until a request is repeated at the next peer.
    private static let requestTimeout: UInt64 = 1000

    package let snapshot: SnapshotReference
    /// The number of chunks stored.
    package private(set) var pieces: UInt64 = 0
    private var stage: Stage
    private var peers: Deque<NodeID>
    private var missing: Deque<UInt32> = []
    private var inFlight: [Question] = []
    private var storing = 0
    /// Refusals since the last useful answer.
    private var refusals = 0

    /// `first`: the peer to ask first.
    package init(_ snapshot: SnapshotReference, peers all: [NodeID], first: NodeID, now: UInt64, _ actions: inout [Action]) {
        self.snapshot = snapshot
        // A node that lags may not know its leader as a member.
        peers = Deque(all.contains(first) ? all : [first] + all)
        while peers.first != first { peers.append(peers.removeFirst()) }
        stage = .askingContents(at: now)
        askContents(now, &actions)
    }

    private mutating func askContents(_ now: UInt64, _ actions: inout [Action]) {
        stage = .askingContents(at: now)
        actions.append(.ask(peers[0], .askContents(snapshot)))
    }

    private mutating func nextPeer() {
        peers.append(peers.removeFirst())
    }

    package mutating func received(_ transfer: Transfer, now: UInt64, _ actions: inout [Action]) {
        switch transfer {
        case .contents(snapshot, let table):
            guard case .askingContents = stage else { return }
            stage = .opening
            actions.append(.open(table: table))
        case .chunk(snapshot, let number, let bytes):
            guard let offset = inFlight.firstIndex(where: { $0.number == number }) else { return }
            inFlight.remove(at: offset)
            refusals = 0
            storing += 1
            actions.append(.store(number: number, bytes: bytes))
            askChunks(now, &actions)
        case .noSnapshot(snapshot):
            refused(now, &actions)
        case .contents, .chunk, .noSnapshot, .askContents, .askContentsAt, .askChunk, .askBlock, .block, .noBlock,
            .askCorruptBlock, .corruptBlock, .tookSnapshot, .askLogEnd, .logEnd, .grewOlder, .archive, .details:
            break
        }
    }

    /// The snapshot's file is open; these chunks are missing.
    package mutating func opened(missing numbers: [UInt32], of count: Int, now: UInt64, _ actions: inout [Action]) {
        guard case .opening = stage else { return }
        stage = .chunks
        missing = Deque(numbers)
        pieces = UInt64(count - numbers.count)
        askChunks(now, &actions)
    }

    /// A chunk is stored, or was not the right one.
    package mutating func stored(_ number: UInt32, isRight: Bool, now: UInt64, _ actions: inout [Action]) {
        // This may be a late answer about an earlier fetch of the same snapshot. Chunks are stored in order, so it arrives
        // before any of this fetch. Counting it would prevent this fetch from ever completing.
        guard storing > 0 else { return }
        storing -= 1
        if isRight {
            pieces += 1
        } else {
            missing.append(number)
            return refused(now, &actions)
        }
        askChunks(now, &actions)
    }

    /// The peer does not have the data, or sent wrong data: ask the next one, until all have refused twice.
    private mutating func refused(_ now: UInt64, _ actions: inout [Action]) {
        refusals += 1
        guard refusals <= 2 * peers.count else { return actions.append(.giveUp) }
        askAnother(now, &actions)
    }

    private mutating func askAnother(_ now: UInt64, _ actions: inout [Action]) {
        nextPeer()
        switch stage {
        case .askingContents: askContents(now, &actions)
        case .opening, .finishing: break
        case .chunks:
            for question in inFlight { missing.append(question.number) }
            inFlight.removeAll()
            askChunks(now, &actions)
        }
    }

    package mutating func tick(now: UInt64, _ actions: inout [Action]) {
        switch stage {
        case .askingContents(let askedAt) where now - askedAt > Self.requestTimeout: askAnother(now, &actions)
        case .chunks where inFlight.contains { now - $0.askedAt > Self.requestTimeout }: askAnother(now, &actions)
        case .askingContents, .opening, .chunks, .finishing: break
        }
    }

    private mutating func askChunks(_ now: UInt64, _ actions: inout [Action]) {
        guard case .chunks = stage else { return }
        while inFlight.count < Self.window, let number = missing.popFirst() {
            inFlight.append(Question(number: number, askedAt: now))
            actions.append(.ask(peers[0], .askChunk(snapshot, number: number)))
        }
        guard inFlight.isEmpty, missing.isEmpty, storing == 0 else { return }
        stage = .finishing
        actions.append(.finish)
    }
}
