import Consensus
import EventLog
import NodeEngine
import PeerProtocol
import WireFormat

/// Where the disk's thread reports to. Called on that thread, or on one that has borrowed the log.
struct DiskListener: Sendable {
    let report: @Sendable (EngineInput) -> Void
    /// Sends an answer to a peer.
    let send: @Sendable (NodeID, Transfer) -> Void
    /// This opening of a node's folder is durably noted.
    let noted: @Sendable (NodeID, OpeningMark) -> Void
    /// The disk failed, so the node must stop.
    let failed: @Sendable (NodeError) -> Void
}
