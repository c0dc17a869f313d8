import Consensus
import NodeEngine
import PeerProtocol
import WireFormat

/// What a node says of itself in handshakes.
extension EngineLoop {
    func updateHistory() {
        peers.histories.own = NodeHistory(
            turns.engine.replica, cluster: turns.engine.settings.cluster, generation: storage.generation)
    }

    var history: ClusterHistory? {
        updateHistory()
        return peers.histories.own?.history(of: turns.engine.replica.id)
    }

    var hello: ClientHello {
        ClientHello(
            cluster: turns.engine.settings.cluster, node: turns.engine.replica.id.rawValue, leader: turns.engine.leaderAddress,
            term: turns.engine.ledTerm, members: turns.engine.memberAddresses
        ).naming(history).knowingAttempts
    }
}
