import Consensus
import PeerProtocol
import WireFormat

/// Peers that have proved their identity to this node. A handshake continues once the opening of the peer's data folder is
/// durably noted here: otherwise an older copy of that folder would not be recognised later.
struct PeerMeetings {
    private struct Handshake {
        var peer: NodeID
        var opening: OpeningMark
        var facts: PeerFacts
        var go: () -> Void
    }

    private let openings: KnownOpenings
    /// Handshakes that wait for this node's disk.
    private var waiting: [Handshake] = []
    /// The epoch of each peer's current run, from its last hello. Datagrams of other epochs are ignored.
    private(set) var epochs: [NodeID: UInt64] = [:]
    /// The key of each peer's datagrams in that run, if a handshake inside TLS has brought it.
    private(set) var keys: [NodeID: DatagramKey] = [:]

    init(_ openings: KnownOpenings) { self.openings = openings }

    /// Nil if the handshake may continue at once. Otherwise it waits, and the caller must note this opening on disk.
    mutating func meet(_ peer: NodeID, _ facts: PeerFacts, then go: @escaping () -> Void) -> OpeningMark? {
        guard let opening = facts.openings?.newest, !openings.hasNoted(peer, opening) else {
            agree(peer, facts)
            return nil
        }
        waiting.append(Handshake(peer: peer, opening: opening, facts: facts, go: go))
        return opening
    }

    /// The peer's opening is durably noted. Returns what continues the handshakes that waited for it.
    mutating func noted(_ peer: NodeID, _ opening: OpeningMark) -> [() -> Void] {
        openings.noted(peer, opening)
        let ready = waiting.filter { $0.peer == peer && $0.opening == opening }
        waiting.removeAll { $0.peer == peer && $0.opening == opening }
        for handshake in ready { agree(peer, handshake.facts) }
        return ready.map(\.go)
    }

    mutating func forgetKey(of peer: NodeID) { keys[peer] = nil }

    private mutating func agree(_ peer: NodeID, _ facts: PeerFacts) {
        // One of the two streams may still be plain, and must not make us forget the key.
        if facts.datagramKey != nil || epochs[peer] != facts.epoch { keys[peer] = facts.datagramKey.map { DatagramKey($0) } }
        epochs[peer] = facts.epoch
    }

    /// This node's own folder has grown older, durably.
    func grewOlder() { openings.grewOlder() }

    /// Drops the handshakes that wait.
    mutating func stop() { waiting = [] }
}
