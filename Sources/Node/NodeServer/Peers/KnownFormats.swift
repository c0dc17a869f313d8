import Consensus
import NodeEngine
import PeerProtocol
import Synchronization
import WireFormat

/// The formats in the hellos of this node and its peers. They outlast a repair, during which a new cluster's nodes first meet.
final class KnownFormats: Sendable {
    private struct State {
        var cluster = DataFormat.one
        var offers: [NodeID: DataFormat] = [:]
        /// The format that each peer with a log knows to be committed. The cluster has at least that.
        var committed: [NodeID: DataFormat] = [:]
    }

    private let state = Mutex(State())

    /// What this node offers. Once the cluster's format has risen, older versions could not follow the log, and are refused.
    var own: FormatRange { FormatRange(state.withLock { $0.cluster.rawValue }, DataFormat.newest.rawValue) }

    /// To be called when the format is known to be committed.
    func clusterHas(_ format: DataFormat) { state.withLock { $0.cluster = format } }

    /// Throws unless this node can work with a peer that offers these formats.
    func check(_ formats: FormatRange) throws(WireError) {
        guard formats.newest >= DataFormat.oldestServed.rawValue else {
            throw WireError("its version is older than 0.6.0: it knows no format after \(formats.newest)")
        }
        _ = try own.newestInCommon(with: formats)
    }

    /// Records the formats of a peer that has proved its identity. Returns the engine's input for that.
    @discardableResult
    func met(_ peer: NodeID, _ facts: PeerFacts) -> EngineInput {
        let newest = DataFormat(rawValue: facts.formats.newest) ?? .newest
        let committed = DataFormat(rawValue: facts.formats.oldest).flatMap { format in
            format >= .oldestServed || facts.nodeHistory?.hasCommitted == true ? format : nil
        }
        state.withLock {
            $0.offers[peer] = newest
            $0.committed[peer] = committed
        }
        return .peerOffers(peer, newest)
    }

    /// The newest format that any peer knows to be committed; nil if none has said.
    var committedByPeers: DataFormat? { state.withLock { $0.committed.values.max() } }

    /// The cluster's format, if most peers show that it is too old to be served. Format 1 may be that of a new cluster.
    func tooOldFormat(peers: Int) -> DataFormat? {
        let formats = state.withLock { $0.committed.values.filter { $0 > .one } }
        return formats.max().flatMap { $0 < .oldestServed && formats.count > peers / 2 ? $0 : nil }
    }

    /// The inputs for an engine that starts.
    var offers: [EngineInput] { state.withLock { $0.offers.map { .peerOffers($0, $1) } } }
}
