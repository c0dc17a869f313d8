import Consensus
import NodeEngine
import Synchronization
import WireFormat

/// The formats in the hellos of this node and its peers. They outlast a repair, during which a new cluster's nodes first meet.
final class KnownFormats: Sendable {
    private let state = Mutex((cluster: DataFormat.one, offers: [NodeID: DataFormat]()))

    /// What this node offers. Once the cluster's format has risen, older versions could not follow the log, and are refused.
    var own: FormatRange { FormatRange(state.withLock { $0.cluster.rawValue }, DataFormat.newest.rawValue) }

    /// To be called when the format is known to be committed.
    func clusterHas(_ format: DataFormat) { state.withLock { $0.cluster = format } }

    /// Records the formats of a peer that has proved its identity. Returns the engine's input for that.
    @discardableResult
    func offered(_ formats: FormatRange, by peer: NodeID) -> EngineInput {
        let newest = min(DataFormat(rawValue: formats.newest) ?? .newest, .newest)
        state.withLock { $0.offers[peer] = newest }
        return .peerOffers(peer, newest)
    }

    /// The inputs for an engine that starts.
    var offers: [EngineInput] { state.withLock { $0.offers.map { .peerOffers($0, $1) } } }
}
