import Consensus
import EventLog
import NIOCore
import NodeEngine
import PeerProtocol
import WireFormat

/// Passes what the disk's and the snapshots' threads report to the engine's loop. It exists before the `EngineLoop`, which needs
/// those threads.
///
/// `@unchecked`: `node` is set once, before the threads have anything to do.
final class InputRelay: @unchecked Sendable {
    private let loop: any EventLoop
    private weak var node: EngineLoop?

    init(loop: any EventLoop) {
        self.loop = loop
    }

    func connect(_ node: EngineLoop) {
        self.node = node
    }

    func pass(_ input: EngineInput) {
        loop.execute {
            if case .snapshotReady = input { self.node?.receive(fetched: input) } else { self.node?.receive(input) }
        }
    }

    func send(_ transfer: Transfer, to peer: NodeID) {
        loop.execute { self.node?.send(transfer, to: peer) }
    }

    func reply(_ response: Response, to client: ClientReference) {
        loop.execute { self.node?.reply(response, to: client) }
    }

    func noted(_ peer: NodeID, _ opening: OpeningMark) {
        loop.execute { self.node?.noted(peer, opening) }
    }
}
