import Consensus
import PeerProtocol
import Synchronization
import WireFormat

/// This node's history for its handshakes, and what they have shown of other histories. It outlasts a repair.
final class KnownHistories: Sendable {
    private struct State {
        var own: NodeHistory?
        /// The nodes in the cluster file; nil until the node has links.
        var listed: [NodeID]?
        var rivals: Rivals
        var stop: StopMarker?
    }

    private let state: Mutex<State>

    init(of node: NodeID) { state = Mutex(State(rivals: Rivals(of: node))) }

    var own: NodeHistory? {
        get { state.withLock { $0.own } }
        set { state.withLock { $0.own = newValue } }
    }

    /// Set once the node has learned that it is on the wrong side.
    var stop: StopMarker? { state.withLock { $0.stop } }
    var rivals: [Rival] { state.withLock { $0.rivals.all(now: PeerContext.now()) } }

    func list(_ nodes: [NodeID]) { state.withLock { $0.listed = nodes } }
    func lists(_ peer: NodeID) -> Bool { state.withLock { $0.listed?.contains(peer) ?? true } }
    func overrule(_ rivals: [String]) { state.withLock { $0.rivals.overruled = Set(rivals) } }

    /// Whether the peer, which has proved its identity, belongs to another history.
    func isRival(_ peer: NodeID, _ theirs: PeerFacts, ours: PeerFacts, _ encounter: Rivals.Encounter) -> Bool {
        state.withLock { state in
            let verdict = state.rivals.meet(peer, theirs, ours: ours, encounter, now: PeerContext.now())
            if case .stop(let reason, let rival) = verdict, state.stop == nil {
                state.stop = StopMarker(reason: reason, rival: rival)
            }
            return verdict != .isFine
        }
    }
}
