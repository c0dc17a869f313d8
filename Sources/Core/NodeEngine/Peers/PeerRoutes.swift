import Consensus
import OrderedCollections
import PeerProtocol
import WireFormat

/// Chooses the channel for each message to a peer.
///
/// Control messages are sent as datagrams. Until a peer confirms that it receives our datagrams, they are sent by the stream as
/// well, and the datagrams serve as probes. So a network that drops all datagrams causes warnings but no loss of leadership.
struct PeerRoutes: Sendable {
    private struct Peer: Sendable {
        /// When its last datagram arrived.
        var heardDatagram: UInt64?
        /// When its last message arrived, by any channel.
        var heard: UInt64?
        /// When it last confirmed that it receives our datagrams.
        var hearsUs: UInt64?
        /// Control messages received by the stream since the last datagram.
        var streamedInARow = 0
        /// Consecutive messages that say that it does not receive our datagrams.
        var unheardInARow = 0
        var reported = (from: true, to: true)
    }

    /// After this many consecutive messages, operators are told that datagrams are lost.
    private static let lostAfter = 20

    private var peers: OrderedDictionary<NodeID, Peer> = [:]
    private let openFor: UInt64
    var gate = FormatGate()
    var directory = NodeListing()

    /// A channel counts as open for `openFor` milliseconds after the last proof.
    init(peers ids: [NodeID], openFor: UInt64) {
        for id in ids { peers[id] = Peer() }
        self.openFor = openFor
    }

    mutating func heard(_ frame: PeerFrame, via channel: PeerChannel, now: UInt64) {
        var peer = peers[frame.from] ?? Peer()
        peer.heard = now
        if channel == .datagram {
            peer.heardDatagram = now
            peer.streamedInARow = 0
        } else if Self.isControl(frame.message) {
            peer.streamedInARow += 1
        }
        if frame.hearsDatagrams {
            peer.hearsUs = now
            peer.unheardInARow = 0
        } else {
            peer.unheardInARow += 1
        }
        peers[frame.from] = peer
    }

    private func isRecent(_ time: UInt64?, _ now: UInt64) -> Bool {
        time.map { now - $0 <= openFor } ?? false
    }

    func isReachable(_ peer: NodeID, now: UInt64) -> Bool { isRecent(peers[peer]?.heard, now) }
    func hearsDatagrams(from peer: NodeID, now: UInt64) -> Bool { isRecent(peers[peer]?.heardDatagram, now) }
    /// Whether datagrams from the peer are lost: many messages in a row that are sent as datagrams, too, arrived by the stream
    /// alone. Followers have nothing to send each other, which proves nothing.
    func losesDatagrams(from peer: NodeID) -> Bool { (peers[peer]?.streamedInARow ?? 0) >= Self.lostAfter }
    private func isHeard(by peer: NodeID, now: UInt64) -> Bool { isRecent(peers[peer]?.hearsUs, now) }

    /// Control messages are sent as datagrams if possible.
    private static func isControl(_ message: Message) -> Bool {
        switch message {
        case .appendEntries, .appendEntriesReply, .snapshotOffer, .timeoutNow, .health: false
        case .preVote, .preVoteReply, .requestVote, .requestVoteReply, .heartbeat, .heartbeatReply, .readIndex, .readIndexReply:
            true
        }
    }

    func channels(for message: Message, to peer: NodeID, now: UInt64) -> [PeerChannel] {
        switch message {
        case .appendEntries, .appendEntriesReply, .snapshotOffer:
            [.stream]
        case .preVote, .preVoteReply:
            // By the channel that entries take: a node without streams to and from a majority can't commit entries, so it must
            // not try to lead. By datagrams it could win elections again and again, and prevent other nodes from leading.
            [.stream]
        case .requestVote, .requestVoteReply, .timeoutNow:
            // Rare, so both channels are affordable.
            [.datagram, .stream]
        case .heartbeat, .heartbeatReply, .readIndex, .readIndexReply, .health:
            isHeard(by: peer, now: now) ? [.datagram] : [.datagram, .stream]
        }
    }

    /// Changes that operators should know.
    mutating func notices() -> [Notice] {
        var notices: [Notice] = []
        for (id, peer) in peers {
            let state = (from: peer.streamedInARow < Self.lostAfter, to: peer.unheardInARow < Self.lostAfter)
            guard state != peer.reported else { continue }
            peers[id]?.reported = state
            notices.append(.datagrams(id, from: state.from, to: state.to))
        }
        return notices
    }
}
