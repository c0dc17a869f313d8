import Consensus
import Dispatch
import EventLog
import Logging
import NodeStorage
import PeerProtocol
import WireFormat

/// Carries out a repair on a queue of its own. It uses the disk, and may load a whole snapshot, which takes many seconds for
/// millions of jobs. Meanwhile the event loop must hear the peers and answer clients.
///
/// `@unchecked`: mutable state is used on `queue` only.
final class RepairWorker: @unchecked Sendable {
    typealias Send = (NodeID, Transfer) -> Void
    typealias Work = @Sendable (FolderRepair, Send) throws -> Void

    /// What a piece of work has led to.
    struct Step: Sendable {
        /// To be sent to peers.
        var transfers: [(peer: NodeID, transfer: Transfer)] = []
        var status: RepairStatus
        var headroom: DiskHeadroom
        var isDone: Bool
        /// To be run elsewhere.
        var combination: BlockCombination?
        /// The disk failed.
        var failure: (any Error)?
    }

    private let queue = DispatchQueue(label: "jobboard.repair", qos: .userInitiated)
    private let ticks = PeriodicWork()
    private let repair: FolderRepair
    private var progress: RepairLog
    private var isOver = false

    init(_ repair: FolderRepair, logger: Logger) {
        self.repair = repair
        progress = RepairLog(repair, logger: logger)
    }

    /// Queues work. `then` is called on the queue, unless the repair has ended before.
    func run(_ work: @escaping Work, then: @escaping @Sendable (Step) -> Void) {
        queue.async { if let step = self.step(work) { then(step) } }
    }

    /// Lets the repair continue by itself, unless the last call of this still waits.
    func tick(then: @escaping @Sendable (Step) -> Void) {
        ticks.queue(on: queue) {
            guard let step = self.step({ try $0.tick(now: EngineLoop.now().monotonic, send: $1) }) else { return }
            if !self.isOver { self.progress.report(self.repair) }
            then(step)
        }
    }

    private func step(_ work: Work) -> Step? {
        guard !isOver else { return nil }
        var transfers: [(peer: NodeID, transfer: Transfer)] = []
        var failure: (any Error)?
        do {
            try work(repair) { transfers.append(($0, $1)) }
        } catch {
            failure = error
        }
        if failure == nil { progress.stepped(repair.state) }
        let state = repair.state
        isOver = state.isDone || failure != nil
        return Step(
            transfers: transfers, status: state.status, headroom: repair.headroom, isDone: state.isDone,
            combination: repair.takeCombination(), failure: failure)
    }

    /// Closes the folder after the work that is queued. `then` is called on the queue.
    func close(then: @escaping @Sendable () -> Void) {
        queue.async {
            self.isOver = true
            self.repair.close()
            then()
        }
    }
}
