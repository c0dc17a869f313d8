import Consensus
import NodeEngine
import PeerProtocol
import WireFormat

/// The part of a repair that finds a peer with a useful snapshot and fetches it.
struct SnapshotSearch: Sendable {
    private var peers: [NodeID]
    private var fetch: SnapshotFetch?
    /// Requests that are sent after the chunk before them is stored.
    private var deferred: [NodeRepair.Action] = []
    /// When the next peer is asked for its newest snapshot, in milliseconds.
    private var nextQuestion: UInt64 = 0
    private var turn = 0
    /// Peers that have no useful snapshot at present.
    private var helpless: Set<NodeID> = []

    init(peers: [NodeID]) {
        self.peers = peers
    }

    /// The nodes to ask from now on.
    mutating func setPeers(_ new: [NodeID]) { if !new.isEmpty { peers = new } }

    var isFetching: Bool { fetch != nil }

    /// No peer has a useful snapshot.
    var isHopeless: Bool { peers.allSatisfy(helpless.contains) }

    mutating func cannotHelp(_ peer: NodeID) { helpless.insert(peer) }

    /// All peers are asked again.
    mutating func forgetRefusals() { helpless = [] }

    /// Returns what is due at this time. `isNeeded`: the repair needs a snapshot.
    mutating func tick(now: UInt64, isNeeded: Bool) -> [NodeRepair.Action] {
        guard fetch == nil else { return advance { $0.tick(now: now, &$1) } }
        guard isNeeded, now >= nextQuestion else { return [] }
        nextQuestion = now + 500
        defer { turn += 1 }
        return [.send(peers[turn % peers.count], .askContents(nil))]
    }

    /// Fetches the snapshot with this table of contents, from the peer that sent it first.
    mutating func start(
        _ snapshot: SnapshotReference, table: [UInt8], from peer: NodeID, now: UInt64
    ) -> [NodeRepair.Action] {
        var actions: [SnapshotFetch.Action] = []
        // A new fetch first requests the table of contents, which is here already.
        fetch = SnapshotFetch(snapshot, peers: peers, first: peer, now: now, &actions)
        return received(.contents(snapshot, table: table), now: now)
    }

    mutating func received(_ transfer: Transfer, now: UInt64) -> [NodeRepair.Action] {
        advance { $0.received(transfer, now: now, &$1) }
    }

    /// The snapshot's file is open; these chunks are missing.
    mutating func opened(missing: [UInt32], of count: Int, now: UInt64) -> [NodeRepair.Action] {
        advance { $0.opened(missing: missing, of: count, now: now, &$1) }
    }

    /// The chunk is stored, or was not the right one.
    mutating func stored(_ number: UInt32, isRight: Bool, now: UInt64) -> [NodeRepair.Action] {
        advance { $0.stored(number, isRight: isRight, now: now, &$1) }
    }

    /// Ends the fetch. The chunks that are stored stay on the disk.
    mutating func cancel() {
        fetch = nil
        deferred = []
    }

    /// The disk has no space, or descriptors or memory are short.
    mutating func wait(now: UInt64) {
        cancel()
        // Wait longer than usual: the next attempt reads all stored pieces of the snapshot again.
        nextQuestion = now + 2000
    }

    /// Returns the requests up to the next task of the disk, and that task. The requests behind it depend on its result.
    private mutating func advance(
        _ change: (inout SnapshotFetch, inout [SnapshotFetch.Action]) -> Void
    ) -> [NodeRepair.Action] {
        guard let snapshot = fetch?.snapshot else { return [] }
        var steps: [SnapshotFetch.Action] = []
        change(&fetch!, &steps)
        var actions: [NodeRepair.Action] = []
        var isStoring = false
        for step in steps {
            switch step {
            case .ask(let peer, let question) where isStoring: deferred.append(.send(peer, question))
            case .ask(let peer, let question): actions.append(.send(peer, question))
            case .open(let table): actions.append(.openSnapshot(snapshot, table: table))
            case .store(let number, let bytes):
                actions.append(.storeChunk(snapshot, number: number, bytes))
                isStoring = true
            case .finish:
                cancel()
                return actions + [.finishSnapshot(snapshot)]
            case .giveUp:
                cancel()
                return actions
            }
        }
        guard !isStoring else { return actions }
        defer { deferred = [] }
        return actions + deferred
    }
}
