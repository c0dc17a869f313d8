import Consensus
import EventLog
import PeerProtocol
import Synchronization
import WireFormat

/// This node's history for its handshakes, and what they have shown of other histories. It outlasts a repair.
final class KnownHistories: Sendable {
    private struct State {
        var own: NodeHistory?
        /// The nodes in the cluster file, with a hash of each one's address; nil until the node has links.
        var listed: [NodeID: UInt64]?
        var notes = HistoryNotes()
        var rivals: Rivals
        var stop: StopMarker?
    }

    private let state: Mutex<State>
    /// Yields the notes whenever they have changed.
    let changes = AsyncStream.makeStream(of: HistoryNotes.self, bufferingPolicy: .bufferingNewest(1))

    init(of node: NodeID) { state = Mutex(State(rivals: Rivals(of: node))) }

    var own: NodeHistory? {
        get { state.withLock { $0.own } }
        set { state.withLock { $0.own = newValue } }
    }

    /// Set once the node has learned that it is on the wrong side.
    var stop: StopMarker? { state.withLock { $0.stop } }
    var rivals: [Rival] { state.withLock { $0.rivals.all(now: PeerContext.now()) } }
    var retired: [UInt64] { state.withLock { $0.notes.retired } }

    func list(_ nodes: [ClusterConfiguration.Node]) {
        let addresses = nodes.map { (NodeID($0.id), BlockCodec.clusterTag("\($0.host):\($0.peerPort)")) }
        state.withLock { $0.listed = Dictionary(addresses) { first, _ in first } }
    }

    /// Whether the cluster file has another address for the peer than the one at which it last answered.
    func hasMoved(_ peer: NodeID) -> Bool {
        state.withLock { $0.notes.addresses[peer] != nil && $0.notes.addresses[peer] != $0.listed?[peer] }
    }

    /// A node of this cluster has answered at the peer's listed address.
    func reached(_ peer: NodeID) { note { $0.notes.addresses[peer] = $0.listed?[peer] } }
    func retire(_ generations: [UInt64]) { note { $0.notes.retire(generations) } }

    /// Adds the notes in the data folder.
    func recall(_ stored: HistoryNotes) {
        state.withLock { state in
            state.notes.addresses.merge(stored.addresses) { newer, _ in newer }
            state.notes.retire(stored.retired)
        }
    }

    private func note(_ change: (inout State) -> Void) {
        state.withLock { state in
            let before = state.notes
            change(&state)
            if state.notes != before { changes.continuation.yield(state.notes) }
        }
    }

    func lists(_ peer: NodeID) -> Bool { state.withLock { $0.listed?.keys.contains(peer) ?? true } }
    func overrule(_ rivals: [String]) { state.withLock { $0.rivals.overruled = Set(rivals) } }

    /// Whether the peer, which has proved its identity, belongs to another history.
    func isRival(_ peer: NodeID, _ theirs: PeerFacts, ours: PeerFacts, _ encounter: Rivals.Encounter) -> Bool {
        state.withLock { state in
            state.rivals.retired = Set(state.notes.retired)
            let verdict = state.rivals.meet(peer, theirs, ours: ours, encounter, now: PeerContext.now())
            if case .stop(let reason, let rival) = verdict, state.stop == nil {
                state.stop = StopMarker(reason: reason, rival: rival)
            }
            return verdict != .isFine
        }
    }
}
