import CommandSupport
import NodeServer
import Synchronization

/// Keeps the node's phase for its HTTP interface, and tells the service manager when it changes.
final class PhaseReporter: Sendable {
    private let phase = Mutex<NodePhase?>(nil)

    var isListening: Bool { phase.withLock { $0?.isListening ?? false } }

    /// The service is ready once it has locked its folder. A quorum may need nodes that are started after this one.
    func enter(_ new: NodePhase) {
        phase.withLock { phase in
            guard phase != new else { return }
            phase = new
            ServiceManager.notify(new == .stopping ? "STOPPING=1" : "READY=1", "STATUS=\(new)")
        }
    }
}
