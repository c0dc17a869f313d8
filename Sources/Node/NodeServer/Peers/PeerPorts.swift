import Consensus
import NodeEngine
import PeerProtocol
import WireFormat

/// The ways from a running node to its peers: a stream to each, and one port for datagrams. Used on the node's event loop only.
final class PeerPorts {
    private let own: NodeID
    var links: [NodeID: PeerLink] = [:]
    var datagrams: DatagramPort?
    var meetings: PeerMeetings
    let formats: KnownFormats
    let agreement: MembershipAgreement
    let histories: KnownHistories
    /// The nodes that a committed configuration lists as removed.
    private var removed: Set<NodeID> = []

    init(_ context: PeerContext) {
        own = context.own
        meetings = PeerMeetings(context.openings)
        formats = context.openings.formats
        agreement = context.agreement
        histories = context.histories
    }

    /// To be called whenever the state has another configuration, so that handshakes follow it.
    func follow(_ state: AppliedState) {
        guard let configuration = state.configuration else { return }
        formats.clusterHas(configuration.format)
        removed = Set(configuration.removed)
        agreement.noteRemoved(removed)
    }

    /// The epoch that the peer's datagrams must have; nil if none are accepted from it.
    func epoch(of peer: NodeID) -> UInt64? { links[peer] == nil || removed.contains(peer) ? nil : meetings.epochs[peer] }

    /// Queues what the effect sends to a peer, if anything.
    @inline(__always)
    func carryOut(_ effect: EngineEffect) {
        if case .send(let peer, let frame, let channel) = effect { send(frame, to: peer, via: channel) }
        if case .transfer(let peer, let transfer) = effect { send(transfer, to: peer) }
    }

    /// Queues a frame for the next flush.
    func send(_ frame: PeerFrame, to peer: NodeID, via channel: PeerChannel) {
        switch channel {
        case .stream: links[peer]?.send(frame)
        case .datagram:
            // Send nothing before the peer's hello, which may show that this node's folder is an old copy.
            guard meetings.epochs[peer] != nil, let link = links[peer] else { return }
            // The handshake that brought the peer's key has also carried ours.
            datagrams?.send(frame, to: peer, key: meetings.keys[peer] == nil ? nil : link.datagramKey, dialled: link.address)
        }
    }

    /// Queues a transfer for the next flush.
    func send(_ transfer: Transfer, to peer: NodeID) { links[peer]?.send(transfer, from: own) }

    /// Sends a transfer and everything queued for the peer.
    func sendNow(_ transfer: Transfer, to peer: NodeID) {
        guard let link = links[peer] else { return }
        link.send(transfer, from: own)
        link.flush()
    }

    func flush() {
        for link in links.values { link.flush() }
        datagrams?.flush()
    }

    /// The bytes on all streams since the last call.
    func takeTraffic() -> Int { links.values.reduce(0) { $0 + exchange(&$1.counts.traffic, with: 0) } }

    func tick() {
        for (peer, link) in links {
            if link.renewsDatagramKey() { meetings.forgetKey(of: peer) }
            // The next handshake tells the peer.
            if removed.contains(peer) { link.disconnect() }
            link.tick()
        }
    }

    /// Followers send each other no messages: only an open stream shows that a peer is up.
    func markReachable(in status: inout NodeStatus) {
        for (offset, member) in status.members.enumerated() where links[NodeID(member.node)]?.isOpen == true {
            status.members[offset].reachable = true
        }
        for (offset, node) in (status.membership?.nodes ?? []).enumerated() where links[NodeID(node.id)]?.isOpen == true {
            status.membership?.nodes[offset].isConnected = true
        }
    }

    /// A missing stream shows sooner than missing health reports.
    func addMissingStreams(to status: inout NodeStatus) {
        let peers = Set(status.memberAddresses.map(\.node) + links.keys.map(\.rawValue)).subtracting([status.node])
        for peer in peers.sorted() {
            let link = links[NodeID(peer)]
            var missing: [BrokenLink] = []
            if link?.canSend != true { missing.append(BrokenLink(from: status.node, to: peer)) }
            if link?.canReceive != true { missing.append(BrokenLink(from: peer, to: status.node)) }
            status.brokenLinks += missing.filter { !status.brokenLinks.contains($0) }
        }
    }

    func stop() {
        meetings.stop()
        for link in links.values { link.stop() }
        datagrams?.close()
    }
}
