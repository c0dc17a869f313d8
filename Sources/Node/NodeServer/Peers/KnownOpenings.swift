import Consensus
import EventLog
import PeerProtocol
import Synchronization
import WireFormat

/// What this node knows about openings of data folders. Each time that a node opens its folder, the folder records a new opening:
/// a number and a random mark. Nodes exchange these in their hellos and durably note the last one of each peer, and from time to
/// time how old it has grown. If a peer has seen an opening, or an age of it, that a node's folder does not know, the folder was
/// replaced by an old copy.
final class KnownOpenings: Sendable {
    private struct State {
        /// Nil before the folder is open.
        var own: OpeningHistory?
        var met: [NodeID: OpeningMark] = [:]
        var origin = FolderOrigin()
    }

    private let state = Mutex(State())
    let formats = KnownFormats()

    var origin: FolderOrigin { state.withLock { $0.origin } }

    /// The folder was opened, or opened again.
    func opened(_ own: OpeningHistory?, met: [UInt64: OpeningMark], origin: FolderOrigin = FolderOrigin()) {
        let met = Dictionary(uniqueKeysWithValues: met.map { (NodeID($0), $1) })
        state.withLock { $0 = State(own: own, met: met, origin: origin) }
    }

    /// This node's folder has grown older, durably.
    func grewOlder() {
        _ = state.withLock { $0.own?.age() }
    }

    /// The peer's opening has been durably noted on this node's disk.
    func noted(_ peer: NodeID, _ opening: OpeningMark) {
        state.withLock { $0.met[peer] = opening }
    }

    func hasNoted(_ peer: NodeID, _ opening: OpeningMark) -> Bool {
        state.withLock { $0.met[peer] == opening }
    }

    /// Adds the openings to the facts that this node's hello tells the peer.
    func complete(_ facts: PeerFacts, for peer: NodeID) -> PeerFacts {
        var facts = facts
        state.withLock {
            facts.openings = $0.own
            facts.met = $0.met[peer]
        }
        return facts
    }

    /// Compares the facts in a peer's hello with what is known here: is one of the two folders an old copy? Only for peers that
    /// have proved their identity.
    func meeting(_ peer: NodeID, _ theirs: PeerFacts) -> Meeting {
        state.withLock { Meeting(own: $0.own, isMetAs: theirs.met, other: theirs.openings, met: $0.met[peer]) }
    }
}
