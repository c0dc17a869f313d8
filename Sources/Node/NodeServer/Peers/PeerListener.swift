import Consensus
import Logging
import NIOCore
import NodeEngine
import PeerProtocol
import WireFormat

/// Handles the messages of peers on its event loop: a running node (`EngineLoop`), or one that is being repaired (`RepairLoop`).
protocol PeerListener: AnyObject, Sendable {
    var loop: any EventLoop { get }
    var logger: Logger { get }
    var strangers: StrangerLog { get }
    /// The streams to the peers.
    var links: [NodeID: PeerLink] { get }
    /// The peer has proved its identity, on a stream of either direction. `go` is called once the opening of the peer's folder is
    /// durably noted here. Before that, neither its votes nor its acknowledgements may count: otherwise an older copy of its
    /// folder would not be recognised later.
    func meet(_ peer: NodeID, _ facts: PeerFacts, then go: @escaping () -> Void)
    /// A peer has seen an opening of this node's data folder that the folder does not contain: it is an old copy.
    func lacks(_ opening: OpeningMark, metBy peer: NodeID)
    func receive(_ input: EngineInput)
    /// Brings `PeerContext.histories` up to date. Called before each step of a handshake, since an outdated one could stop the
    /// node.
    func updateHistory()
}

extension PeerListener {
    func updateHistory() {}
}
